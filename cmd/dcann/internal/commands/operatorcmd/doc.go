// Package operatorcmd has the commands of those who run a registry: dcann country, cluster, policy, backup and restore.
//
// client.go calls a running node at its operator's address. The commands that write a directory of settings and keys leave
// that to package provision.
package operatorcmd
