// Package settings reads the settings of every server from flags, the environment and a YAML file. With them it starts the server
// under server.Run, checks its file, and writes its systemd unit.
//
// Start reading at kind.go. Package attestorcmd is a small example of a [Kind].
package settings
