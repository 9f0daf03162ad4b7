package boltdb

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/storagetest"
)

var must = storagetest.Must

func open(t testing.TB, dir string) *Store {
	s, err := Open(filepath.Join(dir, "gate.db"))
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

func TestStoreSatisfiesRowsContract(t *testing.T) {
	storagetest.RunRowsConformanceTests(t, func(t *testing.T) (a, b storage.Rows) {
		s := open(t, t.TempDir())
		return s, s
	})
}

// updateInOneGroup starts an Update that calls first(). It blocks that Update until n more Updates are queued. Each queued Update
// calls later(). The result holds the errors of all Updates.
func updateInOneGroup(t *testing.T, s *Store, n int64, first, later func(storage.Tx) error) (errs []error) {
	results := make(chan error, n)
	errs = append(errs, s.Update(t.Context(), func(tx storage.Tx) error {
		for range n {
			go func() { results <- s.Update(t.Context(), later) }()
		}
		for s.waiting.Load() < n {
			runtime.Gosched()
		}
		return first(tx)
	}))

	for range n {
		errs = append(errs, <-results)
	}
	return errs
}

// Updates that queue up behind a running Update share its commit, but each succeeds or fails independently.
func TestConcurrentUpdatesAreCommittedTogether(t *testing.T) {
	s := open(t, t.TempDir())
	refused := errors.New("refused")
	must(t, storagetest.PutRow(t.Context(), s, "kept", "0"))
	before := s.committing.Load().id
	turn := 0

	// Every second queued Update writes and then fails. Only the failed Updates' writes must be undone.
	errs := updateInOneGroup(t, s, 20, func(tx storage.Tx) error { return tx.Put("kept", []byte("1")) }, func(tx storage.Tx) error {
		turn++
		if err := tx.Put(fmt.Sprint("n", turn), nil); err != nil || turn%2 == 0 {
			return err
		}
		return errors.Join(refused, tx.Delete("kept"))
	})

	if commits := s.committing.Load().id - before; commits != 1 {
		t.Errorf("21 Updates took %d commits, want 1", commits)
	}
	failed := strings.Count(errors.Join(errs...).Error(), "refused")
	rows := ""

	must(t, s.View(t.Context(), func(r storage.Reader) error {
		return r.Scan("", "", func(key string, value []byte) bool {
			rows += key + string(value) + " "
			return true
		})
	}))

	if failed != 10 {
		t.Errorf("got %d failed Updates, want 10", failed)
	}

	// Each word of want is a key followed by its value. The row "kept" has the first Update's value, 1. Of the queued Updates,
	// only the even-numbered ones have added a row.
	if want := "kept1 n10 n12 n14 n16 n18 n2 n20 n4 n6 n8 "; rows != want {
		t.Errorf("rows: got %q, want %q", rows, want)
	}
}

// A reader must not see a write that a power failure could still undo.
func TestReaderWaitsUntilCommitIsDurable(t *testing.T) {
	s := open(t, t.TempDir())
	must(t, storagetest.PutRow(t.Context(), s, "receipt", "1"))
	synctest.Test(t, func(t *testing.T) {
		// Pretend that the last commit is not synced yet.
		syncing := &group{id: s.committing.Load().id, done: make(chan struct{})}
		s.committing.Store(syncing)
		var seen atomic.Bool
		go func() {
			_, err := storagetest.GetRow(t.Context(), s, "receipt")
			seen.Store(err == nil)
		}()
		synctest.Wait()
		early := seen.Load()
		close(syncing.done)
		synctest.Wait()
		if early || !seen.Load() {
			t.Errorf("row visible before the sync: %t, after it: %t; want only after it", early, seen.Load())
		}
	})
}

func TestOpenRejectsUnusableFile(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	refused := func(want string) {
		synctest.Test(t, func(t *testing.T) { // fake time skips Open's wait for the file lock
			if _, err := Open(filepath.Join(dir, "gate.db")); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Open: %v, want %q", err, want)
			}
		})
	}

	refused("in use by another process")
	must(t, s.Close())
	for found, want := range map[string]string{"2": "format 2, from a newer release", "": "not the store of a gate"} {
		db, err := bolt.Open(filepath.Join(dir, "gate.db"), 0o600, nil)
		must(t, err)
		must(t, db.Update(func(tx *bolt.Tx) error { return tx.Bucket(metaBucket).Put(formatKey, []byte(found)) }))
		must(t, db.Close())
		refused(want)
	}
}

// pagesWritten makes n commits that each change one row, and returns how many pages they wrote.
func pagesWritten(t *testing.T, s *Store, n int) int64 {
	before := s.db.Stats()
	for range n {
		must(t, storagetest.PutRow(t.Context(), s, "token", "1"))
	}
	after := s.db.Stats()
	return (after.TxStats.GetPageAlloc() - before.TxStats.GetPageAlloc()) / int64(s.db.Info().PageSize)
}

