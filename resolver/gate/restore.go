package gate

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/internal/plumbing/frames"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// This file restores a backup (backup.go) into an empty store. A backup is a stream of frames, each with one row of the
// store or one part of a blob, the content of a file. A damage mark is a row which says that a blob is corrupt or missing.
//
// A restore must not bring back what was revoked or deleted after the backup. Each gate therefore writes these operations to
// its journal, a file outside the store, and the restore replays the journals on top of the backup.

// Restored is the result of a restore or a migration.
type Restored struct {
	Provider registry.ID `json:"provider"`
	Time     time.Time   `json:"time"`    // of the backup
	Files    bool        `json:"files"`   // whether the backup had the content of files
	Revoked  int         `json:"revoked"` // grants that the journals have ended since the backup

	// Replayed is the number of other journal entries that were applied: deletions, removals, blocks, and their reversals.
	Replayed int `json:"replayed"`

	// Paused is the number of grants that are paused until their holders confirm them, because a journal was missing.
	Paused int `json:"paused"`

	// Damaged is the number of files that were damaged or missing when the backup was made.
	Damaged int `json:"damaged,omitzero"`

	// Customers is the number of customers in the backup.
	Customers int `json:"customers"`
}

// Restore fills an empty store from a backup. No gate may use the store meanwhile. blobs may be nil if the backup has no
// files. revocations are the journals of all gates that ran since the backup. If the backup names a journal that is not
// among them, all grants are paused until their holders confirm them. Accesses since the backup are forgotten, so they no
// longer count against a grant's frequency.
//
// After a failure no gate starts on the store, and Restore can be repeated.
func Restore(ctx context.Context, backup io.Reader, to storage.Rows, blobs storage.Blobs,
	revocations ...io.Reader) (Restored, error) {
	r := &restore{store: newStore(to), blobs: blobs, backup: frames.NewReader(backup)}
	return r.run(ctx, revocations)
}

// Migrate is like Restore, for a single gate that moves to other stores. The gate must have been read-only since before the
// backup, so holders are not told of lost writes. It must start on the new stores with the same journal, which has the
// revocations made meanwhile.
//
// Migrate rejects a backup that was not made read-only, or that refers to another journal. If the gate has accepted writes
// since the backup, New rejects the new store. MigrateJournal detects that before it restores.
func Migrate(ctx context.Context, backup io.Reader, to storage.Rows, blobs storage.Blobs, journal io.Reader) (Restored, error) {
	r := &restore{store: newStore(to), blobs: blobs, backup: frames.NewReader(backup), migrating: true}
	return r.run(ctx, []io.Reader{journal})
}

// MigrateJournal is like Migrate, but takes the journal's path. It also rejects a backup that is older than the gate's last
// write.
func MigrateJournal(ctx context.Context, backup io.Reader, to storage.Rows, blobs storage.Blobs, path string) (Restored, error) {
	journal, err := os.Open(path)
	if err != nil {
		return Restored{}, err
	}
	defer journal.Close()

	// The marker file beside the journal has the time of the gate's last write. Finding it needs the journal's id.
	const maxHeader = 1 << 10
	id, err := readJournalHeader(bufio.NewReader(io.NewSectionReader(journal, 0, maxHeader)))
	if err != nil {
		return Restored{}, err
	}
	marker, err := readMarker(path, id)
	if err != nil {
		return Restored{}, err
	}

	r := &restore{store: newStore(to), blobs: blobs, backup: frames.NewReader(backup), migrating: true, lastWrite: marker.lastWrite}
	return r.run(ctx, []io.Reader{journal})
}

func (r *restore) run(ctx context.Context, revocations []io.Reader) (Restored, error) {
	var ids []string
	var lines []io.Reader
	for _, f := range revocations {
		rest := bufio.NewReader(f)
		id, err := readJournalHeader(rest)
		if err != nil {
			return Restored{}, err
		}
		ids = append(ids, id)
		lines = append(lines, rest)
	}

	if err := r.begin(ctx); err != nil {
		return Restored{}, err
	}
	if err := r.copy(ctx); err != nil {
		return Restored{}, err
	}
	if err := r.replay(ctx, ids, lines); err != nil {
		return Restored{}, err
	}
	if err := r.pauseIfJournalMissing(ctx, ids); err != nil {
		return Restored{}, err
	}

	const stillRestoring = false
	if err := r.writeGateRow(ctx, stillRestoring); err != nil {
		return Restored{}, err
	}
	return r.result, nil
}

// restore is the state of one running restore or migration.
type restore struct {
	store  store
	blobs  storage.Blobs
	result Restored
	format int // of the backup

	migrating bool
	lastWrite int64 // when the old gate last wrote customer data, in microseconds; 0 if unknown
	migrated  int64 // the time of the last such write that the backup contains

	backup *frames.Reader

	damaged string       // the blob in the last damage mark that was read
	changes []func(*txn) // the batch that is not yet written
}

