// Package backups makes and restores the backups of the registry, the gate and the connector: dated names, directories and buckets,
// retention, encryption with age, the choice of files for a restore, and test restores. It knows no backup's format, which the
// caller verifies. It reads no flags and prints nothing, but its messages name the flags of cmd/dcann/internal/cli/backupflags.
//
// Start with Output.Save in output.go, and Choice.Plan in choice.go. All I/O at a destination passes through store.go.
package backups
