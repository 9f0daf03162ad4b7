package transport

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/cause"
)

// The limits on concurrent fetches from one country.
const (
	// MaxRunning allows 420 lookups per second at a latency of 300 ms. With 2% packet loss, it allows a third of that rate.
	MaxRunning = 128
	MaxQueued  = 1024 // includes the running fetches
)

// The errors of FetchLimiter.
var (
	ErrQueueFull = errors.New("too many fetches are waiting")
	ErrBusy      = cause.Timeout.Errorf("other fetches have not finished in time")
)

// FetchLimiter bounds the requests that a resolver sends to one country, and the memory of their responses.
type FetchLimiter struct {
	slots  chan struct{} // semaphore for running fetches
	long   chan struct{} // semaphore for the one fetch that may buffer many pages
	queued atomic.Int64  // fetches that are running or waiting
	groups atomic.Int64  // bulk responses that batches hold in memory
}

func newLimits() *FetchLimiter {
	return &FetchLimiter{slots: make(chan struct{}, MaxRunning), long: make(chan struct{}, 1)}
}

// JoinQueue counts a fetch against MaxQueued until the returned function is called. It returns ErrQueueFull if the limit is
// reached.
func (l *FetchLimiter) JoinQueue() (leave func(), _ error) {
	if !addWithin(&l.queued, MaxQueued) {
		return nil, ErrQueueFull
	}
	return func() { l.queued.Add(-1) }, nil
}

// TakeSlot waits until fewer than MaxRunning fetches are running, and takes a slot. A fetch can outlive its caller, so the wait
// has its own timeout. The returned function frees the slot, and may be called more than once. The error is ErrBusy.
func (l *FetchLimiter) TakeSlot(ctx context.Context, timeout time.Duration) (release func(), _ error) {
	if ctx.Err() != nil {
		return nil, ErrBusy
	}

	select {
	case l.slots <- struct{}{}:
		return sync.OnceFunc(func() { <-l.slots }), nil
	case <-time.After(timeout):
	case <-ctx.Done():
	}
	return nil, ErrBusy
}

// TakeLargeResponseSlot waits for the only slot that allows buffering a response of many pages. It returns ErrBusy if ctx ends
// first.
func (l *FetchLimiter) TakeLargeResponseSlot(ctx context.Context) (release func(), _ error) {
	select {
	case l.long <- struct{}{}:
		return func() { <-l.long }, nil
	case <-ctx.Done():
		return nil, ErrBusy
	}
}

// ReserveBulkResponse reserves memory for one bulk response. It returns false if the country's reservations have reached
// maxResponses.
func (l *FetchLimiter) ReserveBulkResponse(maxResponses int) bool {
	return addWithin(&l.groups, int64(maxResponses))
}

// ReleaseBulkResponses releases n reservations made by ReserveBulkResponse.
func (l *FetchLimiter) ReleaseBulkResponses(n int) { l.groups.Add(-int64(n)) }

// IsIdle reports whether all slots and reservations have been released.
func (l *FetchLimiter) IsIdle() bool {
	return len(l.slots)+len(l.long) == 0 && l.queued.Load() == 0 && l.groups.Load() == 0
}

func addWithin(counter *atomic.Int64, limit int64) bool {
	if counter.Add(1) > limit {
		counter.Add(-1)
		return false
	}
	return true
}
