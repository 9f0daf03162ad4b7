// Package process has what a node shares with the servers of package server: settings from flags, environment and
// a file, a log that never blocks, the ready file, messages to the service manager, and systemd units.
package process
