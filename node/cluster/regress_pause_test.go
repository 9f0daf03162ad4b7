package cluster

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
)

// The staleness of a deposed leader keeps growing while a write to its log hangs. Raft cannot notice the deposition
// then, so relying on Raft's state would pass old data off as fresh.
func TestDeposedLeaderWithHungLogReportsTrueStaleness(t *testing.T) {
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

// A leader counts the time for which its machine was suspended as staleness, and checks whether it still leads. The
// monotonic clock stands still during a suspension, so only the wall clock shows how old the data are.
func TestSuspendedLeaderReportsTrueStaleness(t *testing.T) {
	// In the run with guardOff the wall clock hides the suspension, and the bug must show.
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

// A follower also counts the time for which its machine was suspended as staleness.
func TestSuspendedFollowerReportsTrueStaleness(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, clocks := startSuspendable(t, false)
		f.makeLeader("n1")
		if age := stalenessAfterSuspend(t, f.server("n2").node(), clocks["n2"]); age < suspension {
			t.Errorf("after a suspension of %s the follower reports a staleness of %s, want at least as much", suspension, age)
		}
		f.waitSettled()
	})
}

// suspension is how long machines are suspended in these tests: not long enough to make their clocks wrong.
const suspension = 3 * time.Second

// startSuspendable starts a cluster, and returns clocks by which a test pretends that a machine was
// suspended. The monotonic clock of a process stands still meanwhile. If freezeWallClock is set, so does the wall
// clock.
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

// stalenessAfterSuspend returns the staleness that n reports right after its machine was suspended, before anything
// else in n runs.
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
