package cluster

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
)

// A deposed leader's staleness keeps growing while a write to its Raft log hangs. Raft's main loop is blocked and cannot step
// down, so a node that trusted Raft's role would report old data as fresh.
func TestStalenessGrowsWhileDeposedLeaderHangs(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.waitSettled()
		n1 := f.makeLeader("n1")
		resume := n1.pauseRaft(t)
		report := f.server("n2").node().follower.ownReport()

		// Cut n1 off, and write through the leader that the other two elect.
		f.net.isolate("n1")
		p, op := newPassport()
		f.write(f.leader("n1").cfg.Name, op)
		acknowledged := time.Now()
		testkit.Eventually(t, "n1 says that its state grows old", func() bool {
			past := time.Since(acknowledged)
			age, known := n1.Staleness()
			if known && age < past {
				t.Fatalf("n1 lacks a write from %v ago, but reports a staleness of only %v", past, age)
			}
			return age > 3*n1.follower.maxLeaderStaleness()
		})
		if reply, err := n1.follower.handleReport("n2", report); err == nil {
			t.Errorf("handleReport on the deposed leader: got %+v, want an error", reply)
		}

		if n1.raft.State() != raft.Leader || n1.hasPassport(p) {
			t.Error("precondition not met: n1 knows that it was deposed")
		}
		resume()
	})
}

// After its machine was suspended, a leader adds the suspended time to its staleness, and checks that it still leads. The
// monotonic clock stops during a suspension, so only the wall clock shows how old the data is.
func TestLeaderCountsSuspendedTimeAsStaleness(t *testing.T) {
	// In the run with guardOff, the wall clock also stops during the suspension. The node must then understate its staleness.
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f, clocks := startSuspendable(t, guardOff)
		n1 := f.makeLeader("n1")
		before := n1.follower.pauses.Load()
		age := stalenessAfterSuspend(t, n1, clocks["n1"])
		if understated := age < suspension; understated != guardOff {
			t.Errorf("after a suspension of %s the leader reports a staleness of %s, want understated = %t", suspension, age, guardOff)
		}
		if !guardOff {
			testkit.Eventually(t, "n1 notices, or another node has taken over", func() bool {
				return n1.follower.pauses.Load() > before || n1.leadership.Leading() == nil
			})
		}

		p, op := newPassport()
		f.write("n2", op)
		f.mustHavePassports("n1", p)
	})
}

func TestFollowerCountsSuspendedTimeAsStaleness(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, clocks := startSuspendable(t, false)
		f.makeLeader("n1")
		if age := stalenessAfterSuspend(t, f.server("n2").node(), clocks["n2"]); age < suspension {
			t.Errorf("after a suspension of %s the follower reports a staleness of %s, want at least as much", suspension, age)
		}
		f.waitSettled()
	})
}

// suspension is how long these tests suspend a machine. It is too short to make the machine's clock count as wrong.
const suspension = 3 * time.Second

// startSuspendable starts a cluster, and returns each node's fake clock, with which a test can simulate a machine suspension. The
// monotonic clock does not advance during a suspension. If freezeWallClock is set, neither does the wall clock.
func startSuspendable(t *testing.T, freezeWallClock bool) (*fleet, map[string]*fakeClock) {
	clocks := map[string]*fakeClock{"n1": new(fakeClock), "n2": new(fakeClock), "n3": new(fakeClock)}
	f := startCluster(t, 3, func(name string, c *Config) {
		c.Clock = clocks[name]
		if freezeWallClock {
			c.Clock = steadyClock{}
		}
	})
	return f, clocks
}

// stalenessAfterSuspend simulates a suspension of n's machine, and returns the staleness that n reports before its background
// loop can refresh it.
func stalenessAfterSuspend(t *testing.T, n *node, machine *fakeClock) time.Duration {
	testkit.Eventually(t, "the node is fresh", func() bool {
		age, known := n.Staleness()
		return known && age < suspension/2
	})
	_ = n.freshness.mu.Acquire(context.Background(), 1)
	defer n.freshness.mu.Release(1)
	machine.asleep.Store(int64(suspension))
	age, _ := n.Staleness()
	return age
}
