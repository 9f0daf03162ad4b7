package cluster

import (
	"context"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/transport"
	"github.com/dcann/dcann/node/peerrpc"
)

// pausedTransfer is a cluster whose leader n1 has sent a part of a snapshot to the replica r1.
type pausedTransfer struct {
	*fleet
	copies atomic.Int32
	resume func()
}

// startPausedTransfer returns once the snapshot transfer has paused. The returned value has a function that resumes the transfer,
// and a count of the snapshots sent.
func startPausedTransfer(t *testing.T, change func(string, *Config)) *pausedTransfer {
	p := new(pausedTransfer)
	var link gate // link.pass blocks while the gate is shut

	network := newNet()
	network.timeout = peerrpc.SnapshotStallTimeout
	network.onInstall = func(_, _ string, data io.Reader) io.Reader {
		p.copies.Add(1)
		return &triggerReader{Reader: data, at: partialSnapshotBytes, do: func() error {
			link.pass()
			return nil
		}}
	}

	p.fleet = startClusterOn(t, 3, network, inMemory, change)
	p.resume = link.shut(t)

	leader := p.makeLeader("n1")
	ops := largeCreates()
	inParallel(8, len(ops), func(i int) { p.write("n1", ops[i]) })
	p.waitSettled()
	p.cutLogs()

	replica := p.add("r1", true)
	replica.start()
	leader.mustAddReplica(t, "r1")
	testkit.Eventually(t, "r1 waits for the rest of a snapshot", func() bool {
		return replica.node() != nil && replica.node().machine.IsWaitingForSnapshotData()
	})
	return p
}

// Erasure scrubs truncate the Raft log. While a node is receiving a snapshot, they must keep the entries that follow the
// snapshot, even after a leader change. Otherwise the node would need a second snapshot.
func TestJoiningNodeNeedsOnlyOneSnapshot(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startPausedTransfer(t, withScrubbing)
		f.keepErasing(3 * scrubPeriod)

		// Restart the future leader while it is disconnected, so that it runs an erasure scrub before it learns of the snapshot
		// transfer.
		f.server("n2").halt()
		f.net.refuse("n2")
		f.server("n2").start()
		time.Sleep(scrubPeriod / 4) // virtual time
		f.net.setAdmits(nil)        // all nodes can connect again
		testkit.Eventually(t, "n2 leads", func() bool { return f.leader().TransferLeadership(timeoutContext(t), "n2") == nil })

		f.keepErasing(4 * scrubPeriod)

		// During the pause, the receiver must pass its liveness check, so that a watchdog does not restart it.
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := f.server("r1").node().watchdog.CheckAlive(ctx); err != nil {
			t.Errorf("the waiting receiver fails its liveness check: %v", err)
		}

		f.resume()
		f.waitSettled()
		if copies := f.copies.Load(); copies != 1 {
			t.Errorf("the join took %d copies, want 1", copies)
		}

		// The snapshot transfer has delayed some erasures. They complete after the transfer ends.
		time.Sleep(2 * scrubPeriod) // virtual time
		for _, s := range f.servers {
			if pending := s.node().Status().ErasurePending; pending != 0 {
				t.Errorf("two periods after the join, an erasure on %s has waited for %v, want none pending", s.name, pending)
			}
		}
	})
}

// A snapshot transfer that never ends may delay an erasure scrub only until the EraseWithin deadline.
func TestErasureMeetsDeadlineDespiteStalledSnapshot(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const deadline = 3 * scrubPeriod
		f := startPausedTransfer(t, func(_ string, c *Config) {
			c.ScrubEvery = scrubPeriod
			c.EraseWithin = deadline
		})

		f.erase(f.closedPassport())

		time.Sleep(deadline) // virtual time
		for _, voter := range f.founders {
			if pending := f.server(voter.Name).node().Status().ErasurePending; pending != 0 {
				t.Errorf("at the deadline, the erasure on %s has waited for %v, want none pending", voter.Name, pending)
			}
		}
	})
}

// A joining node with only 10 MiB free is sent no snapshot. It catches up by itself once it has space.
func TestSnapshotIsNotSentToNodeWithoutDiskSpace(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var copies atomic.Int32
		network := newNet()
		network.onInstall = func(_, _ string, data io.Reader) io.Reader {
			copies.Add(1)
			return data
		}

		disk := newSizedDisk(10 << 20)
		f := startClusterOn(t, 1, network, inMemory, func(name string, c *Config) {
			if name == "n2" {
				c.Disk = disk
			}
		})

		written := f.createPassports("n1", 3)
		f.cutLogs()

		f.add("n2", false).start()
		leader := f.leader()
		testkit.Eventually(t, "the join names the lack of space", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			err := leader.AddMember(ctx, peerrpc.Peer{Name: "n2", Address: addressOf("n2")}, false)
			return err != nil && strings.Contains(err.Error(), "no room for a copy")
		})
		if open := leader.data.StateDir.Snapshots(); copies.Load() != 0 || len(open) != 0 {
			t.Errorf("%d copies were begun, and the leader keeps %v: want neither", copies.Load(), open)
		}

		disk.free.Store(1 << 30)
		f.mustHavePassports("n2", written...)
	})
}

// A large batch is split into several Raft entries. MaxAppendEntries must be high enough for one request to carry 64 such
// batches.
func TestOneAppendEntriesRequestCanCarry64Batches(t *testing.T) {
	entriesPerBatch := len(splitBatch(make([]proposal, largeBatch)))
	if got := raftConfig(Config{}, nil).MaxAppendEntries / entriesPerBatch; got < 64 {
		t.Errorf("a follower gets %d batches in a round trip, want at least 64", got)
	}
}

// If a reply is lost, the leader resends the entries that directly follow a snapshot. Raft would check the entry that precedes
// the resent ones, but that entry is in the snapshot and not in the Raft log. The receiver must therefore compare the request's
// first entry with the receiver's own log.
func TestFollowerAcceptsResentEntriesAfterSnapshot(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var filter *transport.FilteringTransport
		n := start(t, t.TempDir(), func(c *Config) { rewire(c, func(w *wiring) { filter = w.trans.(*transport.FilteringTransport) }) })
		index, term := n.st.AppliedIndexAndTerm()

		// If the request's first entry has the same term as the stored entry, the filter sets PrevLogEntry to 0, so that Raft
		// skips its check of the preceding entry. Otherwise the request stays as it is.
		for sentTerm, wantPrevious := range map[uint64]uint64{term: 0, term + 1: index - 1} {
			request := &raft.AppendEntriesRequest{
				PrevLogEntry: index - 1, PrevLogTerm: term, Entries: []*raft.Log{{Index: index, Term: sentTerm}},
			}
			filter.Accept(raft.RPC{Command: request})
			if request.PrevLogEntry != wantPrevious {
				t.Errorf("an entry of term %d, stored with %d: Raft compares entry %d, want %d", sentTerm, term, request.PrevLogEntry, wantPrevious)
			}
		}
	})
}