// change adds a change to the batch, and writes the batch if it is full.
func (r *restore) change(ctx context.Context, c func(*txn)) error {
	r.changes = append(r.changes, c)
	if len(r.changes) < 10*pageSize {
		return nil
	}
	return r.flush(ctx)
}

// flush writes the batch in one transaction.
func (r *restore) flush(ctx context.Context) error {
	defer func() { r.changes = nil }()
	return r.store.update(ctx, keyGate, func(t *txn) error {
		for _, c := range r.changes {
			c(t)
		}
		return nil
	})
}

// begin validates the backup's header and the target store, and deletes the rows that a failed restore has left.
func (r *restore) begin(ctx context.Context) error {
	if !r.backup.Begins(backupMagic) {
		return errors.New("this is not the backup of a gate")
	}
	var h backupHeader
	if err := r.backup.Next(); err != nil || r.backup.Kind != frameHeader || cbor.Unmarshal(r.backup.Value, &h) != nil {
		return frames.ErrDamaged
	}
	if err := checkFormat("the backup", h.Format, formatShapes); err != nil {
		return err
	}

	if r.migrating {
		// If the header lacks the time of the last write, take the end of the backup's second, in microseconds.
		r.migrated = cmp.Or(h.Written, (h.Time+1)*1e6)
	}
	if r.migrating && (!h.ReadOnly || r.lastWrite > r.migrated) {
		return errors.New("this backup cannot be used for a migration, because the old gate was not read-only during the backup, " +
			"or accepted writes afterwards: start that gate with --read-only, and make a new backup")
	}

	r.format = h.Format
	r.result = Restored{Provider: h.Provider, Time: time.Unix(h.Time, 0).UTC(), Files: h.Files}
	if h.Files && r.blobs == nil {
		return errors.New("the backup has files, but this gate has no file store of its own: restore it into a directory or a bucket")
	}

	var storeRow gateRow
	if found, err := r.store.read(ctx, keyGate, &storeRow); err != nil {
		return err
	} else if found && !storeRow.Restoring {
		return errors.New("cannot restore here, because a gate has used this store: " +
			"restore into a new directory or an empty database")
	}

	const stillRestoring = true
	if err := r.writeGateRow(ctx, stillRestoring); err != nil {
		return err
	}
	return each(ctx, r.store, "", func(key string, _ rawValue) error {
		return r.change(ctx, func(t *txn) {
			if key != keyGate {
				t.delete(key)
			}
		})
	})
}

// writeGateRow writes the gate's row, and flushes the batch. No gate starts on the store while that row says restoring.
func (r *restore) writeGateRow(ctx context.Context, restoring bool) error {
	storeRow := gateRow{Format: r.format, Provider: r.result.Provider, Restored: time.Now().Unix(), Restoring: restoring,
		Migrated: r.migrated}
	r.changes = append(r.changes, func(t *txn) { t.put(keyGate, storeRow) })
	return r.flush(ctx)
}

// copy writes the backup's rows and blobs to the stores.
func (r *restore) copy(ctx context.Context) error {
	for {
		if err := r.backup.Next(); err != nil {
			return err
		}
		if r.backup.Kind == frames.End {
			return r.flush(ctx)
		}
		if err := r.copyFrame(ctx); err != nil {
			return err
		}
	}
}

// copyFrame restores the row in the current frame, or the blob that begins with it.
func (r *restore) copyFrame(ctx context.Context) error {
	key := r.backup.Key
	value := r.backup.Value

	switch {
	case r.backup.Kind == frameRow && strings.HasPrefix(key, prefixJournalOffset):
		return nil // drop the records of how far each journal was applied, so that each gate replays all of its own
	case r.backup.Kind == frameRow && key != keyGate && cbor.Wellformed(value) == nil:
		return r.copyRow(ctx, key, value)
	case r.backup.Kind == frameBlob && r.blobs != nil:
		parts := &blobFrames{restore: r, name: key, ended: len(value) == 0}
		err := r.blobs.Put(ctx, key, parts.reader(ctx))
		if parts.keptExisting {
			return nil
		}
		return err
	}
	return frames.ErrDamaged
}

// copyRow restores one row. It counts customers and damage marks.
func (r *restore) copyRow(ctx context.Context, key string, value []byte) error {
	if a := (account{}); strings.HasPrefix(key, prefixAccount) && (decodeRow(key, value, &a) != nil || a.Customer) {
		r.result.Customers++
	}
	if m := (damageMark{}); strings.HasPrefix(key, prefixDamage) && cbor.Unmarshal(value, &m) == nil {
		r.result.Damaged++
		r.damaged = m.Blob
	}
	return r.change(ctx, func(t *txn) { t.put(key, rawValue(value)) })
}

