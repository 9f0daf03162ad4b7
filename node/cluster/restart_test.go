package cluster

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/registry"
)

func TestRestartKeepsAllRecords(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		var all []*passport
		for range 5 {
			for range 20 {
				p, op := newPassport()
				n.mustSubmit(t, op)
				all = append(all, p)
			}

			index, term := n.AppliedIndex(), n.Status().Term
			n.restart(t, nil)
			if s := n.Status(); s.Applied <= index || s.Term <= term || s.Role != "leader" {
				t.Errorf("after the restart %+v, want a new term past index %d", s, index)
			}
			n.mustHaveNoLogGap(t)

			for _, p := range all {
				n.mustHavePassports(t, p)
			}
			p := all[len(all)-1]
			op := p.next(registry.Update)
			n.mustSubmit(t, op)
			p.setHead(op)
		}
	})
}

// A node flushes its state when it is closed. After a restart, Raft therefore starts at the state's index and replays nothing.
func TestGracefulRestartReplaysNothing(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		for range 10 {
			_, op := newPassport()
			n.mustSubmit(t, op)
		}

		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
		applied, _ := n.st.AppliedIndexAndTerm()
		if durable, err := n.st.DurableIndex(); err != nil || durable != applied {
			t.Errorf("durable up to %d, %v, want %d", durable, err, applied)
		}

		metas, err := n.machine.SnapshotStore().List()
		if err != nil || len(metas) != 1 || metas[0].Index != applied {
			t.Errorf("List: got %v, %v, want one snapshot at %d", metas, err, applied)
		}
	})
}

// The snapshot that Raft sees has no data of its own. It only describes the live state's index, term and members. The only member
// here is "a".
func TestSnapshotMetadataMatchesAppliedState(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		n.waitIdle(t)
		store := n.machine.SnapshotStore()
		metas, err := store.List()
		if err != nil || len(metas) != 1 {
			t.Fatalf("List: got %v, %v, want one snapshot", metas, err)
		}

		m := metas[0]
		index, term := n.st.AppliedIndexAndTerm()
		if m.Index != index || m.Term != term || m.ConfigurationIndex != 1 || len(m.Configuration.Servers) != 1 ||
			m.Configuration.Servers[0].ID != "a" {
			t.Errorf("got %+v, want index %d, term %d and the configuration of entry 1", m, index, term)
		}
		if _, _, err := store.Open(m.ID); err == nil {
			t.Error("Open returned no error, though there is nothing to send")
		}
		if err := n.cutLog(1); err != nil {
			t.Fatal(err)
		}

		if data, at := n.st.RaftConfiguration(); at != 1 || len(raft.DecodeConfiguration(data).Servers) != 1 {
			t.Error("an ordinary snapshot changed the configuration")
		}
	})
}

// raft.RecoverCluster creates a snapshot with a new configuration, and deletes the log. The snapshot then has the only copy of
// that configuration, so the configuration must be stored when the snapshot is closed.
func TestRecoveredConfigurationIsPersisted(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dir := t.TempDir()
		n := start(t, dir, nil)
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}

		index, term := n.st.AppliedIndexAndTerm()
		forced := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}, {ID: "b", Address: "b", Suffrage: raft.Nonvoter}}}
		s, err := n.machine.SnapshotStore().Create(1, index+1, term, forced, 1, nil)
		if err != nil {
			t.Fatal(err)
		}

		snapshot, err := n.machine.Snapshot()
		if err == nil {
			err = snapshot.Persist(s)
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := n.closeState(); err != nil {
			t.Fatal(err)
		}

		again, err := open(t.Context(), dir, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer again.close()
		if m := again.Status().Members; len(m) != 2 || m[1].Name != "b" || m[1].Voter {
			t.Errorf("members %+v, want those of the recovery", m)
		}
	})
}

// Truncating the Raft log never removes an entry that is not yet durable in the state.
func TestRaftLogTruncationKeepsUnflushedEntries(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		for range 10 {
			var written uint64
			for range 10 {
				_, op := newPassport()
				written = n.mustSubmit(t, op).Index
			}

			// Barrier entries advance Raft's index but never reach the state, so the snapshot's index exceeds the durable index.
			if err := n.raft.Barrier(0).Error(); err != nil {
				t.Fatal(err)
			}
			if err := n.raft.Barrier(0).Error(); err != nil {
				t.Fatal(err)
			}
			if err := n.cutLog(1); err != nil {
				t.Fatal(err)
			}
			n.mustHaveNoLogGap(t)

			// A seal can be appended at any time, so the durable index may be past the last write.
			if s := n.Status(); n.logFirst() <= written || n.logFirst() > s.Durable+1 {
				t.Errorf("the log begins at %d, want it to be cut up to %d, and not past %d", n.logFirst(), written, s.Durable)
			}
		}
		n.restart(t, nil)
	})
}

