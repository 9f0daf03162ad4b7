package gate

import (
	"context"
	"io"

	"github.com/dcann/dcann/apps/gate/internal/backup"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/backups/frames"
	"github.com/dcann/dcann/registry"
)

// The options and the result of a restore or a migration.
type (
	RestoreOptions = backup.RestoreOptions
	RestoreResult  = backup.Result
)

// The states in which a restore can find a revocation journal. A journal may be available only as a copy, which can lack the last
// entries. A journal may also be missing, or be shorter than it was when the backup was made.
const (
	JournalCopy    = backup.JournalCopy
	JournalShort   = backup.JournalShort
	JournalMissing = backup.JournalMissing
)

// Restore fills an empty store from a backup. No gate may use the store meanwhile. The blob storage may be nil if the backup has
// no files.
//
// o.Journals lists the revocation journals of all gates that have run since the backup. If a journal named in the backup is
// missing, or is shorter than it was at the backup, all grants are paused until their holders confirm them. The record of
// accesses since the backup is lost, so those accesses do not count against a grant's frequency limit.
//
// If a gate has used the bucket, Restore first watches the bucket for half a minute, and fails if that gate is still running.
// Call Gate.PromoteRestoredStore once the restored gate replaces the original.
//
// If Restore fails, gates refuse to start on the store, and Restore can be run again.
func Restore(ctx context.Context, backupFile io.Reader, emptyStore storage.Rows, blobs storage.Blobs,
	o RestoreOptions) (RestoreResult, error) {
	return backup.Restore(ctx, backupFile, emptyStore, blobs, o)
}

// MigrateFromBackup is like Restore, but moves a single gate to other stores. The gate must have been read-only since before the
// backup. That way no writes are lost, and holders get no warning of a loss.
//
// journalPath names the gate's revocation journal, which holds the revocations made since the backup. The gate must start on the
// new stores with that same journal.
//
// MigrateFromBackup rejects a backup that was made while the gate was writable, that refers to another journal, or that is older
// than the gate's last write.
func MigrateFromBackup(ctx context.Context, backupFile io.Reader, emptyStore storage.Rows, blobs storage.Blobs,
	journalPath string) (RestoreResult, error) {
	return backup.MigrateFromBackup(ctx, backupFile, emptyStore, blobs, journalPath)
}

// ReadBackupProviderID reads a backup's header, and returns the provider whose gate made the backup.
func ReadBackupProviderID(backupFile io.Reader) (registry.ID, error) {
	h, err := backup.ReadHeader(frames.NewReader(backupFile))
	return h.Provider, err
}
