package raftlog

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/boltlog"
)

// fakeNode is an OwnerNode with fixed indexes.
type fakeNode struct{ durable, committed uint64 }

func (n fakeNode) DurableIndex() (uint64, error) { return n.durable, nil }
func (n fakeNode) Committed() uint64             { return n.committed }
func (n fakeNode) HeldByState() (uint64, bool)   { return n.committed, true }

// openLog opens the log at path. The test fails if the log reports a fatal error.
func openLog(t *testing.T, path string) *Log {
	t.Helper()
	open := func(path string) (File, error) { return boltlog.Open(path, boltlog.NewBoltOptions(1<<20)) }
	l, err := Open(path, open, func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// newLog returns a log with the entries 1..last, for a node with the given durable index.
func newLog(t *testing.T, last, durable uint64) *GuardedLog {
	t.Helper()
	g := openLog(t, filepath.Join(t.TempDir(), FileName)).AsGuardedLog(fakeNode{durable: durable})
	if last > 0 {
		store(t, g, 1, last, 1)
	}
	return g
}

// The helper store writes the entries in the given inclusive range, with the given term.
func store(t *testing.T, s raft.LogStore, from, to, term uint64) {
	t.Helper()
	if err := s.StoreLogs(entries(from, to, term)); err != nil {
		t.Fatal(err)
	}
}

func entries(from, to, term uint64) (logs []*raft.Log) {
	for i := from; i <= to; i++ {
		logs = append(logs, &raft.Log{Index: i, Term: term, Data: []byte("entry")})
	}
	return logs
}

var errFull = &os.PathError{Op: "write", Path: FileName, Err: syscall.ENOSPC}

// lyingFile performs its first write, but reports it as failed.
type lyingFile struct {
	File
	lied bool
}

func (f *lyingFile) StoreLogs(logs []*raft.Log) error {
	if err := f.File.StoreLogs(logs); err != nil || f.lied {
		return err
	}
	f.lied = true
	return errFull
}

func bounds(t *testing.T, s raft.LogStore) (first, last uint64) {
	t.Helper()
	first, err := s.FirstIndex()
	if err != nil {
		t.Fatal(err)
	}
	last, err = s.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	return first, last
}

// GuardedLog lets Raft delete old entries only up to the state's durable index. An attempt to delete a suffix with applied
// entries stops the node. The unguarded cases show the damage that these rules prevent.
func TestRaftCannotDeleteEntriesThatStateNeeds(t *testing.T) {
	t.Parallel()
	const (
		last    = 2000
		applied = 1300
		durable = 1200
	)
	for _, tt := range []struct {
		name                string
		from, to            uint64
		wantFirst, wantLast uint64
		unguarded           bool
		wantGap             bool
		stops               bool
	}{
		{name: "a prefix up to what is durable", from: 1, to: 1000, wantFirst: 1001, wantLast: last},
		{name: "a prefix past what is durable is clamped", from: 1, to: 1500, wantFirst: durable + 1, wantLast: last},
		{name: "without the guard it loses entries", from: 1, to: 1500, unguarded: true, wantFirst: 1501, wantLast: last, wantGap: true},
		{name: "a suffix passes", from: applied + 1, to: last, wantFirst: 1, wantLast: applied},
		{name: "a suffix of what is applied stops the node", from: applied, to: last, wantFirst: 1, wantLast: last, stops: true},
		{name: "everything stops the node", from: 1, to: last, wantFirst: 1, wantLast: last, stops: true},
		{
			name:      "without the guard the state keeps what is overruled",
			from:      applied,
			to:        last,
			unguarded: true,
			wantFirst: 1,
			wantLast:  applied - 1,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			s := newLog(t, last, durable)
			s.node = fakeNode{durable, applied}
			var fatalErr error
			s.fail = func(err error) { fatalErr = err }
			log := raft.LogStore(s)
			if tt.unguarded {
				log = s.Log
			}
			if err := log.DeleteRange(tt.from, tt.to); (err != nil) != tt.stops || (fatalErr != nil) != tt.stops {
				t.Fatalf("DeleteRange: got %v and the fatal error %v, want errors: %t", err, fatalErr, tt.stops)
			}

			// Append a test entry to see whether the log still accepts writes, and then remove it.
			if err := s.StoreLog(&raft.Log{Index: last + 1, Term: 2}); (err != nil) != tt.stops {
				t.Errorf("StoreLog afterwards: got %v, want an error: %t", err, tt.stops)
			}
			if err := s.file.DeleteRange(last+1, last+1); err != nil {
				t.Fatal(err)
			}

			first, lastNow := bounds(t, s)
			if first != tt.wantFirst || lastNow != tt.wantLast {
				t.Errorf("the log is %d..%d, want %d..%d", first, lastNow, tt.wantFirst, tt.wantLast)
			}
			if gap := first > durable+1; gap != tt.wantGap {
				t.Errorf("the log begins at %d, the state is durable up to %d: gap = %v, want %v", first, durable, gap, tt.wantGap)
			}
		})
	}
}

// A failed write may still have reached the disk, and Raft reuses that write's indexes for other entries. The leftover entries
// are from an older term, and must not remain after the new entries.
func TestEntriesLeftByFailedWriteAreTruncated(t *testing.T) {
	t.Parallel()
	for _, guarded := range []bool{true, false} {
		s := newLog(t, 10, 0)
		s.file = &lyingFile{File: s.file}
		if err := s.StoreLogs(entries(11, 15, 1)); err == nil {
			t.Fatal("a full disk was not reported")
		}

		log := raft.LogStore(s)
		if !guarded {
			log = s.Log
		}

		store(t, log, 11, 11, 2)
		if _, last := bounds(t, s); (last == 11) != guarded {
			t.Errorf("guarded %v: the log ends at %d, want 11 only with the guard", guarded, last)
		}
		if guarded && s.lastStoreFailed {
			t.Error("lastStoreFailed is still set after a successful write")
		}
	}
}

// Only a write or resize that runs out of space is treated as a full disk. A failed sync is not, because data may have been lost.
func TestFullDiskIsRecognisedFromError(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		err  error
		want bool
	}{
		{nil, false},
		{&os.PathError{Op: "write", Err: syscall.ENOSPC}, true},
		{&os.PathError{Op: "write", Err: syscall.EDQUOT}, true},
		{errors.New("file resize error: no space left on device"), true},
		{&os.PathError{Op: "write", Err: syscall.EIO}, false},
		{&os.PathError{Op: "sync", Err: syscall.ENOSPC}, false},
		{syscall.ENOSPC, false}, // a bare errno comes from Bolt's fdatasync, so data may be lost
	} {
		if got := isFull(tt.err); got != tt.want {
			t.Errorf("isFull(%v) = %v, want %v", tt.err, got, tt.want)
		}
	}
}

