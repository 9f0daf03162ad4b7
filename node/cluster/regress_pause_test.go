package cluster

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
)

// Former bug: while a write to its log hung, a leader did not notice that it had been deposed. It said for as long as
// that took that what it showed was two leases old.
func TestADeposedLeaderWhoseLogHangsKnowsItsAge(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.settled()
		n1 := f.makeLeader("n1")
		resume := n1.pauseRaft(t)
		report := f.server("n2").node().follower.ownReport()
		f.net.isolate("n1")
		p, op := create()
		f.write(f.leader("n1").cfg.Name, op)
		acknowledged := time.Now()
		testkit.Eventually(t, "n1 says that its state grows old", func() bool {
			past := time.Since(acknowledged)
			age, known := n1.Staleness()
			if known && age < past {
				t.Fatalf("what was acknowledged %v ago is not there, and n1 says that its state is %v old", past, age)
			}
			return age > 3*n1.follower.maxLeaderStaleness()
		})
		if reply, err := n1.follower.handleReport("n2", report); err == nil {
			t.Errorf("a leader that may be deposed answered %+v", reply)
		}
		if n1.raft.State() != raft.Leader || n1.holds(p) {
			t.Error("n1 knows that it was deposed: the test shows nothing")
		}
		resume()
	})
}

// The monotonic clock stands still while a machine is suspended. Former bug: after that, a leader took its
// data to be as fresh as before, and did not doubt its leadership. The wall clock shows how long the machine
// was suspended.
func TestASuspendedLeaderKnowsItsAge(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, off bool) {
		f, asleep := startSuspendable(t, off)
		n1 := f.makeLeader("n1")
		before := n1.follower.pauses.Load()
		age := ageAfterSleep(t, n1, asleep["n1"])
		if lied := age < suspended; lied != off {
			t.Errorf("a leader that was suspended for %s said that what it shows is %s old", suspended, age)
		}
		if !off {
			testkit.Eventually(t, "n1 notices, or another node has taken over", func() bool {
				return n1.follower.pauses.Load() > before || n1.leadership.Leading() == nil
			})
		}
		p, op := create()
		f.write("n2", op)
		f.mustHold("n1", p)
	})
}

func TestASuspendedFollowerKnowsItsAge(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, asleep := startSuspendable(t, false)
		f.makeLeader("n1")
		if age := ageAfterSleep(t, f.server("n2").node(), asleep["n2"]); age < suspended {
			t.Errorf("a follower that was suspended for %s said that what it shows is %s old", suspended, age)
		}
		f.settled()
	})
}

// suspended is how long machines are suspended in these tests: not long enough to make their clocks wrong.
const suspended = 3 * time.Second

// startSuspendable starts a cluster, and returns clocks by which a test pretends that a machine was
// suspended. The monotonic clock of a process stands still meanwhile. If blind is set, so does the wall
// clock.
func startSuspendable(t *testing.T, blind bool) (*fleet, map[string]*setClock) {
	asleep := map[string]*setClock{"n1": new(setClock), "n2": new(setClock), "n3": new(setClock)}
	f := startCluster(t, 3, func(name string, c *Config) {
		c.Clock = asleep[name]
		if blind {
			c.Clock = ownClock{}
		}
	})
	return f, asleep
}

// ageAfterSleep returns the staleness that n reports right after its machine was suspended, before anything
// else in n runs.
func ageAfterSleep(t *testing.T, n *node, machine *setClock) time.Duration {
	testkit.Eventually(t, "it is fresh", func() bool {
		age, known := n.Staleness()
		return known && age < suspended/2
	})
	n.freshness.mu.Lock()
	defer n.freshness.mu.Unlock()
	machine.asleep.Store(int64(suspended))
	age, _ := n.Staleness()
	return age
}
