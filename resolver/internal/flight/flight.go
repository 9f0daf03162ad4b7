// Package flight runs work on goroutines that belong to the resolver instead of the caller. Several callers can wait for the same
// work. The work continues if they all stop waiting, so that a retry finds it already done.
package flight

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/dcann/dcann/internal/cause"
)

// Runner owns the goroutines that run flights. Close cancels their work.
type Runner struct {
	life context.Context
	end  context.CancelFunc

	mu      sync.Mutex // serialises the methods Go and Close
	running sync.WaitGroup
}

// NewRunner returns a Runner. The caller must close it.
func NewRunner() *Runner {
	r := new(Runner)
	r.life, r.end = context.WithCancel(context.Background())
	return r
}

// Context returns a context that Close cancels.
func (r *Runner) Context() context.Context { return r.life }

// Go runs the given function on a new goroutine. After Close, the function runs on the caller's goroutine, with a cancelled
// context.
func (r *Runner) Go(work func(context.Context)) {
	r.mu.Lock()
	open := r.life.Err() == nil
	if open {
		r.running.Go(func() { work(r.life) })
	}
	r.mu.Unlock()

	if !open {
		work(r.life)
	}
}

// Close cancels all work, and waits for it.
func (r *Runner) Close() {
	r.mu.Lock()
	r.end()
	r.mu.Unlock()

	r.running.Wait()
}

// Flight is one unit of background work that several callers can wait for. Its result is shared, so callers must not modify it.
type Flight[T any] struct {
	work func(context.Context) (T, error)

	waiting atomic.Int64 // number of callers in Wait
	left    atomic.Bool  // at least one caller has stopped waiting

	done  chan struct{} // closed once the fields below are set
	value T
	err   error
}

// New returns a flight that has not started.
func New[T any](work func(context.Context) (T, error)) *Flight[T] {
	return &Flight[T]{work: work, done: make(chan struct{})}
}

// run does the work, and stores its result. The caller must close f.done.
func (f *Flight[T]) run(ctx context.Context) {
	growStack()
	f.value, f.err = f.work(context.WithValue(ctx, abandonedKey{}, f.isAbandoned))
}

type abandonedKey struct{}

func (f *Flight[T]) isAbandoned() bool { return f.left.Load() && f.waiting.Load() == 0 }

// HaveAllCallersLeft reports whether ctx belongs to a flight whose callers have all stopped waiting. Another caller can still
// join the flight.
func HaveAllCallersLeft(ctx context.Context) bool {
	isAbandoned, inFlight := ctx.Value(abandonedKey{}).(func() bool)
	return inFlight && isAbandoned()
}

// growStack grows a new goroutine's stack to the size that a fetch needs, in one step. Growing it repeatedly, deep in the
// call chain, costs 5 % of a fetch's time.
//
//go:noinline
func growStack() {
	var frame [24 << 10]byte
	runtime.KeepAlive(&frame)
}

// Start runs f on r without deduplication, and returns f.
func (f *Flight[T]) Start(r *Runner) *Flight[T] {
	r.Go(func(ctx context.Context) {
		f.run(ctx)
		close(f.done)
	})
	return f
}

// ErrUnfinished is returned by Wait if the caller's context ends first. The work continues.
var ErrUnfinished = cause.Timeout.Errorf("the work has not finished in time")

// Wait blocks until the flight ends, and returns the flight's result. If ctx ends first, Wait returns ErrUnfinished.
func (f *Flight[T]) Wait(ctx context.Context) (zero T, _ error) {
	f.waiting.Add(1)
	defer f.waiting.Add(-1)

	select {
	case <-f.done:
	case <-ctx.Done():
	}

	select {
	case <-f.done:
		return f.value, f.err
	default:
		f.left.Store(true)
		return zero, ErrUnfinished
	}
}
