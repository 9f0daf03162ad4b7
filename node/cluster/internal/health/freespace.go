package health

import (
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// DiskFullRetryAfter is the Retry-After for a write that is rejected for lack of disk space. It is long, because an operator has
// to free space first.
const DiskFullRetryAfter = 10 * time.Second

// FreeSpaceGuard keeps a reserve of free bytes on the file system of the Raft log, so that accepted writes can still be flushed.
// It is safe for concurrent use.
type FreeSpaceGuard struct {
	disk    Disk
	dir     string
	reserve uint64

	// measuredAt is when CheckRoomForWrite last measured the free space. It holds a clock.SinceStart value in nanoseconds, and is
	// 0 at first.
	measuredAt atomic.Int64
	free       atomic.Uint64 // the last measurement
}

// NewFreeSpaceGuard returns a guard for the file system that holds dir. It takes the first measurement.
func NewFreeSpaceGuard(disk Disk, dir string, reservedBytes uint64) *FreeSpaceGuard {
	f := &FreeSpaceGuard{disk: disk, dir: dir, reserve: reservedBytes}
	f.refresh()
	return f
}

// WritePriority determines how much of the free-space reserve a write may use.
type WritePriority int

const (
	PriorityOrdinary WritePriority = iota // a write that may use none of the reserve
	PriorityUrgent                        // a key recovery (which has a deadline), or a status change such as a suspension
	// PriorityEssential is for seals and the other entries that the node creates itself. Without seals, all proofs expire.
	PriorityEssential
)

// floor returns the minimum free bytes at which a write of this priority is accepted.
func (f *FreeSpaceGuard) floor(priority WritePriority) uint64 {
	switch priority {
	case PriorityUrgent:
		return f.reserve / 2
	case PriorityEssential:
		oneFlush := min(state.DefaultMemTableBytes, f.reserve/2)
		return max(f.reserve/4, oneFlush)
	}
	return f.reserve
}

// CheckRoomForWrite returns an error of kind Unavailable if there is too little free space for a write of this priority. It
// measures the free space at most once a second. While one call is measuring, concurrent calls use the previous measurement.
func (f *FreeSpaceGuard) CheckRoomForWrite(priority WritePriority) error {
	now := int64(clock.SinceStart())
	measuredAt := f.measuredAt.Load()
	outdated := measuredAt == 0 || now-measuredAt > int64(time.Second)
	if outdated && f.measuredAt.CompareAndSwap(measuredAt, now) {
		f.refresh()
	}

	free := f.LastFreeBytes()
	if free >= f.floor(priority) {
		return nil
	}
	return &registry.Error{
		Kind: registry.Unavailable,
		Detail: fmt.Sprintf("the registry's disk is nearly full, %d MiB free: expected at least %d MiB; nothing was written",
			free>>20, f.floor(priority)>>20),
		RetryAfter: DiskFullRetryAfter,
		Cause:      cause.DiskFull,
	}
}

// LastFreeBytes returns the most recently measured free space, in bytes.
func (f *FreeSpaceGuard) LastFreeBytes() uint64 { return f.free.Load() }

// MeasureFreeBytes queries the file system for the bytes that an unprivileged process may still write. If the query fails, it returns
// math.MaxUint64, so that writes are attempted and report their own errors.
func (f *FreeSpaceGuard) MeasureFreeBytes() uint64 {
	free, err := f.disk.Free(f.dir)
	if err != nil {
		return math.MaxUint64
	}
	return free
}

func (f *FreeSpaceGuard) refresh() { f.free.Store(f.MeasureFreeBytes()) }
