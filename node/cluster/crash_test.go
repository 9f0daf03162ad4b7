package cluster

import (
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
)

// Unlike kill -9, a power failure loses some or all of the data that the state wrote but did not sync.
func TestPowerFailureLosesNoAcknowledgedWrite(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dir, disk := t.TempDir(), vfs.NewCrashableMem()
		var all []*passport
		for round := range 4 {
			n := startOnDisk(t, dir, disk)
			for _, p := range all {
				n.mustHavePassports(t, p)
			}

			// From round to round, 0, 33, 66 and 99 percent of the unsynced data survive.
			unsynced := vfs.CrashCloneCfg{UnsyncedDataPercent: 33 * round, RNG: rand.New(rand.NewPCG(uint64(round), 1))}
			acknowledged := n.writeUntilPowerFails(t, func() {
				dir, disk = n.afterPowerFailure(t, disk, unsynced)
			})
			all = append(all, acknowledged...)
		}

		n := startOnDisk(t, dir, disk)
		for _, p := range all {
			n.mustHavePassports(t, p)
		}
		n.mustHaveNoLogGap(t)
		t.Logf("%d records, log %d..%d", len(all), n.logFirst(), n.Status().LastLogIndex)
	})
}

// startOnDisk starts a node with its Raft log in dir and its state on disk.
func startOnDisk(t *testing.T, dir string, disk vfs.FS) *node {
	t.Helper()
	o := smallState
	o.FS = disk
	n, err := openAt(t.Context(), dir, "state", o, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.close(); err != nil {
			t.Error(err)
		}
	})
	if err := n.prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	return n
}

// writeUntilPowerFails creates passports in parallel, and runs the callback while the writes are in progress. It returns the
// passports that were acknowledged before the callback ran.
func (n *node) writeUntilPowerFails(t *testing.T, fail func()) (acknowledged []*passport) {
	t.Helper()
	var mu sync.Mutex
	var wg sync.WaitGroup
	stop := make(chan struct{})
	var all []*passport
	for range 8 {
		wg.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}

				p, op := newPassport()
				if _, err := n.Submit(t.Context(), op); err != nil {
					t.Errorf("submit: %v", err)
					return
				}

				mu.Lock()
				all = append(all, p)
				mu.Unlock()
			}
		})
	}

	wg.Go(func() { // continually flushes the state and truncates the Raft log
		for {
			select {
			case <-stop:
				return
			case <-time.After(2 * time.Millisecond):
			}

			// cutLog's argument is the number of entries to keep.
			if err := n.cutLog(5); err != nil {
				t.Errorf("truncate the log: %v", err)
			}
		}
	})

	const minWrites = 40
	testkit.Eventually(t, "enough writes", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(all) > minWrites
	})

	mu.Lock()
	acknowledged = all[:len(all):len(all)]
	mu.Unlock()
	fail()
	close(stop)
	wg.Wait()
	return acknowledged
}
