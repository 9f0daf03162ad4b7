package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/maintenance"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
)

// mustBlockLiveness checks that CheckAlive blocks while one of n's loops is stuck. It then calls free() to unblock the loop, and
// checks that CheckAlive succeeds.
func mustBlockLiveness(t *testing.T, n *node, free func()) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
	defer cancel()
	answer := make(chan error, 1)
	go func() { answer <- n.CheckAlive(ctx) }()
	select {
	case err := <-answer:
		free()
		t.Fatalf("Alive returned %v, want it to block while a loop is stuck", err)
	case <-time.After(5 * maintenance.ProgressCheckInterval): // still blocked, as expected
	}

	free()
	if err := <-answer; err != nil {
		t.Errorf("Alive after the loop was freed: got %v, want nil", err)
	}
}

// submitLater starts a write on n in the background. The test's cleanup waits for it.
func submitLater(t *testing.T, n *node) {
	t.Helper()
	_, op := newPassport()
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = n.Submit(t.Context(), op)
	}()
	t.Cleanup(func() { <-done })
}

// CheckAlive blocks while Raft hangs in a Raft log write. pauseRaft causes the hang, and returns a function that ends it.
func TestNodeIsNotAliveWhileRaftLogHangs(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		mustBlockLiveness(t, n, n.pauseRaft(t))
	})
}

// stateDisk injects faults into the state's file system: writes can hang, or fail with ENOSPC.
type stateDisk struct {
	hangs gate
	full  atomic.Bool
}

func (d *stateDisk) String() string { return "state disk" }

func (d *stateDisk) MaybeError(op errorfs.Op) error {
	if op.Kind.ReadOrWrite() != errorfs.OpIsWrite {
		return nil
	}
	d.hangs.pass()
	if d.full.Load() {
		return syscall.ENOSPC
	}
	return nil
}

// A node is not alive while Apply waits for a disk that hangs. It is alive while Apply waits for space on a
// full disk, because a restart frees no space.
func TestNodeIsNotAliveWhileApplyHangs(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var disk stateDisk
		smallState := state.Options{FS: errorfs.Wrap(vfs.NewMem(), &disk), MemTableBytes: 64 << 10, CacheBytes: 1 << 20}
		n := startWith(t, t.TempDir(), smallState, noAutoFlush)
		release := disk.hangs.shut(t)
		ctx, cancel := context.WithCancel(t.Context())
		var writers sync.WaitGroup
		defer writers.Wait()
		defer disk.full.Store(false)
		defer release()
		defer cancel()

		// The writers fill the small memtables, until Apply has to wait for a flush.
		for range 8 {
			writers.Go(func() {
				for ctx.Err() == nil {
					_, op := newPassport()
					_, _ = n.Submit(ctx, op)
				}
			})
		}

		last, unchangedPolls := uint64(0), 0
		testkit.Eventually(t, "Apply waits for the disk", func() bool {
			if now := n.AppliedIndex(); now != last || !n.machine.IsApplying() {
				last, unchangedPolls = now, 0
			}
			unchangedPolls++
			return unchangedPolls > 50
		})

		// The disk stops hanging, and is full instead.
		mustBlockLiveness(t, n, func() {
			disk.full.Store(true)
			release()
		})
	})
}

// Nodes that have lost their majority are alive, the former leader too, because a restart would not help.
func TestLivenessCheckPassesWithoutQuorum(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitSettled()
		for _, s := range f.servers {
			f.net.isolate(s.name)
		}
		testkit.Eventually(t, "nobody leads", func() bool { return leader.leadership.Leading() == nil })
		f.mustBeAlive()
	})
}

func (f *fleet) mustBeAlive() {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), 90*time.Second)
	defer cancel()
	for _, s := range f.servers {
		if err := s.node().CheckAlive(ctx); err != nil {
			f.t.Errorf("Alive on %s: got %v, want nil", s.name, err)
		}
	}
}

// A node is alive even if its clock is suspect or differs from the majority's, because a restart would not fix the clock. A
// replica is alive although it never votes or leads.
func TestLivenessCheckPassesDespiteWrongClock(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		clocks := map[string]*fakeClock{"n1": new(fakeClock), "n2": new(fakeClock), "n3": new(fakeClock), "r1": new(fakeClock)}
		f := startCluster(t, 3, func(name string, c *Config) { c.Clock = clocks[name] })
		n1 := f.makeLeader("n1")
		r1 := f.add("r1", true)
		r1.start()
		n1.mustJoin(t, peerrpc.Peer{Name: r1.name, Address: r1.address}, true)

		f.waitSettled()
		f.mustBeAlive()
		// The clock has been slow since boot, so only the peers can detect the error.
		clocks["n1"].asleep.Store(-int64(time.Minute))
		testkit.Eventually(t, "n1's clock is wrong", func() bool { return n1.clocks.Fault() != nil })
		f.mustBeAlive()

		// Now the wall clocks of all nodes jump by a day.
		for _, machine := range clocks {
			machine.ahead.Store(int64(day))
		}
		testkit.Eventually(t, "the clocks of all voters are distrusted", func() bool {
			return !slices.ContainsFunc(f.servers, func(s *server) bool { return !s.replica && s.node().ClockReport().Doubt == "" })
		})
		f.mustBeAlive()
	})
}
