package cluster

import (
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/registry"
)

// fullRetryAfter is how long a caller is told to wait for disk space: somebody has to make room first.
const fullRetryAfter = 10 * time.Second

// freeSpace keeps a reserve on the file system of the Raft log, so that there is room to flush what was
// accepted. It asks the file system at most once a second.
type freeSpace struct {
	disk    Disk
	dir     string
	reserve uint64
	asked   atomic.Int64 // ns of clock.Steady
	free    atomic.Uint64
}

// watch sets the directory and the reserve, and asks the file system for the first time.
func (f *freeSpace) watch(disk Disk, dir string, reserve uint64) {
	f.disk = disk
	f.dir = dir
	f.reserve = reserve
	f.free.Store(f.measure())
}

// check returns an error of kind Unavailable if less than the reserve is free. Safe for concurrent use: while
// one call asks the file system again, other calls use the previous answer.
func (f *freeSpace) check() error {
	now := int64(clock.Steady())
	asked := f.asked.Load()
	if (asked == 0 || now-asked > int64(time.Second)) && f.asked.CompareAndSwap(asked, now) {
		f.free.Store(f.measure())
	}
	if free := f.free.Load(); free < f.reserve {
		return &registry.Error{
			Kind:       registry.Unavailable,
			Detail:     fmt.Sprintf("the registry's disk is nearly full, %d MiB free: expected at least %d MiB; nothing was written", free>>20, f.reserve>>20),
			RetryAfter: fullRetryAfter,
		}
	}
	return nil
}

// Space is Cluster.Space.
func (w *writes) Space() error { return w.space.check() }

// measure returns how many bytes an unprivileged process may still use. If the file system does not say, it
// returns the maximum, and a write finds out by itself.
func (f *freeSpace) measure() uint64 {
	free, err := f.disk.Free(f.dir)
	if err != nil {
		return math.MaxUint64
	}
	return free
}
