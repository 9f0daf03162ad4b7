package backup

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/ownership"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/spool"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/backups/frames"
	"github.com/dcann/dcann/registry"
)

// This file restores a backup (backup.go) into an empty store. A backup is a stream of frames. Each frame holds one row of the
// store or one chunk of a blob. A blob is the content of a file, and a damage row records that a blob is corrupt or missing.
//
// A restore must not bring back what was revoked or deleted after the backup. Each gate therefore writes these operations to its
// revocation journal, a file outside the store, and the restore replays the journals on top of the backup.

// Result summarises a restore or a migration.
type Result struct {
	Provider registry.ID `json:"provider"`
	Time     time.Time   `json:"time"`    // when the backup was made
	Files    bool        `json:"files"`   // whether the backup included file contents
	Revoked  int         `json:"revoked"` // the number of grants that the journal replay ended

	// Replayed is the number of other journal entries that were applied: deletions, removals, blocks, and their reversals.
	Replayed int `json:"replayed"`

	// Paused is the number of grants that are paused until their holders confirm them. A restore pauses grants if a revocation
	// journal was missing, too short, or only a copy. The JournalReports method says which journal.
	Paused int `json:"paused"`

	// Damaged is the number of files that were damaged or missing when the backup was made.
	Damaged int `json:"damaged,omitzero"`

	// DamagedRows is the number of damaged account and grant rows. Only a test restore counts them.
	DamagedRows int `json:"damagedRows,omitzero"`

	// Customers is the number of customers in the backup.
	Customers int `json:"customers"`

	journals *[]JournalReport // a pointer keeps Result comparable
}

type RestoreOptions struct {
	Journals []io.Reader // see gate.Restore
	TempDir  string      // as in gate.Config

	// IsTestRestore means that the target is a scratch store, on which no gate will start. The restore then reads each file back,
	// and verifies it.
	IsTestRestore bool

	// JournalCopies are replayed like Journals, but may lack the last entries. A journal therefore counts as missing if the
	// restore has only a copy of it. A journal also counts as missing if its file in Journals is shorter than its copy. In both
	// cases, the restore pauses all grants.
	JournalCopies []io.Reader
}

// Restore fills an empty store from a backup, as gate.Restore describes.
func Restore(ctx context.Context, backup io.Reader, emptyStore storage.Rows, blobs storage.Blobs, o RestoreOptions) (Result, error) {
	r := &restore{store: rows.NewStore(emptyStore), blobs: blobs, backup: frames.NewReader(backup), tempDir: o.TempDir,
		isTestRestore: o.IsTestRestore}
	return r.run(ctx, o.Journals, o.JournalCopies)
}

// MigrateFromBackup fills an empty store from the backup of a read-only gate, as gate.MigrateFromBackup describes.
func MigrateFromBackup(ctx context.Context, backup io.Reader, emptyStore storage.Rows, blobs storage.Blobs, journalPath string) (Result, error) {
	f, err := os.Open(journalPath)
	if err != nil {
		return Result{}, err
	}
	defer f.Close()

	// Read the journal's ID first, because the ID is needed to read the marker file. The marker file is beside the journal, and
	// records the time of the gate's last write.
	const maxHeader = 1 << 10
	id, err := journal.ReadIDFromHeader(bufio.NewReader(io.NewSectionReader(f, 0, maxHeader)))
	if err != nil {
		return Result{}, err
	}
	marker, err := rollback.ReadMarkerFile(journalPath, id)
	if err != nil {
		return Result{}, err
	}

	r := &restore{store: rows.NewStore(emptyStore), blobs: blobs, backup: frames.NewReader(backup), migrating: true,
		lastWrite: marker.LastWrite}
	return r.run(ctx, []io.Reader{f}, nil)
}

