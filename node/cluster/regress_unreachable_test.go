package cluster

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
)

// startUnreachableLeader starts three nodes, and makes n1 the leader while the other two cannot call it. n1's own calls and Raft
// messages get through, but n1 receives no reports of its followers' progress or clocks. Unless canTransfer is set, n1's
// leadership transfers fail too.
func startUnreachableLeader(t *testing.T, canTransfer bool, change func(name string, c *Config)) (*fleet, *node) {
	t.Helper()
	network := newNet()
	var cutOff atomic.Bool
	network.onRPC = func(from, to, rpc string) error {
		if cutOff.Load() && !canTransfer && rpc == "TimeoutNow" && from == "n1" && to != "n1" {
			return errors.New("connection refused")
		}
		return nil
	}

	network.onCall = func(_, to, _ string, _ []byte) error {
		if cutOff.Load() && to == "n1" {
			return errors.New("connection refused")
		}
		return nil
	}

	f := startClusterOn(t, 3, network, inMemory, change)
	f.makeLeader("n2")
	n1 := f.server("n1").node()
	cutOff.Store(true)
	testkit.Eventually(t, "n1 knows nothing of the others", func() bool {
		_, known := n1.clocks.OffsetFromMajority(n1.clocks.ReadBothClocks())
		return !known
	})
	testkit.Eventually(t, "n1 leads", func() bool {
		f.offerLeadership(n1)
		return n1.raft.State() == raft.Leader
	})
	return f, n1
}

// offerLeadership makes one attempt to transfer leadership from the current leader to the given node.
func (f *fleet) offerLeadership(to *node) {
	for _, name := range f.followers(to) {
		if n := f.server(name).node(); n != nil && n.leadership.Leading() != nil {
			_ = n.handover.TransferTo(to.cfg.Name)
		}
	}
}

// A leader that the others cannot call hands over its leadership. Such a leader can accept no write, and its heartbeats would
// prevent an election.
func TestUnreachableLeaderTransfersLeadership(t *testing.T) {
	// With guardOff, the leader waits an hour for its followers' reports, and the test expects the cluster to be stuck.
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		var messages operatorMessages
		f, _ := startUnreachableLeader(t, true, func(name string, c *Config) {
			if guardOff {
				c.ReportWait = time.Hour
			}
			if name == "n1" {
				c.onEvent = messages.add
			}
		})
		if guardOff {
			f.mustMakeNoProgress("n1")
			return
		}

		// A write succeeds through a leader other than n1.
		_, op := newPassport()
		f.write(f.leader("n1").cfg.Name, op)
		if messages.count("reach it at n1:7500") == 0 {
			t.Error("n1 did not say why it does not lead")
		}
	})
}

func TestUnreachableLeaderStopsHeartbeatsIfTransferFails(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var messages operatorMessages
		f, n1 := startUnreachableLeader(t, false, func(_ string, c *Config) { c.onEvent = messages.add })
		_, op := newPassport()
		f.write(f.leader("n1").cfg.Name, op)
		if err := n1.Err(); err != nil {
			t.Errorf("n1 exited with %v, want it to keep running", err)
		}
		if got := messages.count("n1 stops sending Raft messages", "n1:7500"); got != 1 {
			t.Errorf("n1 reported %d times that it falls silent, want 1", got)
		}
		if got := n1.Status().UnhealthyStepDowns; got != 1 {
			t.Errorf("UnhealthyStepDowns = %d, want 1", got)
		}
	})
}
