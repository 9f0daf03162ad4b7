package boltlog

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// unsynced returns options for a log that is never synced, and so need not survive a crash.
func unsynced(mapped int64) *bbolt.Options {
	o := NewBoltOptions(mapped)
	o.NoSync = true
	return o
}

// sectorSize is the number of bytes that a disk writes atomically.
const sectorSize = 512

// A power failure in the middle of a transaction leaves some of its sectors written, but not the meta page that refers to them.
// Open must not report such a file as damaged, because the log is as it was before the transaction.
func TestTornTransactionLeavesLogReadable(t *testing.T) {
	t.Parallel()
	failPower(t, 40)
}

// failPower runs random transactions. For every second transaction, it simulates a power failure in the middle and checks that
// the file is still readable.
func failPower(t *testing.T, steps int) {
	path := filepath.Join(t.TempDir(), "raft.db")
	tornPath := filepath.Join(t.TempDir(), "cut.db")
	db, err := Open(path, unsynced(0))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()

	rng := rand.New(rand.NewPCG(1, 2))
	before := contentOf(t, path)
	first, next := uint64(1), uint64(1)
	for step := range steps {
		if first, next, err = randomTransaction(db, rng, first, next); err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
		after := contentOf(t, path)
		if step%2 == 0 {
			if err := os.WriteFile(tornPath, torn(rng, before, after), 0o600); err != nil {
				t.Fatal(err)
			}
			if err := readAll(tornPath); err != nil {
				t.Fatalf("step %d: reading the torn file: got %v, want nil", step, err)
			}
		}
		before = after
	}
}

func contentOf(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// randomTransaction makes a random change that Raft could make. The log holds the indexes [first, next). randomTransaction
// returns the new bounds of that range.
func randomTransaction(db *File, rng *rand.Rand, first, next uint64) (uint64, uint64, error) {
	switch what := rng.IntN(10); {
	case what < 6: // append entries
		var logs []*raft.Log
		for range 1 + rng.IntN(20) {
			size := rng.IntN(300)
			if rng.IntN(10) == 0 {
				size = rng.IntN(60_000)
			}
			logs = append(logs, &raft.Log{Index: next, Term: 1, Data: bytes.Repeat([]byte{byte(next)}, size)})
			next++
		}
		return first, next, db.StoreLogs(logs)
	case what < 8 && next-first > 10: // delete the oldest entries
		upTo := first + uint64(rng.IntN(int(next-first-1)))
		return upTo + 1, next, db.DeleteRange(first, upTo)
	case what == 8 && next-first > 5: // delete the newest entries
		from := next - 1 - uint64(rng.IntN(4))
		return first, from, db.DeleteRange(from, next-1)
	}

	// Write a stable-store value, under its own key or in the metadata record.
	key := []byte{byte('a' + rng.IntN(5))}
	value := bytes.Repeat([]byte("v"), 1+rng.IntN(50))
	if rng.IntN(2) == 0 {
		return first, next, db.store.Set(key, value)
	}
	return first, next, db.setInRecord(key, value)
}

// torn returns a file image that a power failure may leave during a transaction. "before" and "after" are the file's images on
// either side of that transaction. Bolt writes its two meta pages last, so they keep their old content.
func torn(rng *rand.Rand, before, after []byte) []byte {
	image := make([]byte, len(after))
	copy(image, before)
	for at := 2 * os.Getpagesize(); at < len(after); at += sectorSize {
		if rng.IntN(2) == 0 {
			copy(image[at:at+sectorSize], after[at:])
		}
	}

	// The growth of the file may be lost too.
	if len(after) > len(before) && rng.IntN(2) == 0 {
		return image[:len(before)]
	}
	return image
}

// readAll opens a log and reads every entry.
func readAll(path string) error {
	db, err := Open(path, unsynced(0))
	if err != nil {
		return err
	}
	defer db.Close()
	first, last, err := db.IndexRange()
	for i := first; err == nil && first > 0 && i <= last; i++ {
		err = db.GetLog(i, new(raft.Log))
	}
	return err
}
