// Package operatorcmd has the commands of those who run a registry: dcann country, cluster, policy, backup and restore.
//
// client.go calls a running node at its operator's address. dir.go has the directory of dcann cluster init,
// with the configuration, certificates and keys of all nodes. layout.go names its files, and yaml.go writes
// the configurations. country.tmpl has the settings of the other servers. The other files have the commands.
package operatorcmd
