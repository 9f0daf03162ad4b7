package rollback

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/fileowner"
)

// The stamps type detects a rollback of the store: a loss of committed writes, as after a database failover. A stamp is a counter
// in the store. Each writing transaction raises a stamp, and the gate remembers the new value. If a stored stamp is lower than
// the remembered value, the store has lost commits. The Guard then replays the journal, the gate's file of revocations and
// deletions.
//
// A single stamp would serialise all transactions on one row. Each concurrent transaction therefore uses its own stamp, in a
// numbered slot. Slot 0 is for the Guard's own updates.
//
// To remember the stamps across restarts, the gate saves them in the marker file, a small file beside the journal.
type stamps struct {
	store     rows.Store // the underlying store, without the Guard's checks
	journal   string     // the journal's id
	storeID   string     // rows.StoreInfo.StoreID
	now       func() time.Time
	file      *os.File      // the marker file; nil if there is none
	changed   chan struct{} // wakes saveLoop
	lastWrite atomic.Int64  // Unix microseconds of the gate's last write of customer data; 0 if there is no such data

	mu       sync.Mutex
	seen     []int64 // the last committed stamp, by slot
	free     []int   // slots that no transaction uses
	restored int64   // the time of the last restore or rollback that the gate knows of
}

// guardSlot is the slot of the Guard's own updates, such as heartbeats.
const guardSlot = 0

// resume continues from the stamps of the gate's last run.
func (s *stamps) resume(last []int64) {
	s.seen = last
	for slot := 1; slot < len(last); slot++ {
		s.free = append(s.free, slot)
	}
}

// The open method opens the marker file, and durably records in that file which store the gate uses.
func (s *stamps) open(path string) (err error) {
	if s.file, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return err
	}
	fileowner.ChownToDirOwner(path) // when run as root, hand the file to the directory's owner
	return errors.Join(s.save(), s.file.Sync(), durable.SyncDir(filepath.Dir(path)))
}

func (s *stamps) save() error {
	if s.file == nil {
		return nil
	}
	seen, restored := s.snapshot()
	_, err := s.file.WriteAt(LastRunMarker{s.storeID, restored, seen, s.lastWrite.Load()}.encode(s.journal), 0)
	return err
}

func (s *stamps) recordWrite() {
	now := s.now().UnixMicro()
	s.change(func() { s.lastWrite.Store(max(s.lastWrite.Load()+1, now)) })
}

// recordHasCustomers makes lastWrite non-zero if the store contains any folder, even one written by another gate. With a non-zero
// lastWrite, this gate refuses to start on an empty store.
func (s *stamps) recordHasCustomers(t *rows.Txn) {
	if s.lastWrite.Load() == 0 && t.HasFolders() {
		s.change(func() { s.lastWrite.CompareAndSwap(0, UnknownLastWriteTime) })
	}
}

// saveLoop writes the marker file after each change, in the background, so that no request waits for the journal's disk.
func (s *stamps) saveLoop(ctx context.Context) {
	for {
		select {
		case <-s.changed:
			_ = s.save() // the save is retried after the next change
		case <-ctx.Done():
			return
		}
	}
}

func (s *stamps) close() error {
	if s.file == nil {
		return nil
	}
	return errors.Join(s.save(), s.file.Close())
}

func (s *stamps) snapshot() (seen []int64, restored int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.seen), s.restored
}

// The change method runs fn under the mutex, and wakes saveLoop.
func (s *stamps) change(fn func()) {
	s.mu.Lock()
	fn()
	s.mu.Unlock()
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// acquireSlot returns a slot that no other transaction uses until releaseSlot.
func (s *stamps) acquireSlot() (slot int) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if last := len(s.free) - 1; last >= 0 {
		slot = s.free[last]
		s.free = s.free[:last]
		return slot
	}

	s.seen = append(s.seen, 0)
	return len(s.seen) - 1
}

func (s *stamps) releaseSlot(slot int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.free = append(s.free, slot)
}

func (s *stamps) prefix() string { return rows.PrefixJournalOffset + s.journal + "/" }

