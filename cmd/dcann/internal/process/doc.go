// Package process has what the commands that run a server share: settings from flags, environment and a file,
// a log that never blocks, messages to the service manager, and systemd units.
package process
