package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/registry"
)

// A guard is a safety check that this package adds to Raft. withAndWithoutGuard runs a test twice: first with the guard, and then
// without it (guardOff). The second run expects the failure that the guard prevents.

// applyIf returns the given hook if the first argument is true, and a no-op otherwise.
func applyIf(on bool, change func(*Config)) func(*Config) {
	if on {
		return change
	}
	return func(*Config) {}
}

// stuckFor is how long a cluster must make no progress to be considered stuck. It is long enough for several elections.
const stuckFor = 3 * time.Second

// mustMakeNoProgress checks that the cluster is stuck, as expected when a guard is off: the named node stays the leader, and no
// write succeeds.
func (f *fleet) mustMakeNoProgress(name string) {
	f.t.Helper()
	if why := f.progress(name); why != "" {
		f.t.Errorf("%s without the guard, so this test cannot detect the bug", why)
	}
}

// The method progress watches a cluster that should be stuck with the named node as its leader. If the cluster makes progress
// within stuckFor, the result describes what happened. Otherwise the result is "".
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

// A leader whose disk hangs still sends heartbeats, so no other node is elected. That leader must exit.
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
		testkit.Eventually(t, "the log hangs", func() bool { return leader.data.Log.CurrentStallDuration() > 0 })
		if guardOff {
			f.mustMakeNoProgress(name)
			return
		}
		f.mustExitAndBeReplaced(leader)
	})
}

// A leader must detect an erasure scrub that hangs while holding the Raft log's lock, just as it detects a hung append.
func TestLeaderExitsWhenErasureScrubHangs(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f := startCluster(t, 3, func(_ string, c *Config) {
			c.LogStall = 2 * time.Second
			if guardOff {
				c.LogStall = time.Hour
			}
		})

		leader := f.makeLeader("n1")
		name := leader.cfg.Name
		leader.blockLog(t) // an erasure scrub blocks the log like this in its final step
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

// If two AppendEntries requests to a follower may be in flight at once, Raft's replication goroutine can block forever. That
// happens if the follower rejects the first request, and the goroutine sends a third one before it handles the rejection. The
// goroutine's select statement chooses between the two actions at random, so the test needs many rounds.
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
			// Make the follower reject entries, and delay its responses until the leader has more requests to send.
			network.holdRaft(follower.cfg.Name, name)
			follower.disk.full.Store(true) // makes the follower reject entries
			for range 4 {                  // write enough that two requests are in flight and more are waiting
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

			// With the guard off, stuck replication is the expected result, and ends the test.
			last := leader.raft.LastIndex()
			replicated := func() bool { return follower.raft.LastIndex() >= last || deposed() }
			for began := time.Now(); guardOff && !replicated(); time.Sleep(time.Millisecond) {
				if time.Since(began) > stuckFor && f.progress(name) == "" {
					return
				}
			}
			// If the replication goroutine is blocked, it never recovers, and this wait fails.
			testkit.Eventually(t, "replication goes on", replicated)

			_, op := newPassport()
			f.write(name, op)
			f.makeLeader(name)
		}

		if guardOff {
			t.Errorf("%d rejections stopped nothing without the guard, so this test cannot detect the bug", rounds)
		}
	})
}

// The leader sends TimeoutNow to its successor and gets no response. Raft rejects writes for as long as the transfer is pending.
// The leader must detect this even when no client writes, and exit.
func TestLeaderExitsWhenLeadershipTransferHangs(t *testing.T) {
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
			rewire(c, withoutRPCFilter) // with the filter, the request would time out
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

// A leader whose clock is wrong steps down, and registry time does not follow its clock.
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

		// Transfer leadership to n1. With the guard on, n1 gives up leadership again because its clock is wrong.
		testkit.Eventually(t, "n1 has led", func() bool {
			if leader := f.waitSettled(); leader.cfg.Name != "n1" {
				// An unhealthy node refuses leadership unless the leader has just polled it as a possible successor.
				_, _ = leader.health.Contacts.Ping(timeoutContext(t), "n1", health.PingRequest{WantReport: true})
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
			if s.node().st.LastLogEntryTime() > registry.MillisOf(time.Now().Add(ahead/2)) {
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
