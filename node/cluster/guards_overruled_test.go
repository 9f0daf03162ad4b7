package cluster

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
)

// A guard is a safety check that this package adds to Raft. withAndWithoutGuard runs a test twice: first with the guard, and then
// without it (guardOff). The second run expects the failure that the guard prevents.

// A deposed leader deletes its uncommitted entries, because they conflict with the new leader's. The deposed leader's disk fills
// up at that moment, so the deletion succeeds but writing the new entries fails. The node must exit, and catch up after a
// restart.
func TestDeposedLeaderRecoversFromFullDisk(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		network := newNet()
		f := startClusterOn(t, 3, network, nil, func(name string, c *Config) {
			if guardOff {
				rewire(c, withoutLogGuard)
			}
			longTimeouts(name, c)
		})

		f.waitAllUp()
		f.createPassports("n1", 3)
		n1 := f.makeLeader("n1")

		// While it is isolated, n1 appends entries that are never committed.
		network.isolate("n1")
		before := n1.raft.LastIndex()
		for range 3 {
			_, op := newPassport()
			_ = f.tryWrite("n1", op, 300*time.Millisecond)
		}

		if n1.raft.LastIndex() == before {
			t.Fatal("precondition not met: n1 has nothing that could be overruled")
		}
		f.leader("n1") // waits for a leader other than n1
		var deleted atomic.Bool
		fillDiskBriefly := func() {
			if !deleted.Swap(true) {
				n1.disk.full.Store(true)
				time.AfterFunc(300*time.Millisecond, func() { n1.disk.full.Store(false) })
			}
		}

		n1.disk.deleted.Store(&fillDiskBriefly) // the callback runs when n1 deletes entries
		network.reconnect("n1", "*")
		p, op := newPassport()
		f.write("n2", op)
		s := f.server("n1")
		if guardOff {
			// Without the guard, n1 keeps running and never catches up.
			f.mustHavePassports("n2", p)
			f.mustHavePassports("n3", p)
			for began := time.Now(); time.Since(began) < stuckFor; time.Sleep(10 * time.Millisecond) {
				if !deleted.Load() {
					began = time.Now()
				}
				if n := s.node(); n == nil || n.hasPassport(p) {
					t.Fatalf("without the guard n1 caught up or exited (%v), want it stuck", s.err())
				}
			}
			return
		}
		testkit.Eventually(t, "n1 exits", func() bool { return s.node() == nil && s.err() != nil })
		if !strings.Contains(s.err().Error(), "cannot write their replacements") {
			t.Errorf("n1 exited with %v, want an error that it cannot write the replacement entries", s.err())
		}

		s.halt()
		s.start()
		f.mustHavePassports("n1", p)
		f.mustAgree()
	})
}