// When the Raft log exceeds LogBytes, its oldest entries are deleted, but the newest are kept.
func TestRaftLogIsTrimmedAtSizeLimit(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const limit = 1 << 20
		n := start(t, t.TempDir(), func(c *Config) { c.LogBytes = limit })
		for n.data.Log.SizeBytes() <= limit {
			_, op := newPassport()
			n.mustSubmit(t, op)
		}
		testkit.Eventually(t, "the log is short again", func() bool { return n.data.Log.SizeBytes() < limit })
		s := n.Status()
		if n.logFirst() == 1 || s.LastLogIndex-n.logFirst() < 50 {
			t.Errorf("the log is %d..%d, want it cut to three quarters", n.logFirst(), s.LastLogIndex)
		}
		n.mustHaveNoLogGap(t)
	})
}

// If the entries to be trimmed are already durable in the state, trimming does not flush the state again.
func TestTrimmingDoesNotFlushStateUnnecessarily(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const limit = 1 << 20
		n := start(t, t.TempDir(), func(c *Config) {
			c.LogBytes = limit
			c.FlushInterval = time.Hour
		})

		fillTo := func(bytes int64) {
			for n.data.Log.SizeBytes() <= bytes {
				_, op := newPassport()
				n.mustSubmit(t, op)
			}
		}

		fillTo(limit - 16<<10)
		if err := n.st.Flush(); err != nil {
			t.Fatal(err)
		}

		flushes := n.st.Metrics().Flushes

		fillTo(limit)
		testkit.Eventually(t, "the log is short again", func() bool { return n.data.Log.SizeBytes() < limit })
		if more := n.st.Metrics().Flushes - flushes; more != 0 {
			t.Errorf("the state was flushed %d more times, want 0", more)
		}
		n.mustHaveNoLogGap(t)
	})
}

// FlushInterval is measured from the last flush of any kind, including Pebble's own.
func TestFlushIntervalRestartsAfterAnyFlush(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		time.Sleep(defaults.FlushInterval / 2) // virtual time
		if err := n.st.Flush(); err != nil {   // flush early, as Pebble does when a memtable is full
			t.Fatal(err)
		}

		flushedAt := time.Now()

		_, op := newPassport()
		n.mustSubmit(t, op)
		applied, _ := n.st.AppliedIndexAndTerm()
		testkit.Eventually(t, "the write is flushed", func() bool {
			durable, err := n.st.DurableIndex()
			return err == nil && durable >= applied
		})
		if after := time.Since(flushedAt); after < defaults.FlushInterval || after > defaults.FlushInterval+3*time.Second {
			t.Errorf("the next flush came after %v, want %v", after, defaults.FlushInterval)
		}
	})
}

// The Raft log can grow far beyond its size limit while a snapshot is sent. After truncation its file is then mostly free pages,
// and must be rewritten to reclaim the space.
func TestMostlyEmptyRaftLogIsCompacted(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		p, op := newPassport()
		n.mustSubmit(t, op)
		for _, sparse := range []bool{false, true} {
			before, err := os.Stat(n.data.Log.Path())
			if err != nil {
				t.Fatal(err)
			}

			n.disk.sparse.Store(sparse)
			if sparse {
				testkit.Eventually(t, "the node shrinks the file, although no cut is due", func() bool {
					after, err := os.Stat(n.data.Log.Path())
					return err == nil && !os.SameFile(before, after)
				})
			} else if err := n.compactor.ShrinkRaftLogFile(); err != nil {
				t.Fatal(err)
			}
			if after, err := os.Stat(n.data.Log.Path()); err != nil || os.SameFile(before, after) == sparse {
				t.Errorf("mostly free = %v (Stat: %v): want a new file exactly when the old one is mostly free", sparse, err)
			}
		}
		n.restart(t, nil)
		n.mustHavePassports(t, p)
	})
}

