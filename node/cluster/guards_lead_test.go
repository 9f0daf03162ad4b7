package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/registry"
)

// A guard is a safety check that this package adds to Raft. withAndWithoutGuard also runs a test with the guard
// disabled (guardOff). That run expects the failure which the guard prevents.

// applyIf returns change if on is set, and otherwise a change that does nothing.
func applyIf(on bool, change func(*Config)) func(*Config) {
	if on {
		return change
	}
	return func(*Config) {}
}

// stuckFor is how long an unguarded cluster must make no progress to count as stuck. Several elections fit in
// it.
const stuckFor = 3 * time.Second

// mustMakeNoProgress ends an unguarded test. It requires that name leads all the time and that no write
// succeeds.
func (f *fleet) mustMakeNoProgress(name string) {
	f.t.Helper()
	if why := f.progress(name); why != "" {
		f.t.Errorf("%s without the guard, so this test cannot detect the bug", why)
	}
}

// progress watches a cluster that should be stuck with name as its leader. It returns what still goes on; ""
// if nothing does.
func (f *fleet) progress(name string) (why string) {
	leader := f.server(name).node()
	term := leader.raft.CurrentTerm()
	for end := time.Now().Add(stuckFor); time.Now().Before(end); {
		for _, s := range f.servers {
			_, op := newPassport()
			if err := f.tryWrite(s.name, op, time.Second); err == nil {
				return "a write through " + s.name + " succeeded"
			}
		}
	}

	if leader.raft.CurrentTerm() != term || leader.leader() != name {
		return name + " was deposed"
	}
	return ""
}

// A leader whose disk hangs still sends heartbeats, so no other node is elected. It must exit.
func TestLeaderWithHungDiskExits(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f := startCluster(t, 3, func(_ string, c *Config) {
			c.LogStall = 2 * time.Second
			if guardOff {
				c.LogStall = time.Hour
			}
		})

		leader := f.makeLeader("n1")
		name := leader.cfg.Name
		leader.blockAppends(t)
		_, op := newPassport()
		go func() { _, _ = leader.Submit(t.Context(), op) }()
		testkit.Eventually(t, "the log hangs", func() bool { return leader.data.Log.Stalled() > 0 })
		if guardOff {
			f.mustMakeNoProgress(name)
			return
		}
		f.mustExitAndBeReplaced(leader)
	})
}

// A scrub hangs while it holds the lock of the log. The node notices that, as it notices an append that
// hangs.
func TestLeaderWithHungScrubExits(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f := startCluster(t, 3, func(_ string, c *Config) {
			c.LogStall = 2 * time.Second
			if guardOff {
				c.LogStall = time.Hour
			}
		})

		leader := f.makeLeader("n1")
		name := leader.cfg.Name
		leader.blockLog(t) // as a scrub does for its last part
		if guardOff {
			f.mustMakeNoProgress(name)
			return
		}
		f.mustExitAndBeReplaced(leader)
	})
}

// mustExitAndBeReplaced requires that the leader exits and that the others continue without it.
func (f *fleet) mustExitAndBeReplaced(leader *node) {
	f.t.Helper()
	testkit.Eventually(f.t, "the leader exits", func() bool { return leader.Err() != nil })
	other := f.leader(leader.cfg.Name).cfg.Name
	p, op := newPassport()
	f.write(other, op)
	f.mustHavePassports(other, p)
}

