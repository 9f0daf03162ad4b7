// Package provision writes and edits the directory from which an operator sets up a registry's machines: the settings,
// certificates and keys of all nodes and, for the first country of a network, those of its other servers. It works offline.
//
// Start with Cluster in cluster.go. found.go makes a new one, open.go reads one, and add.go and renew.go change it.
// layout.go names its files, and yaml.go writes the nodes' settings. country.tmpl has the settings of the other servers.
package provision
