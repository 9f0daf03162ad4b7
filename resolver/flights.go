package resolver

import (
	"context"
	"errors"
	"runtime"
	"sync"

	"github.com/dcann/dcann/registry"
)

// This file runs the work that needs the network. Such work belongs to the resolver, and not to the caller that caused it: other
// callers can wait for the same work, and it goes on when they give up, so that a retry finds it done.

// background owns a resolver's goroutines.
type background struct {
	life context.Context // cancelled by close
	end  context.CancelFunc

	mu      sync.Mutex // orders run and close
	running sync.WaitGroup
}

func newBackground() *background {
	b := new(background)
	b.life, b.end = context.WithCancel(context.Background())
	return b
}

// run starts work on a goroutine. After close, work runs on the caller's goroutine, with a context that has ended.
func (b *background) run(work func(context.Context)) {
	b.mu.Lock()
	open := b.life.Err() == nil
	if open {
		b.running.Go(func() { work(b.life) })
	}
	b.mu.Unlock()

	if !open {
		work(b.life)
	}
}

// close cancels all work, and waits for it.
func (b *background) close() {
	b.mu.Lock()
	b.end()
	b.mu.Unlock()

	b.running.Wait()
}

// flight is one piece of work for a country. Its result is shared, so callers must not modify it.
type flight[T any] struct {
	country registry.Country
	work    func(context.Context) (T, error)
	starter *lookup // of a shared step

	done  chan struct{} // closed once the fields below are set
	value T
	err   error
}

func newFlight[T any](country registry.Country, work func(context.Context) (T, error)) *flight[T] {
	return &flight[T]{country: country, work: work, done: make(chan struct{})}
}

// run does the work, and stores its result. The caller closes done.
func (f *flight[T]) run(ctx context.Context) {
	defer recoverAs(&f.err, f.country)
	growStack()
	f.value, f.err = f.work(ctx)
}

// recoverAs turns a panic into an error. No caller could recover on the resolver's own goroutines, so the process would end.
func recoverAs(err *error, country registry.Country) {
	if p := recover(); p != nil {
		*err = errorf(Unverifiable, "internal error in this resolver while reading an answer from country %s: %v", country, p)
	}
}

// growStack grows a new goroutine's stack to the size that a fetch needs, in one step. Growing it repeatedly, deep in the
// call chain, costs 5 % of a fetch's time.
//
//go:noinline
func growStack() {
	var frame [24 << 10]byte
	runtime.KeepAlive(&frame)
}

// start starts a flight that no other caller joins, and returns it.
func (f *flight[T]) start(b *background) *flight[T] {
	b.run(func(ctx context.Context) {
		f.run(ctx)
		close(f.done)
	})
	return f
}

// wait returns the result. If ctx ends first, the work goes on.
func (f *flight[T]) wait(ctx context.Context) (none T, _ error) {
	select {
	case <-f.done:
	case <-ctx.Done():
	}

	select {
	case <-f.done:
		return f.value, f.err
	default:
		return none, timeoutError(f.country)
	}
}

// flights merges concurrent work of the same name.
type flights[T any] struct {
	running sync.Map // name -> *flight[T]
}

// join returns the running flight of this name. If there is none, it starts f.
func (all *flights[T]) join(b *background, name string, f *flight[T]) *flight[T] {
	if running, ok := all.running.LoadOrStore(name, f); ok {
		return running.(*flight[T])
	}

	b.run(func(ctx context.Context) {
		f.run(ctx)
		all.running.Delete(name)
		close(f.done)
	})
	return f
}

// freshAtOnce is how many fresh fetches of one record run at a time.
const freshAtOnce = 2

// freshFlights merges the fetches of callers who need an answer from after their call. They cannot join a fetch that is running,
// so they share the next one. Any number of them thus costs at most freshAtOnce fetches in a round trip.
type freshFlights struct {
	mu      sync.Mutex
	running map[string]int
	waiting map[string]*flight[*answer] // starts when a running flight of its name ends
}

// next returns the flight of this name that waits for its start, or nil.
func (all *freshFlights) next(name string) *flight[*answer] {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.waiting[name]
}

// join returns a flight of this name that starts after the call: f, or one that is waiting already.
func (all *freshFlights) join(b *background, name string, f *flight[*answer]) *flight[*answer] {
	if waiting := all.enqueue(name, f); waiting != nil {
		return waiting
	}

	b.run(func(ctx context.Context) {
		for current := f; current != nil; current = all.finish(name, current) {
			current.run(ctx)
		}
	})
	return f
}

// enqueue returns nil if f may start now, and otherwise the waiting flight.
func (all *freshFlights) enqueue(name string, f *flight[*answer]) *flight[*answer] {
	all.mu.Lock()
	defer all.mu.Unlock()

	if all.running[name] < freshAtOnce {
		all.running[name]++
		return nil
	}
	if all.waiting[name] == nil {
		all.waiting[name] = f
	}
	return all.waiting[name]
}

// finish ends a flight, and returns the one that takes its place, or nil.
func (all *freshFlights) finish(name string, ended *flight[*answer]) *flight[*answer] {
	all.mu.Lock()
	defer all.mu.Unlock()

	close(ended.done)
	next := all.waiting[name]
	delete(all.waiting, name)

	// An outage is passed on. Otherwise the waiting callers would sit through a second timeout.
	if next != nil && errors.Is(ended.err, Unreachable) {
		next.err = ended.err
		close(next.done)
		next = nil
	}

	if next == nil {
		all.running[name]--
	}
	if all.running[name] == 0 {
		delete(all.running, name)
	}
	return next
}
