package cluster

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
)

// Former bug: transfers that failed one after the other looked like one that hangs, and the leader ended.
func TestFailedTransfersDoNotEndTheLeader(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		var lost atomic.Bool
		network.onRPC = func(from, to, rpc string) error {
			if rpc == "TimeoutNow" && from != to && lost.Load() {
				return errors.New("connection refused")
			}
			return nil
		}
		f := startClusterOn(t, 3, network, inMemory, nil)
		leader := f.settled()
		lost.Store(true)
		began := time.Now()
		testkit.Eventually(t, "transfers have failed for longer than one may hang", func() bool {
			_ = leader.leadership.handOver("")
			return time.Since(began) > 2*leader.cfg.TransferStall
		})
		if err := leader.Err(); err != nil {
			t.Errorf("the leader ended: %v", err)
		}
	})
}

// Raft refuses writes while it waits for the next leader to catch up, and a node that is down never does.
func TestLeadershipIsNotOfferedToANodeThatIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, _, s := oneStopped(t, nil)
		testkit.Eventually(t, "the leader refuses", func() bool {
			err := f.leader().TransferLeadership(inTime(t), s.name)
			return err != nil && strings.Contains(err.Error(), s.name+" does not answer")
		})
	})
}
