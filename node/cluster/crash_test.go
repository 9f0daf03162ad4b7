package cluster

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/raftlog"
)

// The power fails. Unlike after a kill, what the state wrote and did not sync is lost, wholly or in part.
func TestAPowerFailureLosesNothing(t *testing.T) {
	t.Parallel()
	dir, disk := t.TempDir(), vfs.NewCrashableMem()
	var all []*passport
	for range 4 {
		n := onDisk(t, dir, disk)
		for _, p := range all {
			n.mustHold(t, p)
		}
		all = append(all, n.writeUntilPowerFails(t, func() {
			dir, disk = n.afterPowerFailure(t, disk)
		})...)
	}
	n := onDisk(t, dir, disk)
	for _, p := range all {
		n.mustHold(t, p)
	}
	n.mustKeepTheRule(t)
	t.Logf("%d records, log %d..%d", len(all), n.Status().LogFirst, n.Status().LogLast)
}

func onDisk(t *testing.T, dir string, disk vfs.FS) *node {
	t.Helper()
	o := small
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

// writeUntilPowerFails creates passports in parallel and calls fail meanwhile. It returns the passports that
// were acknowledged before.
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
				p, op := create()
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
	wg.Go(func() { // flushes the state and cuts the log all the time
		for {
			select {
			case <-stop:
				return
			default:
			}
			n.upkeep.compacting.Lock()
			if err := n.upkeep.cutLog(5); err != nil {
				t.Errorf("cut the log: %v", err)
			}
			n.upkeep.compacting.Unlock()
		}
	})
	wait := 200 + rand.IntN(300)
	testkit.Eventually(t, "enough writes", func() bool { mu.Lock(); defer mu.Unlock(); return len(all) > wait })
	mu.Lock()
	acknowledged = all[:len(all):len(all)]
	mu.Unlock()
	fail()
	close(stop)
	wg.Wait()
	return acknowledged
}

// afterPowerFailure returns what the disks would hold if the power failed now. n goes on.
func (n *node) afterPowerFailure(t *testing.T, disk *vfs.MemFS) (string, *vfs.MemFS) {
	t.Helper()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "raft"), 0o700); err != nil {
		t.Fatal(err)
	}
	// Both copies are of one moment, between two appends. To survive a crash within an append is Bolt's task,
	// and is not tested here.
	var left *vfs.MemFS
	err := n.data.Log.Exclusively(func() error {
		left = disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: rand.IntN(101), RNG: rand.New(rand.NewPCG(rand.Uint64(), 1))})
		return copyFile(n.data.Log.Path(), filepath.Join(dir, "raft", raftlog.FileName))
	})
	if err != nil {
		t.Fatal(err)
	}
	return dir, left
}