// A write error other than a full disk is fatal, and the log refuses all later writes.
func TestPermanentWriteErrorIsFatal(t *testing.T) {
	t.Parallel()
	var fatalErr error
	s := newLog(t, 3, 3)
	s.fail = func(err error) { fatalErr = err }
	if err := s.file.Close(); err != nil { // simulates any Bolt error other than a full disk
		t.Fatal(err)
	}
	if err := s.StoreLog(&raft.Log{Index: 4}); !errors.Is(err, berrors.ErrDatabaseNotOpen) || fatalErr == nil {
		t.Errorf("StoreLog: got %v and the fatal error %v, want ErrDatabaseNotOpen and a fatal error", err, fatalErr)
	}
	if err := s.DeleteRange(1, 2); err == nil {
		t.Error("the log is still written after a failure")
	}
}

// Deleting a large entry leaves free pages in Bolt's file. RewriteFile makes a file without them.
func TestRewriteReclaimsFreePages(t *testing.T) {
	t.Parallel()
	const size = 1 << 20
	s := newLog(t, 0, 1)
	err := s.StoreLogs([]*raft.Log{{Index: 1, Data: make([]byte, size)}, {Index: 2}})
	if err := errors.Join(err, s.DeleteRange(1, 1)); err != nil {
		t.Fatal(err)
	}

	before := s.ReclaimableBytes()
	if err := s.RewriteFile(t.Context()); err != nil {
		t.Fatal(err)
	}
	if after := s.ReclaimableBytes(); before < size || after > size/2 {
		t.Errorf("%d bytes were free, and %d are, want the deleted entry's %d, then few", before, after, size)
	}
}

func TestRewriteKeepsEntriesAndValues(t *testing.T) {
	t.Parallel()
	s := newLog(t, 300, 300)
	if err := s.DeleteRange(1, 100); err != nil {
		t.Fatal(err)
	}

	keys := []string{"CurrentTerm", "LastVoteTerm", "LastVoteCand", "a", "zz"}
	for i, key := range keys {
		if err := s.Set([]byte(key), bigEndian(uint64(i+7))); err != nil {
			t.Fatal(err)
		}
	}

	if err := s.RewriteFile(t.Context()); err != nil {
		t.Fatal(err)
	}
	if first, last := bounds(t, s); first != 101 || last != 300 {
		t.Fatalf("the log is %d..%d, want 101..300", first, last)
	}

	for i := uint64(101); i <= 300; i++ {
		var l raft.Log
		if err := s.GetLog(i, &l); err != nil || l.Index != i || string(l.Data) != "entry" || l.Term != 1 {
			t.Fatalf("entry %d is %+v, %v, want it unchanged", i, l, err)
		}
	}

	for i, key := range keys {
		if v, err := s.GetUint64([]byte(key)); err != nil || v != uint64(i+7) {
			t.Errorf("%s is %d, %v, want %d", key, v, err, i+7)
		}
	}

	store(t, s, 301, 310, 2) // these entries must go to the new file
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	db, err := boltlog.Open(s.path, boltlog.NewBoltOptions(0))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if first, last := bounds(t, db); first != 101 || last != 310 {
		t.Errorf("the file holds %d..%d, want 101..310", first, last)
	}
}

