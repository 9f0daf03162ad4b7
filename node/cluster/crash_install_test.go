package cluster

import (
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/fsm"
)

// A deposed leader may apply entries of a newer term, and then still send a snapshot under its old term. If a node installed this
// snapshot, its state would have a newer term than its stored Raft term, and the node would refuse to restart.
func TestSnapshotFromFutureTermIsRejected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		stateDir, err := fsm.OpenDir(vfs.NewCrashableMem(), "data")
		if err != nil {
			t.Fatal(err)
		}

		term := n.raft.CurrentTerm()
		snaps := fsm.New(n.st, stateDir, storageHooks{n.Cluster}).SnapshotStore()
		for _, tt := range []struct {
			term    uint64
			refused bool
		}{{term, false}, {term + 1, true}} {
			s, err := snaps.Create(1, n.AppliedIndex()+1, tt.term, raft.Configuration{}, 1, nil)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := s.Write([]byte("some of it")); (err != nil) != tt.refused {
				t.Errorf("snapshot of term %d, received in term %d: got %v, want refused = %t", tt.term, term, err, tt.refused)
			}
			if err := s.Cancel(); err != nil {
				t.Error(err)
			}
		}
	})
}

// A node that receives a snapshot replies to the sender first, and then reopens with the new state. Without that reply, the
// sender would send the snapshot again and again.
func TestSnapshotIsInstalledOnlyOnce(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var mu sync.Mutex

		// This callback runs each time a node is opened. Installing a snapshot reopens the node, so the count reveals the
		// installs.
		opened := map[string]int{}
		f := startCluster(t, 3, func(name string, _ *Config) {
			mu.Lock()
			defer mu.Unlock()
			opened[name]++
		})

		for range 3 {
			// A follower misses entries that the others then delete from their logs, so it needs a snapshot.
			leader := f.waitSettled()
			behind := f.server(f.followers(leader)[0])
			behind.halt()
			all := f.createPassports(leader.cfg.Name, 20)
			for _, s := range f.servers {
				if n := s.node(); n != nil {
					_ = n.cutLog(1) // fails if a follower has nothing new yet
				}
			}

			mu.Lock()
			before := opened[behind.name]
			mu.Unlock()
			behind.start()
			f.mustHavePassports(behind.name, all...)

			mu.Lock()
			// Subtract the one time that the node opens its state at startup.
			installed := opened[behind.name] - before - 1
			mu.Unlock()
			if installed != 1 {
				t.Errorf("the snapshot was installed %d times, want 1", installed)
			}
		}
	})
}