// blobFrames reads the content of one blob from the backup, beginning with the current frame.
type blobFrames struct {
	*restore
	name         string
	ended        bool // the empty frame that ends the blob has been read
	keptExisting bool // the backup's copy is damaged, so the copy that the blob store already has was left in place
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// reader returns the blob's content. If the store's own copy is to be kept, the reader fails at its end, which makes the
// store discard the upload.
func (b *blobFrames) reader(ctx context.Context) io.Reader {
	return readerFunc(func(p []byte) (int, error) {
		if len(b.backup.Value) == 0 && !b.ended {
			if err := b.nextPart(ctx); err != nil {
				return 0, err
			}
		}

		if !b.ended {
			n := copy(p, b.backup.Value)
			b.backup.Value = b.backup.Value[n:]
			return n, nil
		}

		// The blob is complete. Let the store commit it, unless it is marked as damaged and would overwrite an existing
		// copy.
		if b.damaged != b.name {
			return 0, io.EOF
		}
		existing, err := b.blobs.Open(ctx, b.name)
		if errors.Is(err, storage.ErrNotFound) {
			return 0, io.EOF
		} else if err != nil {
			return 0, err
		}

		b.keptExisting = true
		return 0, errors.Join(errors.New("the backup's copy of this file is damaged, and the store already has a copy, "+
			"so the restore does not overwrite it"), existing.Close())
	})
}

// nextPart reads the blob's next frame, and the damage mark that may precede it.
func (b *blobFrames) nextPart(ctx context.Context) error {
	err := b.backup.Next()
	if err == nil && b.backup.Kind == frameRow && strings.HasPrefix(b.backup.Key, prefixDamage) {
		if err := b.copyRow(ctx, b.backup.Key, b.backup.Value); err != nil {
			return err
		}
		err = b.backup.Next()
	}

	if err != nil || b.backup.Kind != frameBlob || b.backup.Key != b.name {
		return frames.ErrDamaged
	}
	b.ended = len(b.backup.Value) == 0
	return nil
}

// replay applies the journals, and records that all other writes since the backup are lost. ids are the journals' ids.
func (r *restore) replay(ctx context.Context, ids []string, inputs []io.Reader) error {
	all := newReplay(r.store, time.Now)
	for _, lines := range inputs {
		if err := all.run(ctx, lines); err != nil {
			return err
		}
	}
	r.result.Revoked = all.endings
	r.result.Replayed = all.others

	return r.store.update(ctx, keyGate, func(t *txn) error {
		var past rollbacks
		t.get(keyRollbacks, &past)
		if !r.migrating {
			past.addLostSpan(r.result.Time.Unix(), r.now()+1)
		}
		for _, id := range ids {
			delete(past.Waiting, id) // nobody needs to wait for this journal's replay any more
		}
		t.put(keyRollbacks, past)
		return nil
	})
}

// now returns the time of the restore, which is never before the backup.
func (r *restore) now() int64 { return max(time.Now().Unix(), r.result.Time.Unix()) }

// pauseIfJournalMissing checks that ids has every journal that was in use at the time of the backup, as the gates' heartbeat
// rows show. A missing journal may have revocations and undeletes. So in that case all live grants are paused until their
// holders confirm them, and purges of the trash are put off.
func (r *restore) pauseIfJournalMissing(ctx context.Context, ids []string) error {
	complete := len(ids) > 0
	err := each(ctx, r.store, prefixHeartbeat, func(id string, heartbeat int64) error {
		inUse := r.result.Time.Sub(time.Unix(heartbeat, 0)) <= journalInUse
		if inUse && !slices.Contains(ids, id) {
			complete = false
		}
		return nil
	})
	if err != nil || complete {
		return err
	}

	if r.migrating {
		return errors.New("the gate used another revocation journal in the hour before the backup: " +
			"point the setting 'revocations' to the journal of the old, read-only gate")
	}

	r.changes = append(r.changes, func(t *txn) {
		past := t.rollbacks()
		past.Incomplete = r.now()
		t.put(keyRollbacks, past)
	})

	return each(ctx, r.store, prefixGrant, func(key string, value rawValue) error {
		var row grantRow
		if strings.Contains(key, "/") { // a row of a grant's accesses
			return nil
		}
		if decodeRow(prefixGrant+key, value, &row) != nil || !row.isLive() { // a damaged row counts as revoked
			return nil
		}

		row.Deposit.Stopped = grant.Paused
		r.result.Paused++
		return r.change(ctx, func(t *txn) { t.put(prefixGrant+key, row) })
	})
}