func stampKey(journal string, slot int) string {
	return rows.PrefixJournalOffset + journal + "/" + strconv.Itoa(slot)
}

// StoredCommitStamp returns the stored stamp in guardSlot of the gate with this journal. Heartbeats raise that stamp.
func StoredCommitStamp(t *rows.Txn, journalID string) (stamp int64) {
	t.Get(stampKey(journalID, guardSlot), &stamp)
	return stamp
}

// storeIsBehind reports whether any stored stamp is lower than its remembered value in the "seen" slice. The caller must take
// that snapshot before the transaction t begins. A later snapshot could include a commit that t cannot see yet, and the missing
// commit would look like a rollback.
func (s *stamps) storeIsBehind(t *rows.Txn, seen []int64) bool {
	stored := map[string]int64{}
	for _, e := range rows.Scan[int64](t, s.prefix(), "", rows.NoRowLimit) {
		stored[e.Key] = e.Value
	}

	for slot, stamp := range seen {
		if stored[strconv.Itoa(slot)] < stamp {
			return t.Err() == nil // a failed read proves nothing
		}
	}
	return false
}

// The forget method zeroes the remembered stamps, so that the same rollback is not detected again. It keeps any stamp that has
// changed since the "seen" snapshot. Call it only after the rollback has been recorded in the store.
func (s *stamps) forget(seen []int64, restored int64) {
	s.change(func() {
		for slot, stamp := range seen {
			if s.seen[slot] == stamp {
				s.seen[slot] = 0
			}
		}
		s.restored = restored
	})
}

// errRolledBack means that an update did not run, because it found a lower stamp than expected.
var errRolledBack = errors.New("the gate's store has gone back to an earlier state, so the write was not made")

// The update method runs fn in a transaction, and raises the slot's stamp if fn writes.
func (s *stamps) update(ctx context.Context, slot int, fn func(*stampedTx) error) error {
	s.mu.Lock()
	seen := s.seen[slot]
	s.mu.Unlock()

	key := stampKey(s.journal, slot)
	stamp := int64(0)
	err := s.store.Rows.Update(ctx, func(storeTx storage.Tx) error {
		return rows.RunInOpenTransaction(storeTx, func(t *rows.Txn) error {
			t.Get(key, &stamp)
			if t.Err() != nil || stamp < seen {
				return errRolledBack
			}

			tx := &stampedTx{Tx: storeTx}
			if err := fn(tx); err != nil || !tx.wrote {
				stamp = seen
				return err
			}

			// A stamp is at least the current time in microseconds, so that it never repeats a value lost in a rollback.
			stamp = max(stamp+1, s.now().UnixMicro())
			t.Put(key, stamp)
			return nil
		})
	})

	if err == nil && stamp != seen {
		s.change(func() { s.seen[slot] = stamp })
	}
	return err
}

// stampedTx is a transaction that tracks what was written, and collects the journal entries.
type stampedTx struct {
	storage.Tx
	wrote             bool
	wroteCustomerData bool     // the transaction has written a row under a prefix in customerData
	entries           []string // the entries to append to the journal after the commit
	jobKeys           []string // keys of the jobs that will append the entries if the gate crashes before appending them
}

var _ journal.EntryCollector = (*stampedTx)(nil)

func (tx *stampedTx) Collect(entry, jobKey string) {
	tx.entries = append(tx.entries, entry)
	tx.jobKeys = append(tx.jobKeys, jobKey)
}

// customerData lists the key prefixes of rows that a customer, a company or the provider would miss if they were lost.
var customerData = []string{rows.PrefixFile, rows.PrefixStrandFolder, rows.PrefixReceipt, rows.PrefixCustomer, rows.PrefixInvitation}

func (tx *stampedTx) Put(key string, value []byte) error {
	if !tx.wroteCustomerData {
		tx.wroteCustomerData = slices.ContainsFunc(customerData, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
	}
	tx.wrote = true
	return tx.Tx.Put(key, value)
}

func (tx *stampedTx) Delete(key string) error {
	tx.wrote = true
	return tx.Tx.Delete(key)
}
