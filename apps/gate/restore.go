package gate

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/backup"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/backups/frames"
	"github.com/dcann/dcann/registry"
)

// This file has the exported ways to restore a backup, and their options and results.

// Restored is the result of a restore or a migration.
type Restored struct {
	Provider registry.ID `json:"provider"`
	Time     time.Time   `json:"time"`    // of the backup
	Files    bool        `json:"files"`   // whether the backup had the content of files
	Revoked  int         `json:"revoked"` // grants that the journals have ended since the backup

	// Replayed is the number of other journal entries that were applied: deletions, removals, blocks, and their reversals.
	Replayed int `json:"replayed"`

	// Paused is the number of grants that are paused until their holders confirm them, because a journal was missing,
	// too short, or only a copy. Journals says which.
	Paused int `json:"paused"`

	// Damaged is the number of files that were damaged or missing when the backup was made.
	Damaged int `json:"damaged,omitzero"`

	// DamagedRows is the number of damaged accounts and grants. Only a rehearsal counts them.
	DamagedRows int `json:"damagedRows,omitzero"`

	// Customers is the number of customers in the backup.
	Customers int `json:"customers"`

	journals *[]RestoredJournal // a pointer keeps Restored comparable
}

// JournalState says what a restore had of a journal.
type JournalState string

// The states of a journal. If a restore has several files of one journal, the longest decides.
const (
	JournalLive    JournalState = "live"    // the gate's own file
	JournalCopy    JournalState = "copy"    // a copy, which may lack the last entries
	JournalShort   JournalState = "short"   // less than the journal had at the backup; it counts as missing
	JournalMissing JournalState = "missing" // nothing
)

// RestoredJournal describes a journal that a restore needed.
type RestoredJournal struct {
	ID           string       `json:"id"` // as in the journal's first line
	State        JournalState `json:"state"`
	Size         int64        `json:"size"`         // of the longest file, in bytes
	SizeAtBackup int64        `json:"sizeAtBackup"` // 0 if the backup does not know it
}

// Journals returns the journals that were in use in the hour before the backup, and the given ones that have begun or grown
// since. They are sorted by id.
func (r Restored) Journals() []RestoredJournal {
	if r.journals == nil {
		return nil
	}
	return slices.Clone(*r.journals)
}

// RestoreOptions are the options of Restore.
type RestoreOptions struct {
	Journals []io.Reader // see Restore
	TempDir  string      // as in Config

	// Rehearsal is for scratch stores, on which no gate will start. The restore then reads each file back, and checks it.
	Rehearsal bool

	// JournalCopies are replayed like Journals, but may lack the last entries. If the restore has only a copy of a journal,
	// or a copy that is longer than the file in Journals, it pauses all grants as for a missing journal.
	JournalCopies []io.Reader

	// AcceptCopies prevents that pause, so a grant that was revoked after a copy was made works again. A copy that is
	// shorter than its journal was at the backup still counts as missing.
	AcceptCopies bool
}

// Restore fills an empty store from a backup. No gate may use the store meanwhile. blobs may be nil if the backup has no
// files. o.Journals are the journals of all gates that ran since the backup. If the backup names a journal that is not
// among them, or that is shorter than it was at the backup, all grants are paused until their holders confirm them.
// Accesses since the backup are forgotten, so they no longer count against a grant's frequency.
//
// If a gate has used the bucket, Restore first watches it for half a minute, and returns ErrBucketInUse if that gate still
// runs. Call Gate.Promote once the restored gate replaces the original.
//
// After a failure no gate starts on the store, and Restore can be repeated.
func Restore(ctx context.Context, from io.Reader, to storage.Rows, blobs storage.Blobs, o RestoreOptions) (Restored, error) {
	result, err := backup.Restore(ctx, from, to, blobs, backup.Options(o))
	return restoredOf(result), err
}

// Migrate is like Restore, for a single gate that moves to other stores. The gate must have been read-only since before the
// backup, so holders are not told of lost writes. It must start on the new stores with the same journal, which is at path and
// has the revocations made meanwhile.
//
// Migrate rejects a backup that was not made read-only, that refers to another journal, or that is older than the gate's last
// write.
func Migrate(ctx context.Context, from io.Reader, to storage.Rows, blobs storage.Blobs, path string) (Restored, error) {
	result, err := backup.Migrate(ctx, from, to, blobs, path)
	return restoredOf(result), err
}

func restoredOf(r backup.Result) Restored {
	restored := Restored{Provider: r.Provider, Time: r.Time, Files: r.Files, Revoked: r.Revoked, Replayed: r.Replayed,
		Paused: r.Paused, Damaged: r.Damaged, DamagedRows: r.DamagedRows, Customers: r.Customers}
	if r.Journals == nil {
		return restored
	}

	var all []RestoredJournal
	for _, j := range r.Journals {
		all = append(all, RestoredJournal{ID: j.ID, State: JournalState(j.State), Size: j.Size, SizeAtBackup: j.SizeAtBackup})
	}
	restored.journals = &all
	return restored
}

// BackupProvider reads the start of a backup, and returns whose gate has made it.
func BackupProvider(r io.Reader) (registry.ID, error) {
	h, err := backup.ReadHeader(frames.NewReader(r))
	return h.Provider, err
}
