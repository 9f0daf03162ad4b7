package gate

import (
	"context"
	"io"

	"github.com/dcann/dcann/apps/gate/internal/backup"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/backups/frames"
	"github.com/dcann/dcann/registry"
)

// This file has the exported ways to restore a backup, and their options and results.

// The options and the result of a restore or a migration.
type (
	RestoreOptions = backup.Options
	Restored       = backup.Result
)

// What a restore had of a journal.
const (
	JournalCopy    = backup.JournalCopy
	JournalShort   = backup.JournalShort
	JournalMissing = backup.JournalMissing
)

// Restore fills an empty store from a backup. No gate may use the store meanwhile. blobs may be nil if the backup has no
// files. o.Journals are the journals of all gates that ran since the backup. If the backup names a journal that is not
// among them, or that is shorter than it was at the backup, all grants are paused until their holders confirm them.
// Accesses since the backup are forgotten, so they no longer count against a grant's frequency.
//
// If a gate has used the bucket, Restore first watches it for half a minute, and fails if that gate still runs.
// Call Gate.Promote once the restored gate replaces the original.
//
// After a failure no gate starts on the store, and Restore can be repeated.
func Restore(ctx context.Context, from io.Reader, to storage.Rows, blobs storage.Blobs, o RestoreOptions) (Restored, error) {
	return backup.Restore(ctx, from, to, blobs, o)
}

// Migrate is like Restore, for a single gate that moves to other stores. The gate must have been read-only since before the
// backup, so holders are not told of lost writes. It must start on the new stores with the same journal, which is at path and
// has the revocations made meanwhile.
//
// Migrate rejects a backup that was not made read-only, that refers to another journal, or that is older than the gate's last
// write.
func Migrate(ctx context.Context, from io.Reader, to storage.Rows, blobs storage.Blobs, path string) (Restored, error) {
	return backup.Migrate(ctx, from, to, blobs, path)
}

// BackupProvider reads the start of a backup, and returns whose gate has made it.
func BackupProvider(r io.Reader) (registry.ID, error) {
	h, err := backup.ReadHeader(frames.NewReader(r))
	return h.Provider, err
}
