package cluster

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// A leader with a wrong clock retries a failed leadership transfer. If it tried only once, it would stay the leader and refuse
// all writes, even after its clock was corrected.
func TestLeaderWithWrongClockRetriesLeadershipTransfer(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		var transfersLost atomic.Bool
		var tried atomic.Int64
		network.onRPC = func(from, to, rpc string) error {
			if rpc == "TimeoutNow" && from != to && transfersLost.Load() {
				tried.Add(1)
				return errors.New("connection refused")
			}
			return nil
		}

		clocks := map[string]*fakeClock{"n1": new(fakeClock), "n2": new(fakeClock), "n3": new(fakeClock)}
		f := startClusterOn(t, 3, network, inMemory, func(name string, c *Config) {
			c.Clock = clocks[name]
			// Use long timeouts. Otherwise the leader might exit or lose an election, and the test would pass without a retry.
			c.TransferStall = time.Hour
			c.ElectionTimeout = time.Second
			c.LeaseTimeout = time.Second
		})

		leader := f.waitAllUp()
		name := leader.cfg.Name

		// The leader's clock jumps an hour ahead, while its requests for a transfer (TimeoutNow) are lost.
		transfersLost.Store(true)
		clocks[name].ahead.Store(int64(time.Hour))
		testkit.Eventually(t, "the node tries to hand over", func() bool { return tried.Load() > 0 })
		testkit.Eventually(t, "the node may not propose", func() bool { return leader.leadership.Leading() == nil })

		// Once the clock and the network are fixed, writes succeed through every node.
		clocks[name].ahead.Store(0)
		transfersLost.Store(false)
		for _, s := range f.servers {
			p, op := newPassport()
			f.write(s.name, op)
			f.mustHavePassports(s.name, p)
		}
	})
}

// The leader's clock jumps between two comparisons with the peers' clocks. Registry time must not follow the jump. Registry time
// never goes back, so after such a jump, operations signed with a correct clock would be rejected.
func TestRegistryTimeIgnoresLeaderClockJump(t *testing.T) {
	for _, jump := range []time.Duration{9 * time.Minute, 24 * time.Hour, -24 * time.Hour} {
		t.Run(jump.String(), func(t *testing.T) {
			// In the run with guardOff, the clock check is disabled. Registry time must then jump, or a valid write must fail.
			withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
				var machine fakeClock
				f := startCluster(t, 3, func(name string, c *Config) {
					if name == "n1" {
						c.Clock = &machine
					}
					if guardOff {
						clockTrusted(c)
					}
				})

				n1 := f.makeLeader("n1")
				machine.ahead.Store(int64(jump))
				refused := false
				for range 5 {
					_, op := newPassport()
					err := f.tryWrite("n1", op, time.Second)
					if registry.KindOf(err) == registry.Invalid {
						refused = true
					}
				}

				if !guardOff {
					f.leader("n1") // waits for a leader other than n1
				}
				machine.ahead.Store(0)
				p, op := newPassport()
				f.write("n2", op)
				f.mustHavePassports("n1", p)

				jumped := n1.st.LastLogEntryTime() > registry.MillisOf(time.Now().Add(time.Minute))
				if wrong := jumped || refused; wrong != guardOff {
					t.Errorf("registry time jumped: %t, a valid operation was refused: got %t, want either exactly when the guard is off", jumped, refused)
				}
			})
		})
	}
}

// A leader has a wrong clock, and loses its leadership. Once the clock is corrected, the node's errors must stop naming the clock
// as their cause. Otherwise every later write that fails for lack of a leader would report the wrong cause.
func TestErrorsStopNamingClockOnceItIsCorrected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		var transfersLost atomic.Bool
		network.onRPC = func(from, to, rpc string) error {
			if rpc == "TimeoutNow" && from != to && transfersLost.Load() {
				return errors.New("connection refused")
			}
			return nil
		}

		var machine fakeClock
		f := startClusterOn(t, 3, network, inMemory, func(name string, c *Config) {
			c.TransferStall = time.Hour
			c.LeaderWait = 50 * time.Millisecond
			c.ElectionTimeout = time.Second
			c.LeaseTimeout = time.Second
			if name == "n1" {
				c.Clock = &machine
			}
		})

		n1 := f.makeLeader("n1")

		// While its clock is wrong and it cannot transfer leadership, n1 correctly reports its clock as the cause.
		transfersLost.Store(true)
		machine.ahead.Store(int64(time.Hour))
		_, op := newPassport()
		blamesClock := func() bool {
			err := f.tryWrite("n1", op, 3*time.Second)
			return err != nil && strings.Contains(err.Error(), "the clock of node n1")
		}
		testkit.Eventually(t, "n1 says that it cannot write because of its clock", blamesClock)

		// Then n1 loses its leadership, and its clock is corrected.
		network.isolate("n1")
		testkit.Eventually(t, "n1 does not lead", func() bool { return n1.raft.State() != raft.Leader && n1.leader() == "" })
		machine.ahead.Store(0)
		for range 3 {
			if blamesClock() {
				t.Fatal("a node that does not lead, and has a right clock, refuses because of its clock")
			}
		}
	})
}