// If the directory cannot be synced, a crash may leave either the old or the new file in place. A later write would go to only
// one of the two files and could be lost, so the log must not acknowledge any.
func TestDirectorySyncErrorDuringRewriteIsFatal(t *testing.T) {
	t.Parallel()
	s := newLog(t, 3, 3)
	var fatalErr error
	s.fail = func(err error) { fatalErr = err }
	s.syncDir = func(string) error { return syscall.EIO }
	if err := s.RewriteFile(t.Context()); !errors.Is(err, syscall.EIO) {
		t.Fatalf("Rewrite: got %v, want EIO", err)
	}
	if err := s.StoreLog(&raft.Log{Index: 4}); err == nil {
		t.Error("StoreLog after the failed sync: got nil, want an error")
	}
	if err := s.Set([]byte("LastVoteTerm"), bigEndian(7)); err == nil {
		t.Error("Set after the failed sync: got nil, want an error")
	}

	if !errors.Is(fatalErr, syscall.EIO) {
		t.Errorf("got the fatal error %v, want EIO", fatalErr)
	}
	if first, last := bounds(t, s); first != 1 || last != 3 {
		t.Errorf("the log reads %d..%d, want 1..3", first, last)
	}
}

// A failed rename leaves the log unchanged. The new file must be removed, because the next rewrite would otherwise reuse it.
func TestFailedRenameLeavesLogIntact(t *testing.T) {
	t.Parallel()
	s := newLog(t, 3, 3)
	path := s.path
	s.path = filepath.Join(filepath.Dir(path), "taken") // renaming onto a non-empty directory fails
	if err := os.MkdirAll(filepath.Join(s.path, "in"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := s.RewriteFile(t.Context()); err == nil {
		t.Fatal("Rewrite onto a directory: got nil, want an error")
	}
	if _, err := os.Stat(s.path + vfsutil.TemporarySuffix); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the new file is still there: %v", err)
	}

	store(t, s, 4, 5, 1)
	s.path = path
	if err := s.RewriteFile(t.Context()); err != nil {
		t.Fatal(err)
	}
	if first, last := bounds(t, s); first != 1 || last != 5 {
		t.Errorf("the log is %d..%d, want 1..5", first, last)
	}
}

// Raft panics when it cannot read a committed entry. To prevent that panic, GetLog does not return an error for a corrupt entry.
// It ends the calling goroutine instead.
func TestCorruptEntryStopsNodeBeforeRaftReadsIt(t *testing.T) {
	t.Parallel()
	l := newLog(t, 5, 0)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}

	db, err := bbolt.Open(l.path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}

	// Entry 3 becomes undecodable, and entry 2 disappears.
	err = db.Update(func(tx *bbolt.Tx) error { // simulate disk corruption
		logs := tx.Bucket([]byte("logs"))
		return errors.Join(logs.Put(bigEndian(3), []byte{0x80}), logs.Delete(bigEndian(2)))
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}

	s := openLog(t, l.path).AsGuardedLog(fakeNode{committed: 2})
	var fatalErr error
	s.fail = func(err error) { fatalErr = err }
	if err := s.GetLog(2, new(raft.Log)); err != raft.ErrLogNotFound || fatalErr != nil {
		t.Errorf("an entry that is missing below an installed state: got %v, %v, want Raft's own error", err, fatalErr)
	}

	ended := make(chan bool)
	go func() {
		returned := false
		defer func() { ended <- !returned }()
		_ = s.GetLog(3, new(raft.Log))
		returned = true
	}()
	if !<-ended || !boltlog.IsDamageError(fatalErr) {
		t.Errorf("GetLog of a damaged entry reported %v, want damage and the end of its goroutine", fatalErr)
	}
	if err := s.StoreLog(&raft.Log{Index: 6}); err == nil {
		t.Error("StoreLog after the damage: got nil, want an error")
	}
}
