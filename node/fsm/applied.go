package fsm

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
)

// ErrClosed is the error of a wait for an entry that ended because the node closes.
var ErrClosed = errors.New("the node closes")

// appliedIndex is the index of the last entry whose effects the state shows. Callers can wait for a later
// one. Raft's own applied index will not do: it moves when an entry is handed over, before the entry is
// applied (DESIGN 9, rule 6).
type appliedIndex struct {
	index   atomic.Uint64
	waiting atomic.Int64 // number of goroutines in wait; advance skips the lock if it is 0

	mu      sync.Mutex
	waiters map[chan struct{}]uint64 // each channel is closed once its index is applied
}

func (a *appliedIndex) load() uint64 { return a.index.Load() }

// advance sets the index and wakes the callers that wait for it. Readers must see the entries up to index
// before the call.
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

// wait returns nil when index is applied, the error of ctx when ctx is done, and ErrClosed when quit is
// closed. A node that closes applies no further entries, and waits until all callers have returned.
func (a *appliedIndex) wait(ctx context.Context, quit <-chan struct{}, index uint64) error {
	if a.load() >= index {
		return nil
	}
	a.waiting.Add(1)
	defer a.waiting.Add(-1)
	ch := make(chan struct{})
	a.mu.Lock()
	if a.load() >= index { // advance may have run before waiting was incremented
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
		a.forget(ch)
		return ctx.Err()
	case <-quit:
		a.forget(ch)
		return ErrClosed
	}
}

func (a *appliedIndex) forget(ch chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.waiters, ch)
}
