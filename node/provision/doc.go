// Package provision writes and edits the directory from which an operator sets up a registry's machines. The directory holds the
// settings, certificates and keys of all nodes. For the first country of a network, it also holds the files of the servers that
// are not nodes. The package works offline.
//
// Start with ClusterDir in cluster.go. found.go creates a directory, open.go reads one, and add.go and renew.go change it.
// layout.go names its files, and yaml.go writes the nodes' settings. country.tmpl has the settings of the other servers.
package provision
