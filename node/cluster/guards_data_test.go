package cluster

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
)

// A guard is a safety check that this package adds to Raft. withAndWithoutGuard runs a test twice: first with the guard, and then
// without it (guardOff). The second run expects the failure that the guard prevents.

// One of three voters is down, and an unreachable fourth node joins. If the new node became a voter at once, only two of four
// voters would be up, which is not a quorum.
func TestAddingUnreachableNodeDoesNotBreakQuorum(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f := startCluster(t, 3, nil)
		leader := f.waitSettled()
		name := leader.cfg.Name
		dead := f.server(f.followers(leader)[0])
		dead.crash(vfs.CrashCloneCfg{})
		_, op := newPassport()
		if guardOff {
			leader.raft.AddVoter("n4", raft.ServerAddress(addressOf("n4")), 0, 0)
			if err := f.tryWrite(name, op, stuckFor); err == nil {
				t.Error("a write succeeded without the guard, so this test cannot detect the bug")
			}
			return
		}
		testkit.Eventually(t, "n4 is a member without a vote", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if leader.AddMember(ctx, peerrpc.Peer{Name: "n4", Address: addressOf("n4")}, false) == nil {
				t.Fatal("Join of an unreachable voter: got nil, want an error")
			}
			return f.leader().data.IsNonvoter("n4")
		})

		// Writes still succeed. Once n4 runs and has caught up, it becomes a voter.
		f.write(name, op)
		n4 := f.add("n4", false)
		n4.start()
		p, op := newPassport()
		f.write(name, op)
		f.mustHavePassports("n4", p)
		testkit.Eventually(t, "n4 votes", func() bool { return slices.Contains(f.leader().voters(), "n4") })

		dead.start()
		f.mustHavePassports(dead.name, p)
		f.mustAgree()
	})
}

// Two of three voters have acknowledged a write, and one of the two loses its disk. If the wiped node voted again as if nothing
// had happened, it could help to elect the third voter, which never had the write.
func TestWipedVoterCannotElectStaleLeader(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f := startCluster(t, 3, func(_ string, c *Config) {
			if guardOff {
				skipAdmission(c)
			}
		})

		f.waitSettled()
		f.makeLeader("n1")

		// Only n1 and n2 have the write.
		f.server("n3").halt()
		p, op := newPassport()
		f.write("n1", op)
		f.mustHavePassports("n2", p)

		// n2 loses its disk, and n1 goes down. Neither running node has the write now.
		f.server("n2").halt()
		f.server("n2").wipe()
		f.server("n1").halt()
		f.server("n3").start()
		f.server("n2").start()
		if guardOff {
			testkit.Eventually(t, "n2 and n3 elect a leader", func() bool {
				n3 := f.server("n3").node()
				return n3 != nil && n3.leadership.Leading() != nil
			})
			f.server("n1").start()
			_, op := newPassport()
			f.write("n3", op)
			if f.server("n3").node().hasPassport(p) {
				t.Error("nothing was lost without the guard, so this test cannot detect the bug")
			}
			return
		}
		testkit.Eventually(t, "n2 waits for a leader", func() bool {
			f.server("n2").mu.Lock()
			defer f.server("n2").mu.Unlock()
			return f.server("n2").waiting != ""
		})
		if f.server("n2").node() != nil {
			t.Error("a node without data runs Raft")
		}

		// Once n1 is back, all nodes get the write.
		f.server("n1").start()
		for _, name := range []string{"n1", "n2", "n3"} {
			f.mustHavePassports(name, p)
		}
		testkit.Eventually(t, "n2 votes again", func() bool {
			return slices.Equal(f.leader().voters(), []string{"n1", "n2", "n3"})
		})
		f.mustAgree()
	})
}

// The Raft log is truncated, and then the power fails. Each acknowledged write must survive in the durable state or in the Raft
// log. Two guards ensure this: taking a snapshot flushes the state, and the Raft log rejects any truncation past the durable
// state. The flush alone is not enough, because Raft's snapshot index includes barrier entries, which the state never sees.
func TestLogKeepsEntriesUntilStateIsFlushed(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name           string
		disabledGuards []func(*wiring)
		barriers       int
		restarts       bool // whether the node can start after the power failure
	}{
		// "Flushed" means that a snapshot flushes the state. "Clamped" means that truncation stops at the durable state.
		{name: "guarded", barriers: 5, restarts: true},
		{name: "not flushed, but clamped", disabledGuards: []func(*wiring){withoutSnapshotFlush}, barriers: 5, restarts: true},
		{name: "not clamped, with barriers", disabledGuards: []func(*wiring){withoutLogGuard}, barriers: 5},
		{name: "neither", disabledGuards: []func(*wiring){withoutSnapshotFlush, withoutLogGuard}},
	} {
		runInBubble(t, tt.name, func(t *testing.T) {
			f := startCluster(t, 1, func(_ string, c *Config) {
				c.FlushInterval = time.Hour
				rewire(c, tt.disabledGuards...)
			})

			all := f.createPassports("n1", 10)
			f.mustSeal()
			n := f.waitSettled()
			for range tt.barriers {
				if err := n.raft.Barrier(time.Second).Error(); err != nil {
					t.Fatal(err)
				}
			}

			err := n.cutLog(1)
			if err != nil {
				t.Fatal(err)
			}

			f.server("n1").crash(vfs.CrashCloneCfg{})
			f.server("n1").start()
			if !tt.restarts {
				testkit.Eventually(t, "the node refuses to start", func() bool { return f.server("n1").err() != nil })
				t.Log(f.server("n1").err())
				return
			}
			f.mustHavePassports("n1", all...)
			f.waitSettled().mustHaveNoLogGap(t)
		})
	}
}