// inflatedFile returns a directory with a store that has 8,500 free pages. The file includes the full freelist, like the files
// that earlier releases wrote.
func inflatedFile(t *testing.T) string {
	dir := t.TempDir()
	must(t, open(t, dir).Close())

	db, err := bolt.Open(filepath.Join(dir, "gate.db"), 0o600, nil)
	must(t, err)
	for _, size := range []int{8500 * db.Info().PageSize, 0} {
		must(t, db.Update(func(tx *bolt.Tx) error { return tx.Bucket(rowsBucket).Put([]byte("large"), make([]byte, size)) }))
	}
	must(t, db.Close())
	return dir
}

func TestCommitsStayCheapDuringAndAfterSnapshot(t *testing.T) {
	s := open(t, t.TempDir())
	const commits = 100
	before := pagesWritten(t, s, commits)

	var during int64
	must(t, s.Snapshot(t.Context(), func(storage.Reader) error {
		pagesWritten(t, s, 1000)
		during = pagesWritten(t, s, commits)
		return nil
	}))

	if after := pagesWritten(t, s, commits); during > before || after > 4*before {
		t.Errorf("%d commits wrote %d pages before a Snapshot, %d during it, and %d after it: "+
			"want no more during it, and at most four times as many after it",
			commits, before, during, after)
	}
}

func TestManyFreePagesDoNotIncreaseCommitSize(t *testing.T) {
	fresh := pagesWritten(t, open(t, t.TempDir()), 10)
	if got := pagesWritten(t, open(t, inflatedFile(t)), 10); got > fresh {
		t.Errorf("10 commits wrote %d pages, want at most the %d of a new file", got, fresh)
	}
}

// A crash may leave the file without its freelist, but Close must write it. Open must not commit anything in either case.
func TestLongFreelistSurvivesCrashAndClose(t *testing.T) {
	dir := inflatedFile(t)
	s := open(t, dir)
	must(t, storagetest.PutRow(t.Context(), s, "kept", "1"))
	lastCommit := s.committing.Load().id
	must(t, s.db.Close()) // simulates a crash

	s = open(t, dir)
	must(t, storagetest.PutRow(t.Context(), s, "next", "2"))
	if got := s.committing.Load().id; got != lastCommit+1 {
		t.Errorf("Open has made %d commits, want none", got-lastCommit-1)
	}
	if free := s.db.Stats().FreePageN; free < 8400 {
		t.Errorf("after a crash, %d pages are free, want about 8,500", free)
	}
	lastCommit = s.committing.Load().id
	must(t, s.Close())

	// Reopen with bbolt's default options, as earlier releases do. With those options, bbolt makes an extra commit if the
	// freelist is missing.
	closed := s.committing.Load().id
	db, err := bolt.Open(filepath.Join(dir, "gate.db"), 0o600, nil)
	must(t, err)
	defer db.Close()
	must(t, db.View(func(tx *bolt.Tx) error {
		if tx.ID() != closed || closed != lastCommit+1 {
			t.Error("Close has left the file without its freelist")
		}
		if got := tx.Bucket(rowsBucket).Get([]byte("kept")); string(got) != "1" {
			t.Errorf("the row from before the crash is %q, want 1", got)
		}
		return <-tx.Check()
	}))
}

// BenchmarkRows compares a million rows with a thousand, and 64 writers with one.
func BenchmarkRows(b *testing.B) {
	key := func(i int) string { return fmt.Sprintf("grant/%050d", i) }
	sizes := []int{1000, 1_000_000}
	if testing.Short() {
		sizes = sizes[:1]
	}

	for _, n := range sizes {
		dir := b.TempDir()
		s := open(b, dir)
		for from := 0; from < n; from += 20_000 {
			must(b, s.Update(b.Context(), func(tx storage.Tx) (err error) {
				for i := from; i < min(n, from+20_000) && err == nil; i++ {
					err = tx.Put(key(i), make([]byte, 100))
				}
				return err
			}))
		}

		must(b, s.Close())
		b.Run(fmt.Sprint(n, "/Open"), func(b *testing.B) {
			for b.Loop() {
				must(b, open(b, dir).Close())
			}
		})

		s = open(b, dir)
		b.Run(fmt.Sprint(n, "/View"), func(b *testing.B) {
			for b.Loop() {
				if _, err := storagetest.GetRow(b.Context(), s, key(rand.IntN(n))); err != nil {
					b.Fatal(err)
				}
			}
		})

		for _, writers := range []int{1, 64} {
			b.Run(fmt.Sprint(n, "/Update/", writers), func(b *testing.B) {
				var wg sync.WaitGroup
				var begun atomic.Int64
				for range writers {
					wg.Go(func() {
						for begun.Add(1) <= int64(b.N) {
							if err := storagetest.PutRow(b.Context(), s, key(rand.IntN(n)), "receipt"); err != nil {
								b.Error(err)
							}
						}
					})
				}
				wg.Wait()
			})
		}
	}
}
