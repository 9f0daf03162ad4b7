// Package backups makes and restores the backups of the registry, the gate and the connector. It handles dated file names,
// directories and S3 buckets, retention, encryption with age, choosing the files for a restore, and test restores. It does not
// parse backups, so the caller must verify them. The package reads no flags and prints nothing itself, but its messages name the
// flags of cmd/dcann/internal/cli/backupflags.
//
// Start with Output.SaveProgress in output.go, and RestoreSelector.PlanRestore in choice.go. All I/O at a destination passes
// through store.go.
package backups
