package stall

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// PeerActivity records when data last arrived from a peer. The zero value is ready to use. It is safe for concurrent use.
type PeerActivity struct {
	mu   sync.Mutex
	last time.Time
}

// Touch records that data has just arrived.
func (a *PeerActivity) Touch() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.last = time.Now()
}

// IdleFor returns the time since the last call to Touch.
func (a *PeerActivity) IdleFor() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	return time.Since(a.last)
}

// CancelWhenPeersIdle returns a context that is cancelled once none of the peers has sent data for the timeout. Idle time before
// this call does not count. The cancellation's cause wraps a stall.UnresponsiveError and context.DeadlineExceeded. Call the
// returned "stop" function when the wait is over.
func CancelWhenPeersIdle(ctx context.Context, timeout time.Duration, peerActivities ...*PeerActivity) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)

	var mu sync.Mutex // guards the clock variable, and serializes its Reset and Stop
	var clock *time.Timer
	check := func() {
		silent := timeout
		for _, party := range peerActivities {
			silent = min(silent, party.IdleFor())
		}
		if silent >= timeout {
			cancel(fmt.Errorf("%w: %w", UnresponsiveError(timeout), context.DeadlineExceeded))
			return
		}

		mu.Lock()
		defer mu.Unlock()
		if ctx.Err() == nil {
			clock.Reset(timeout - silent)
		}
	}

	mu.Lock()
	defer mu.Unlock()
	clock = time.AfterFunc(timeout, check)
	return ctx, func() {
		cancel(nil)
		mu.Lock()
		defer mu.Unlock()
		clock.Stop()
	}
}
