package membership

import (
	"io"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// If a node is removed after the autopilot has read the member list, the autopilot does not promote it. The promotion would make
// the node a member again.
func TestRemovedNodeIsNotPromoted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		// Panic after a timeout. synctest cannot detect a hang by itself, because Raft's timers keep the fake clock advancing.
		hangs := time.AfterFunc(2*time.Minute, func() {
			debug.SetTraceback("all")
			panic(t.Name() + " hangs")
		})
		t.Cleanup(func() { hangs.Stop() })

		// Start a real Raft in memory, with n1 as its only voter.
		config := raft.DefaultConfig()
		config.LocalID, config.LogOutput = "n1", io.Discard
		config.HeartbeatTimeout = 50 * time.Millisecond
		config.ElectionTimeout = 50 * time.Millisecond
		config.LeaderLeaseTimeout = 50 * time.Millisecond
		store := raft.NewInmemStore()
		address, transport := raft.NewInmemTransport("n1")
		first := raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: address}}}
		if err := raft.BootstrapCluster(config, store, store, raft.NewInmemSnapshotStore(), transport, first); err != nil {
			t.Fatal(err)
		}

		r, err := raft.NewRaft(config, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transport)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = r.Shutdown().Error() })

		for r.State() != raft.Leader {
			time.Sleep(time.Millisecond)
		}
		promoter := SafePromoter{
			Raft:      r,
			Committed: func() ([]raft.Server, uint64) { return r.GetConfiguration().Configuration().Servers, 0 },
		}

		// A removed node is not promoted.
		if err := r.AddNonvoter("n2", "n2", 0, time.Minute).Error(); err != nil {
			t.Fatal(err)
		}
		if err := r.RemoveServer("n2", 0, time.Minute).Error(); err != nil {
			t.Fatal(err)
		}
		if err := promoter.AddVoter("n2", "n2", 0, time.Minute).Error(); err == nil {
			t.Error("a node that was removed was promoted")
		}

		future := r.GetConfiguration()
		if err := future.Error(); err != nil {
			t.Fatal(err)
		}
		if servers := future.Configuration().Servers; len(servers) != 1 {
			t.Errorf("members %v, want n1 alone", servers)
		}

		// A member is promoted, and keeps its present address. The promotion cannot be committed, because n3 does
		// not answer.
		if err := r.AddNonvoter("n3", "n3", 0, time.Minute).Error(); err != nil {
			t.Fatal(err)
		}
		_ = promoter.AddVoter("n3", "where n3 was before", 0, time.Minute)
		for {
			future := r.GetConfiguration()
			if err := future.Error(); err != nil {
				t.Fatal(err)
			}
			servers := future.Configuration().Servers
			if len(servers) == 2 && servers[1].Suffrage == raft.Voter {
				if servers[1].Address != "n3" {
					t.Errorf("n3 has the address %q, want n3", servers[1].Address)
				}
				break
			}
			time.Sleep(time.Millisecond)
		}

		// Promoting n3 again must succeed without a call to Raft. Raft could not commit a change now, so such a call would fail.
		if err := promoter.AddVoter("n3", "where n3 was before", 0, time.Minute).Error(); err != nil {
			t.Errorf("second promotion of n3: %v", err)
		}
	})
}