// When two messages to a follower may be in flight and the first is rejected, Raft's sender can wait for
// ever. It does if it sends a third before it notices the rejection. When both are due, it chooses at random.
func TestRejectedAppendDoesNotStallReplication(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		network := newNet()
		if guardOff {
			network.maxInFlight = 2
		}

		// With two nodes, every write needs both.
		f := startClusterOn(t, 2, network, inMemory, func(_ string, c *Config) {
			c.ElectionTimeout = time.Second
			c.LeaseTimeout = time.Second
		})
		t.Cleanup(network.closePipelines)

		leader := f.waitSettled()
		name := leader.cfg.Name
		follower := f.server(f.followers(leader)[0]).node()
		deposed := func() bool { return leader.leadership.Leading() == nil }
		rounds := 10
		if guardOff {
			rounds = 200
		}

		for range rounds {
			// Let the follower reject entries, and hold its answers back until more messages are due.
			network.holdRaft(follower.cfg.Name, name)
			follower.disk.full.Store(true) // it rejects entries
			for range 4 {                  // two messages, and more that are due
				before := leader.raft.LastIndex()
				leader.raft.Barrier(0)
				testkit.Eventually(t, "the leader has one more entry", func() bool {
					return leader.raft.LastIndex() > before || deposed()
				})
			}
			testkit.Eventually(t, "the follower answers", func() bool {
				return network.answersHeld(follower.cfg.Name, name) > 0 || deposed()
			})

			follower.disk.full.Store(false)
			network.clearFaults()

			// Without the guard, the test has succeeded as soon as replication is stuck.
			last := leader.raft.LastIndex()
			replicated := func() bool { return follower.raft.LastIndex() >= last || deposed() }
			for began := time.Now(); guardOff && !replicated(); time.Sleep(time.Millisecond) {
				if time.Since(began) > stuckFor && f.progress(name) == "" {
					return
				}
			}
			testkit.Eventually(t, "replication goes on", replicated) // a sender that hangs does so for ever

			_, op := newPassport()
			f.write(name, op)
			f.makeLeader(name)
		}

		if guardOff {
			t.Errorf("%d rejections stopped nothing without the guard, so this test cannot detect the bug", rounds)
		}
	})
}

// The leader has told another node to take over, and gets no answer. Raft refuses writes for as long as that
// lasts. The leader must notice it even when no client writes, and exit.
func TestLeaderExitsWhenTransferHangs(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		network := newNet()
		var answer gate
		network.onRPC = func(from, to, rpc string) error {
			if rpc == "TimeoutNow" && from != to {
				answer.pass()
			}
			return nil
		}

		f := startClusterOn(t, 3, network, inMemory, func(_ string, c *Config) {
			rewire(c, withoutRPCFilter) // the filter would give up on the answer
			if guardOff {
				c.TransferStall = time.Hour
			}
		})

		leader := f.waitSettled()
		release := answer.shut(t)

		// The empty name lets the leader choose its successor.
		if err := leader.TransferLeadership(timeoutContext(t), ""); registry.KindOf(err) != registry.Unavailable {
			t.Fatalf("transfer without an answer: got %v, want Unavailable", err)
		}
		if guardOff {
			f.mustMakeNoProgress(leader.cfg.Name)
			return
		}
		f.mustExitAndBeReplaced(leader)
		if !strings.Contains(leader.Err().Error(), "leadership transfer") {
			t.Errorf("the leader exited with %v, want an error about the leadership transfer", leader.Err())
		}
		release()
	})
}

// A node whose clock is wrong does not lead, and its clock does not set registry time.
func TestLeaderWithWrongClockStepsDown(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		const ahead = 5 * time.Minute
		var messages operatorMessages
		f := startCluster(t, 3, func(name string, c *Config) {
			if name == "n1" {
				c.Clock = clockAheadBy(ahead)
				c.onEvent = messages.add
			}
			if guardOff {
				clockTrusted(c)
			}
		})

		// Hand leadership to n1. With the guard, it passes it on because of its clock.
		testkit.Eventually(t, "n1 has led", func() bool {
			if leader := f.waitSettled(); leader.cfg.Name != "n1" {
				_, _ = leader.health.Contacts.Ping(timeoutContext(t), "n1", health.PingRequest{WantReport: true}) // or n1 would refuse
				_ = leader.handover.TransferTo("n1")
			}
			time.Sleep(time.Second)
			if guardOff {
				return f.leader().cfg.Name == "n1"
			}
			return messages.count("n1 hands leadership over", "clock") > 0
		})

		var jumped bool
		for _, s := range f.servers {
			p, op := newPassport()
			f.write(s.name, op)
			f.mustHavePassports(s.name, p)
			if s.node().st.LastTime() > registry.MillisOf(time.Now().Add(ahead/2)) {
				jumped = true
			}
		}

		if jumped != guardOff {
			t.Errorf("registry time followed the wrong clock: got %t, want %t", jumped, guardOff)
		}
		if !guardOff && f.server("n1").node().leadership.Leading() != nil {
			t.Error("a node with a wrong clock leads")
		}
	})
}
