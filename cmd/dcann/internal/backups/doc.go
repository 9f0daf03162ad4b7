// Package backups is what the backup and restore commands of the registry, the gate and the connector share: their flags,
// dated names, retention, encryption with age, and rehearsals. It knows no backup's format: each command verifies its own.
//
// Start with Output.Save in output.go, and Input.Open in input.go.
package backups
