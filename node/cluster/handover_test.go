package cluster

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
)

// A series of failed transfers must not be mistaken for a single hung transfer, which would make the leader exit.
func TestLeaderSurvivesFailedLeadershipTransfers(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		var lost atomic.Bool

		// TimeoutNow is Raft's message that tells the successor to take over.
		network.onRPC = func(from, to, rpc string) error {
			if rpc == "TimeoutNow" && from != to && lost.Load() {
				return errors.New("connection refused")
			}
			return nil
		}

		f := startClusterOn(t, 3, network, inMemory, nil)
		leader := f.waitSettled()
		lost.Store(true)
		began := time.Now()
		testkit.Eventually(t, "transfers have failed for longer than one may hang", func() bool {
			_ = leader.handover.TransferToHealthiest(t.Context())
			return time.Since(began) > 2*leader.cfg.TransferStall
		})
		if err := leader.Err(); err != nil {
			t.Errorf("the leader exited: %v", err)
		}
	})
}

// A transfer to a stopped node is rejected up front. Raft blocks writes while it waits for the successor to catch up, and a
// stopped node would never catch up.
func TestLeadershipTransferToStoppedNodeIsRejected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, _, s := startWithStoppedFollower(t, nil)
		testkit.Eventually(t, "the leader refuses", func() bool {
			err := f.leader().TransferLeadership(timeoutContext(t), s.name)
			return err != nil && strings.Contains(err.Error(), s.name+" does not answer")
		})
	})
}

// A transfer to a node that cannot store entries is refused, even when it is repeated, and the leader keeps accepting writes. If
// the second transfer reached Raft, that transfer would hang and make the leader exit.
func TestLeadershipTransferToLaggingNodeIsRejected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		n1 := f.makeLeader("n1")
		f.server("n3").node().disk.full.Store(true) // with a full disk, n3 cannot store the next entry
		f.createPassports("n1", 1)
		time.Sleep(13 * time.Second) // let Raft's retry delay reach its maximum (the time is virtual)
		for range 3 {
			if err := n1.TransferLeadership(timeoutContext(t), "n3"); err == nil || !strings.Contains(err.Error(), "so n1 remains the leader") {
				t.Errorf("transfer to the lagging n3: got %v, want a refusal that says n1 leads on", err)
			}
			_, op := newPassport()
			n1.mustSubmit(t, op)
		}
	})
}

// A transfer to a node that has just restarted succeeds, although Raft's backoff can delay replication to that node by up to ten
// seconds.
func TestLeadershipTransferToRestartedNodeSucceeds(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		n1 := f.makeLeader("n1")
		f.server("n3").halt()
		f.createPassports("n1", 1)
		time.Sleep(13 * time.Second) // let Raft's retry delay reach its maximum (the time is virtual)
		f.server("n3").start()
		time.Sleep(lifecycle.LeaderPollInterval)
		if err := n1.TransferLeadership(timeoutContext(t), "n3"); err != nil {
			t.Errorf("transfer to the restarted n3: got %v, want nil", err)
		}
	})
}

// A transfer without a target chooses a live node. Raft would choose by the length of the log alone, and so could pick
// a dead one.
func TestLeadershipTransferChoosesLiveSuccessor(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		n3 := f.makeLeader("n3")
		f.net.isolate("n1")

		// The empty name lets the leader choose its successor.
		if err := n3.TransferLeadership(timeoutContext(t), ""); err != nil || f.leader().cfg.Name != "n2" {
			t.Errorf("after the transfer %s leads (error %v), want n2", f.leader().cfg.Name, err)
		}
	})
}

// The successor never responds, and the transport's timeout is longer than TransferStall. The transfer must fail early enough for
// the leader to keep running and accept writes.
func TestLeadershipTransferToUnresponsiveNodeTimesOut(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		network.onRPC = func(_, _, rpc string) error {
			if rpc != "TimeoutNow" {
				return nil
			}
			time.Sleep(5 * time.Second)
			return errors.New("i/o timeout")
		}

		leader := startClusterOn(t, 3, network, inMemory, nil).waitSettled()
		if leader.TransferLeadership(timeoutContext(t), "") == nil {
			t.Fatal("a transfer without an answer has succeeded")
		}
		_, op := newPassport()
		leader.mustSubmit(t, op)
	})
}
