package fsm

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
)

// ErrClosed is returned by StateMachine.WaitUntilApplied when the node is closing.
var ErrClosed = errors.New("the node closes")

// appliedIndex is the index of the last entry whose effects are visible in the state. Callers can wait for a later index.
// Raft's own applied index is not suitable: it advances when an entry is handed to the FSM, before the entry is applied.
type appliedIndex struct {
	index atomic.Uint64
	// The field "waiting" is the number of goroutines inside a.wait. If that number is 0, a.advance does not take the lock.
	waiting atomic.Int64

	mu      sync.Mutex
	waiters map[chan struct{}]uint64 // each channel is closed once its index is applied
}

func (a *appliedIndex) load() uint64 { return a.index.Load() }

// The method advance sets the index, and wakes the callers that wait for that index or an earlier one. The entries up to index
// must already be visible to readers.
func (a *appliedIndex) advance(index uint64) {
	a.index.Store(index)
	if a.waiting.Load() == 0 {
		return
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	for ch, want := range a.waiters {
		if want <= index {
			close(ch)
			delete(a.waiters, ch)
		}
	}
}

// The method wait returns nil once index is applied, ctx.Err() once ctx is done, and ErrClosed once the quit channel is closed. A
// closing node applies no more entries, but waits for all callers to return. Without the quit channel, the node would hang.
func (a *appliedIndex) wait(ctx context.Context, quit <-chan struct{}, index uint64) error {
	if a.load() >= index {
		return nil
	}

	a.waiting.Add(1)
	defer a.waiting.Add(-1)
	ch := make(chan struct{})
	a.mu.Lock()
	if a.load() >= index { // advance() may have run before a.waiting was incremented
		a.mu.Unlock()
		return nil
	}
	if a.waiters == nil {
		a.waiters = make(map[chan struct{}]uint64)
	}
	a.waiters[ch] = index
	a.mu.Unlock()

	select {
	case <-ch:
		return nil
	case <-ctx.Done():
		a.removeWaiter(ch)
		return ctx.Err()
	case <-quit:
		a.removeWaiter(ch)
		return ErrClosed
	}
}

func (a *appliedIndex) removeWaiter(ch chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.waiters, ch)
}
