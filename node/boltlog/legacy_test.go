package boltlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

// releasedLog copies a log file that release 2f6334b wrote, and returns the path of the copy. The log holds the entries 3 to 6,
// and a vote for n2 in term 4.
func releasedLog(t *testing.T) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "raft.db")
	must(t, os.WriteFile(path, contentOf(t, "testdata/2f6334b.db"), 0o600))
	return path
}

// withOldRelease opens a file as release 2bd6f12 does, and passes it to the callback.
func withOldRelease(t *testing.T, path string, do func(*raftboltdb.BoltStore) error) {
	t.Helper()
	db, err := raftboltdb.New(raftboltdb.Options{Path: path, NoSync: true, BoltOptions: &bbolt.Options{NoFreelistSync: true}})
	must(t, err)
	must(t, errors.Join(do(db), db.Close()))
}

// withCurrentRelease opens a file with Open, and passes it to the callback.
func withCurrentRelease(t *testing.T, path string, do func(*File) error) {
	t.Helper()
	db, err := Open(path, unsynced(0))
	must(t, err)
	must(t, errors.Join(do(db), db.Close()))
}

// A log written by release 2f6334b opens with all its contents, and its checksums still detect damage.
func TestLogWithLegacyChecksumsIsReadable(t *testing.T) {
	t.Parallel()
	path := releasedLog(t)

	// The values are in hex: 6e32 is "n2".
	want := []string{"CurrentTerm 0000000000000004 <nil>", "LastVoteTerm 0000000000000004 <nil>", "LastVoteCand 6e32 <nil>"}
	for range 2 { // read the log before and after its migration
		var h logContents
		must(t, h.read(path))
		if h.First != 3 || h.Last != 6 || string(h.Entries[3].Data) != "of an earlier release" || !slices.Equal(h.Values[:3], want) {
			t.Errorf("got %+v, want the entries 3 to 6 and the values %q", h, want)
		}
	}

	// An entry's checksum is in its Extensions field, so corrupting the field's name removes the checksum.
	replaceIn(t, path, "Extensions", "Extensionr")
	if err := new(logContents).read(path); !IsDamageError(err) {
		t.Errorf("entries that have lost their checksums: got %v, want damage", err)
	}

	path = releasedLog(t)
	replaceIn(t, path, "LastVoteCandn2", "LastVoteCandn3")
	if err := new(logContents).read(path); !IsDamageError(err) {
		t.Errorf("a vote that the legacy checksums contradict: got %v, want damage", err)
	}
}

// A log written by release 2bd6f12 has no checksums. Migration accepts its existing entries, and later entries must have
// checksums. The test also downgrades and upgrades again, which leaves a stale metadata record.
func TestLogWithoutChecksumsIsMigrated(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "raft.db")
	type store interface {
		raft.LogStore
		raft.StableStore
	}

	// The function "add" appends entries. It also sets the stored term to the last entry's index, so that the next call can
	// detect a stale term.
	add := func(db store, from, to uint64) error {
		if term, _ := db.GetUint64([]byte("CurrentTerm")); term != from-1 {
			return fmt.Errorf("the term is %d: expected %d", term, from-1)
		}
		for i := from; i <= to; i++ {
			must(t, db.StoreLog(&raft.Log{Index: i, Term: 3, Data: []byte("entry")}))
		}
		return db.SetUint64([]byte("CurrentTerm"), to)
	}

	appendAsOld := func(from, to uint64) {
		withOldRelease(t, path, func(db *raftboltdb.BoltStore) error { return add(db, from, to) })
	}
	appendAsCurrent := func(from, to uint64) { withCurrentRelease(t, path, func(db *File) error { return add(db, from, to) }) }
	expectEntries := func(last, wantChecksums int) {
		t.Helper()
		var h logContents
		if err := h.read(path); err != nil || len(h.Entries) != last {
			t.Fatalf("%d entries, %v, want %d", len(h.Entries), err, last)
		}

		checksums := 0
		for _, l := range h.Entries {
			if len(l.Extensions) > 0 {
				checksums++
			}
		}

		if checksums != wantChecksums {
			t.Errorf("%d entries have a checksum, want %d", checksums, wantChecksums)
		}
	}

	// Only the entries that the current release appends have checksums.
	appendAsOld(1, 4)
	expectEntries(4, 0)
	appendAsCurrent(5, 7)
	expectEntries(7, 3)

	withOldRelease(t, path, func(db *raftboltdb.BoltStore) error { return db.SetUint64([]byte("CurrentTerm"), 7) })
	appendAsOld(8, 9)
	expectEntries(9, 3)
	appendAsCurrent(10, 10)
	expectEntries(10, 4)

	// After the migration, a new entry that lacks a checksum counts as damaged.
	replaceIn(t, path, "Extensions", "Extensionr")
	withCurrentRelease(t, path, func(db *File) error {
		if err := db.GetLog(10, new(raft.Log)); !IsDamageError(err) {
			t.Errorf("an entry that has lost its checksum: got %v, want damage", err)
		}
		return nil
	})
}

// A tool that opens the file with Bolt can drop the freelist. The file then looks like a legacy file, but its legacy keys for the
// term and the vote are outdated.
func TestRaftTermIsPreservedAfterFreelistLoss(t *testing.T) {
	t.Parallel()
	path := releasedLog(t)
	withCurrentRelease(t, path, func(db *File) error { return db.SetUint64([]byte("CurrentTerm"), 9) })
	withOldRelease(t, path, func(*raftboltdb.BoltStore) error { return nil })

	withCurrentRelease(t, path, func(db *File) error {
		term, err := db.GetUint64([]byte("CurrentTerm"))
		if term != 9 {
			t.Errorf("the term is %d, want 9", term)
		}
		return err
	})
}

// A log in a newer format is rejected with an error that says so. It is not reported as damaged, and the file is left unchanged.
func TestLogOfNewerReleaseIsRefused(t *testing.T) {
	t.Parallel()
	path := sampleLog(t, 4)
	withCurrentRelease(t, path, func(db *File) error {
		// The record begins with its format version, and ends with a valid checksum.
		b := append([]byte{version + 1}, "anything"...)
		return db.store.Set([]byte(keyRecord), binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli)))
	})

	before := contentOf(t, path)
	_, err := Open(path, NewBoltOptions(0))
	if err == nil || IsDamageError(err) || !strings.Contains(err.Error(), path+": a newer release of dcann wrote the Raft log, in format 2") {
		t.Errorf("got %v, want the file, its format and the newer release, and no damage", err)
	}
	if !slices.Equal(contentOf(t, path), before) {
		t.Error("the file was changed")
	}
}

// The legacy log is opened read-only twice: before and after a writable Open has migrated it.
func TestOpenAcceptsNilOrReadOnlyOptions(t *testing.T) {
	t.Parallel()
	path := releasedLog(t)
	for _, o := range []*bbolt.Options{{ReadOnly: true}, nil, {ReadOnly: true}} {
		db, err := Open(path, o)
		must(t, err)
		if term, err := db.GetUint64([]byte("CurrentTerm")); term != 4 {
			t.Errorf("options %v: the term is %d, %v, want 4", o, term, err)
		}
		must(t, db.Close())
	}
}
