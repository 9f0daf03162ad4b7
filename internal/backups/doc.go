// Package backups is what the backup and restore commands of the registry, the gate and the connector share: their flags,
// dated names, directories and buckets, retention, encryption with age, the choice of files for a restore, and rehearsals. It
// knows no backup's format: each command verifies its own.
//
// Start with Output.Save in output.go, and Catalog.Choose in plan.go. All I/O at a destination passes through store.go.
package backups
