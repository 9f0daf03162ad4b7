// Package operatorcmd implements the registry operator's commands: "dcann country", "cluster", "policy", "backup" and "restore".
//
// client.go calls a running node's admin socket. The commands that write a directory of settings and keys delegate to package
// provision.
package operatorcmd