func (r *restore) run(ctx context.Context, live, copies []io.Reader) (Result, error) {
	journals, err := readHeaders(live, copies)
	if err != nil {
		return Result{}, err
	}

	if err := r.begin(ctx); err != nil {
		return Result{}, err
	}
	if _, shared := r.blobs.(storage.HeartbeatStore); shared && r.result.Files {
		r.digests = &digestList{lines: spool.Spool{Dir: r.tempDir}}
		defer r.digests.close()
	}
	if err := r.copyRows(ctx); err != nil {
		return Result{}, err
	}

	// Replay the journals before copying the blobs, so that the content of an erased file is never written.
	if err := r.replay(ctx, journals); err != nil {
		return Result{}, err
	}
	if err := r.copyBlobs(ctx); err != nil {
		return Result{}, err
	}
	if err := r.pauseIfJournalMissing(ctx, journals); err != nil {
		return Result{}, err
	}

	stillRestoring := r.isTestRestore
	if err := r.writeGateRow(ctx, stillRestoring); err != nil {
		return Result{}, err
	}
	if r.isTestRestore && r.result.Files {
		err = r.checkBlobs(ctx)
	}
	return r.result, err
}

// restore is the state of one running restore or migration.
type restore struct {
	store  rows.Store
	blobs  storage.Blobs
	result Result
	format int // the backup's store format

	tempDir       string
	isTestRestore bool
	migrating     bool
	lastWrite     int64 // when the old gate last wrote customer data, in microseconds; 0 if unknown
	migrated      int64 // the time of the last customer write that the backup contains, in microseconds

	backup *frames.Reader

	backupJournal string           // the journal ID of the gate that made the backup; empty if unknown
	journalSizes  map[string]int64 // maps a journal's ID to the journal's size at the time of the backup

	digests *digestList       // nil unless the blobs go to a bucket
	erasing []registry.ID     // the customers whose erasure was in progress during the backup
	damaged string            // the blob named by the last damage row that was read
	changes []func(*rows.Txn) // the pending batch of writes
}

func (r *restore) change(ctx context.Context, c func(*rows.Txn)) error {
	r.changes = append(r.changes, c)
	if len(r.changes) < 10*rows.PageSize {
		return nil
	}
	return r.flush(ctx)
}

func (r *restore) flush(ctx context.Context) error {
	defer func() { r.changes = nil }()
	return r.store.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		for _, c := range r.changes {
			c(t)
		}
		return nil
	})
}

// ReadHeader checks a backup's magic line, and decodes its header frame.
func ReadHeader(backup *frames.Reader) (h Header, _ error) {
	if !backup.MatchMagic(backupMagic) {
		return h, errors.New("this is not the backup of a gate")
	}
	if err := backup.ReadFrame(); err != nil || backup.Kind != frameHeader || cbor.Unmarshal(backup.Value, &h) != nil {
		return h, frames.ErrDamaged
	}
	return h, nil
}

// The method begin validates the backup's header and the target store, and deletes the rows that a failed restore has left.
func (r *restore) begin(ctx context.Context) error {
	h, err := ReadHeader(r.backup)
	if err != nil {
		return err
	}
	if err := rows.CheckFormatVersion("the backup", h.Format, rows.FormatNewest); err != nil {
		return err
	}

	if r.migrating {
		// If the header lacks the time of the last write, use the end of the second in which the backup was made.
		r.migrated = cmp.Or(h.Written, (h.Time+1)*1e6)
	}
	if r.migrating && (!h.ReadOnly || r.lastWrite > r.migrated) {
		return errors.New("this backup cannot be used for a migration, because the old gate was not read-only during the backup, " +
			"or accepted writes afterwards: start that gate with --read-only, and make a new backup")
	}

	r.format = h.Format
	r.backupJournal = h.Journal
	r.journalSizes = map[string]int64{h.Journal: h.JournalSize}
	r.result = Result{Provider: h.Provider, Time: time.Unix(h.Time, 0).UTC(), Files: h.Files}
	if h.Files && r.blobs == nil {
		return errors.New("the backup has files, but this gate has no file store of its own: restore it into a directory or a bucket")
	}

	var storeRow rows.StoreInfo
	if found, err := r.store.Read(ctx, rows.KeyGate, &storeRow); err != nil {
		return err
	} else if found && !storeRow.Restoring {
		return errors.New("cannot restore here, because a gate has used this store: " +
			"restore into a new directory or an empty database")
	}

	// Check that no gate is using the bucket. A migration tolerates a read-only gate, since the old gate may still be running.
	err = ownership.CheckBucketNotInUse(ctx, r.blobs, h.Provider, func(m ownership.Heartbeat) bool { return r.migrating && m.ReadOnly })
	if errors.Is(err, ownership.ErrBucketInUse) {
		return fmt.Errorf("%w: to test a backup, restore it with --rehearse; to replace that gate, stop it first", err)
	} else if err != nil {
		return err
	}

	const stillRestoring = true
	if err := r.writeGateRow(ctx, stillRestoring); err != nil {
		return err
	}
	return rows.ForEachRow(ctx, r.store, "", func(key string, _ rows.RawValue) error {
		return r.change(ctx, func(t *rows.Txn) {
			if key != rows.KeyGate {
				t.Delete(key)
			}
		})
	})
}

