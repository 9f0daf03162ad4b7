package cluster

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// restoredState makes a backup of n, and opens the state that it contains.
func restoredState(t *testing.T, n *node) *state.Store {
	t.Helper()
	backup, err := n.Backup(timeoutContext(t), false)
	if err != nil {
		t.Fatal(err)
	}
	defer backup.Close()

	fs := vfs.NewMem()
	if _, err := archive.Receive(fs, backup.Reader, "copy", archive.ReceiveLimits{}, nil); err != nil {
		t.Fatal(err)
	}

	st, err := state.Open("copy", state.Options{FS: fs})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })
	return st
}

// replayFrom fetches a change file from n, applies it to st, and checks the resulting state hash against the file's header.
func replayFrom(t *testing.T, n *node, st *state.Store) archive.ChangeFileHeader {
	t.Helper()
	var file bytes.Buffer
	after, term := st.AppliedIndexAndTerm()
	if err := n.WriteChangeFile(timeoutContext(t), &file, after, term); err != nil {
		t.Fatal(err)
	}

	h, err := archive.ReadChangeFile(&file, func(e state.Entry) error {
		_, err := st.ApplyBatch([]state.Entry{e})
		return err
	})

	index, hash := st.StateHash()
	if err != nil || index != h.Index || hex.EncodeToString(hash[:]) != h.StateHash {
		t.Fatalf("the replay ends at %d with the hash %x, %v, want %+v", index, hash, err, h)
	}
	return h
}

// A backup plus successive change files reproduces the registry's state, even if the files come from different
// nodes, and the leader and the members change in between.
func TestRestoreCanUseChangeFilesFromDifferentNodes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.waitSettled()
		n1 := f.makeLeader("n1")
		st := restoredState(t, n1)

		f.createPassports("n1", 3)
		if h := replayFrom(t, n1, st); h.Stale {
			t.Error("the leader's changes are marked as stale")
		}

		// n1 appends an entry that is never committed. If n1's change file included that entry, the next change file could not be
		// applied after it.
		f.net.isolate("n1")
		_, overruled := newPassport()
		if err := f.tryWrite("n1", overruled, time.Second); err == nil {
			t.Fatal("a leader that is cut off has acknowledged a write")
		}
		if h := replayFrom(t, n1, st); !h.Stale {
			t.Error("the changes of a node that is cut off are not marked as stale")
		}

		// The other two elect a leader and remove n1. The next file comes from n3.
		leader := f.leader("n1")
		leader.mustRemove(t, "n1")
		f.createPassports("n2", 3)
		acknowledged := leader.AppliedIndex()
		if h := replayFrom(t, f.server("n3").node(), st); h.Index < acknowledged {
			t.Errorf("the changes end at %d, want all acknowledged ones, up to %d", h.Index, acknowledged)
		}
	})
}

// WriteChangeFile writes nothing unless the Raft log continues from the given index and term. Term 0 means unknown.
func TestChangeFileMustStartAtEntryInRaftLog(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		n := f.leader()
		early := n.AppliedIndex()

		// Write sequentially to get two entries: concurrent writes may share an entry, and compaction keeps the last entry.
		f.createPassports("n1", 1)
		f.createPassports("n1", 1)
		f.cutLogs()
		index, term := n.data.State.AppliedIndexAndTerm()

		for _, c := range []struct {
			name        string
			after, term uint64
			want        registry.Kind
		}{
			{"the log is cut", early, 0, registry.NotFound},
			{"another term", index, term + 1, registry.NotFound},
			{"beyond the end", index + 1000, term, registry.Conflict},
		} {
			var file bytes.Buffer
			err := n.WriteChangeFile(timeoutContext(t), &file, c.after, c.term)
			if !errors.Is(err, c.want) || file.Len() > 0 {
				t.Errorf("%s: got %v after %d bytes, want %v before the first", c.name, err, file.Len(), c.want)
			}
		}
	})
}

// Writes and Raft log compaction continue while the consumer of WriteChangeFile stalls after one byte.
func TestWritesContinueWhileIncrementalBackupStalls(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		n := f.leader()
		after := n.AppliedIndex()
		f.createPassports("n1", 1)

		r, w := io.Pipe()
		ended := make(chan error, 1)
		go func() { ended <- n.WriteChangeFile(t.Context(), w, after, 0) }()
		if _, err := r.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}

		f.createPassports("n1", 3)
		f.cutLogs()
		r.Close()
		if err := <-ended; !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("got %v, want the reader's error", err)
		}
	})
}
