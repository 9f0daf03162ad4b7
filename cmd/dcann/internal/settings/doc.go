// Package settings reads any server's settings from flags, the environment and a YAML file. It also starts the server with
// server.Run, checks its configuration file, and writes its systemd unit.
//
// Start reading at kind.go. Package attestorcmd is a small example of a [Kind].
package settings