// A node refuses to start if its Raft log does not continue where its state ends. In each case, the numbers passed to the helper
// "store" are the first index, the last index and the term.
func TestStartupFailsIfRaftLogAndStateDisagree(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		corrupt func(t *testing.T, index uint64, log *boltlog.File) // index is the state's applied index
		want    string
	}{
		{
			name: "the log begins past the state",
			corrupt: func(t *testing.T, index uint64, log *boltlog.File) {
				store(t, log, index+1, index+5, 9)
				if err := log.DeleteRange(1, index+1); err != nil {
					t.Fatal(err)
				}
			},
			want: "the entries between are lost",
		},
		{
			name: "a log of another history",
			corrupt: func(t *testing.T, index uint64, log *boltlog.File) {
				store(t, log, index, index, 1000)
			},
			want: "different histories",
		},
		{
			name: "a new log beside an old state",
			corrupt: func(t *testing.T, _ uint64, log *boltlog.File) {
				if err := os.Remove(log.Path()); err != nil {
					t.Fatal(err)
				}
				fresh, err := boltlog.Open(log.Path(), boltlog.NewBoltOptions(0))
				if err == nil {
					err = fresh.Close()
				}
				if err != nil {
					t.Fatal(err)
				}
			},
			want: "older copy",
		},
		{
			name: "the first entry needed is missing",
			corrupt: func(t *testing.T, index uint64, log *boltlog.File) {
				store(t, log, index+2, index+3, 9)
			},
			want: "it is missing",
		},
	} {
		runInBubble(t, tt.name, func(t *testing.T) {
			dir := t.TempDir()
			n, err := open(t.Context(), dir, nil)
			if err != nil {
				t.Fatal(err)
			}
			if err := n.prepare(t.Context()); err != nil {
				t.Fatal(err)
			}
			if err := n.Close(); err != nil {
				t.Fatal(err)
			}

			log, err := boltlog.Open(n.data.Log.Path(), boltlog.NewBoltOptions(0))
			if err != nil {
				t.Fatal(err)
			}

			index, _ := n.st.AppliedIndexAndTerm()
			tt.corrupt(t, index, log)
			if err := log.Close(); err != nil {
				t.Fatal(err)
			}
			if err := n.closeState(); err != nil {
				t.Fatal(err)
			}

			again, err := open(t.Context(), dir, nil)
			if err == nil {
				_ = again.close()
				t.Fatalf("the node started, want an error with %q", tt.want)
			}
			if !strings.Contains(err.Error(), tt.want) || !strings.Contains(err.Error(), boltlog.ResetAdvice) {
				t.Errorf("refused with %q, want it to say %q and what to do", err, tt.want)
			}
		})
	}
}

// A data directory can be opened only under the name of the node that created it. The helper "open" uses the name "a" by default.
func TestStartupRejectsChangedNodeName(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dir := t.TempDir()
		n, err := open(t.Context(), dir, nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := n.close(); err != nil {
			t.Fatal(err)
		}
		if _, err := open(t.Context(), dir, func(c *Config) { c.Name = "b" }); err == nil ||
			!strings.Contains(err.Error(), "the data of node a") {
			t.Errorf("open under another name: got %v, want an error that names node a", err)
		}
	})
}

// A node's first start may crash after storing the Raft term, but before storing the first entry. The next start must succeed.
func TestInterruptedBootstrapResumes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dir := t.TempDir()
		if err := os.MkdirAll(filepath.Join(dir, "raft"), 0o700); err != nil {
			t.Fatal(err)
		}

		db, err := boltlog.Open(filepath.Join(dir, "raft", raftlog.FileName), boltlog.NewBoltOptions(0))
		if err != nil {
			t.Fatal(err)
		}
		if err := db.SetUint64(raftlog.CurrentTermStoreKey, 1); err != nil { // simulates a crash right after this write
			t.Fatal(err)
		}
		if err := db.Close(); err != nil {
			t.Fatal(err)
		}
		start(t, dir, nil)
	})
}

func TestSecondNodeOnSameDirectoryIsRefused(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dir := t.TempDir()
		n := start(t, dir, nil)
		_, err := Open(context.Background(), Config{Dir: filepath.Join(dir, "raft"), Name: "a"}, n.st, nil, slog.New(slog.DiscardHandler))
		if err == nil ||
			!strings.Contains(err.Error(), "another node") {
			t.Errorf("second node on the same log: got %v, want an error about another node", err)
		}
	})
}

func TestInvalidConfigIsRejected(t *testing.T) {
	t.Parallel()
	for _, c := range []Config{
		{Name: "a"},             // no directory
		{Dir: "x"},              // no name
		{Dir: "x", Name: "A b"}, // an invalid name
		// LeaseTimeout must not be longer than ElectionTimeout.
		{Dir: "x", Name: "a", ElectionTimeout: 100 * time.Millisecond, LeaseTimeout: 200 * time.Millisecond},
		{Dir: "x", Name: "a", FlushBytes: -1},
	} {
		if err := c.Validate(); err == nil {
			t.Errorf("Validate(%+v) = nil, want an error", c)
		}
	}
}