// writeGateRow writes the rows.StoreInfo row, and flushes the batch. While that row has Restoring set, no gate starts on the store.
func (r *restore) writeGateRow(ctx context.Context, restoring bool) error {
	storeRow := rows.StoreInfo{Format: r.format, Provider: r.result.Provider, Restored: time.Now().Unix(), Restoring: restoring,
		Rehearsal: r.isTestRestore, Migrated: r.migrated}
	r.changes = append(r.changes, func(t *rows.Txn) { t.Put(rows.KeyGate, storeRow) })
	return r.flush(ctx)
}

// copyRows restores the rows. It stops at the first frame that is not a row, which is either a blob or the end of the backup.
func (r *restore) copyRows(ctx context.Context) error {
	for {
		if err := r.backup.ReadFrame(); err != nil {
			return err
		}
		if r.backup.Kind != frameRow {
			return r.flush(ctx)
		}
		if err := r.copyRow(ctx, r.backup.Key, r.backup.Value); err != nil {
			return err
		}
	}
}

func (r *restore) copyRow(ctx context.Context, key string, value []byte) error {
	switch {
	case strings.HasPrefix(key, rows.PrefixJournalOffset), strings.HasPrefix(key, rows.PrefixReplayed):
		r.noteJournalSize(key, value)
		return nil // skip the row: the journal replay records new positions
	case key == rows.KeyGate || cbor.Wellformed(value) != nil:
		return frames.ErrDamaged
	case r.isUploadJob(key):
		return nil
	}

	r.noteRow(key, value)
	if r.digests != nil {
		if err := r.digests.add(key, value); err != nil {
			return err
		}
	}
	return r.change(ctx, func(t *rows.Txn) { t.Put(key, rows.RawValue(value)) })
}

// isUploadJob reports whether a row is the job that would delete the blob of an upload that was running during the backup. A
// restore drops such jobs, because the upload probably succeeded, and the blob may be the customer's only copy. The job is
// recognised by its due time: no other kind of blob deletion is due more than an hour after the backup.
func (r *restore) isUploadJob(key string) bool {
	rest, isJob := strings.CutPrefix(key, rows.PrefixJob)
	if !isJob || r.migrating {
		return false
	}
	j := rows.ParseJobKey(rest)
	return j.Kind == rows.JobDeleteBlob && j.Due > rows.TimeKey(r.result.Time.Add(time.Hour))
}

// noteRow counts a row in the result's totals of customers and damage, and collects unfinished erasures.
func (r *restore) noteRow(key string, value []byte) {
	kind, name, _ := strings.Cut(key, "/")
	switch kind + "/" {
	case rows.PrefixAccount:
		var a rows.Account
		damaged := rows.DecodeRow(key, value, &a) != nil
		if damaged || a.Customer {
			r.result.Customers++
		}
		if damaged && r.isTestRestore {
			r.result.DamagedRows++
		}
		if !damaged && a.Erasing {
			r.erasing = append(r.erasing, registry.ID(name))
		}
	case rows.PrefixGrant:
		if r.isTestRestore && !strings.Contains(name, "/") && rows.DecodeRow(key, value, new(rows.Grant)) != nil {
			r.result.DamagedRows++
		}
	case rows.PrefixDamage:
		var m damage.DamagedFileRow
		if cbor.Unmarshal(value, &m) == nil {
			r.result.Damaged++
			r.damaged = m.Blob
		}
	}
}
