package flight

import (
	"context"
	"errors"
	"sync"
)

// Group deduplicates concurrent work that has the same name, like singleflight.
type Group[T any] struct {
	runner *Runner

	mu      sync.Mutex
	running map[string]*Flight[T]
}

func NewGroup[T any](r *Runner) *Group[T] {
	return &Group[T]{runner: r, running: map[string]*Flight[T]{}}
}

// JoinOrStart returns the running flight of this name. If there is none, it starts f.
func (g *Group[T]) JoinOrStart(name string, f *Flight[T]) *Flight[T] {
	g.mu.Lock()
	if running := g.running[name]; running != nil {
		g.mu.Unlock()
		return running
	}
	g.running[name] = f
	g.mu.Unlock()

	g.runner.Go(func(ctx context.Context) {
		f.run(ctx)

		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.running, name)
		close(f.done)
	})
	return f
}

// RunningCount returns the number of running flights.
func (g *Group[T]) RunningCount() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.running)
}

// MaxFlightsPerName is the number of flights with the same name that a QueueingGroup runs concurrently.
const MaxFlightsPerName = 2

// QueueingGroup deduplicates work for callers that need a result from work that starts after their call. Such callers cannot join
// a running flight, so they share the next one. However many callers there are, they cause at most MaxFlightsPerName fetches per
// round trip.
type QueueingGroup[T any] struct {
	runner *Runner
	outage error

	mu      sync.Mutex
	running map[string]int
	waiting map[string]*Flight[T] // each flight here starts when a running flight with the same name ends
}

// NewQueueingGroup returns an empty QueueingGroup. If a running flight fails with outageErr, the flight queued behind it does not
// run, and fails with the same error. The callers of the queued flight then need not wait for a second timeout.
func NewQueueingGroup[T any](r *Runner, outageErr error) *QueueingGroup[T] {
	return &QueueingGroup[T]{runner: r, outage: outageErr, running: map[string]int{}, waiting: map[string]*Flight[T]{}}
}

// QueuedFlight returns the flight with this name that is waiting to start, or nil.
func (g *QueueingGroup[T]) QueuedFlight(name string) *Flight[T] {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.waiting[name]
}

// JoinOrEnqueue returns a flight with this name that starts after the call: either f, or a flight that is already queued.
func (g *QueueingGroup[T]) JoinOrEnqueue(name string, f *Flight[T]) *Flight[T] {
	if waiting := g.enqueue(name, f); waiting != nil {
		return waiting
	}

	g.runner.Go(func(ctx context.Context) {
		for current := f; current != nil; current = g.finish(name, current) {
			current.run(ctx)
		}
	})
	return f
}

// Len returns the number of names that have a running flight, plus the number of queued flights.
func (g *QueueingGroup[T]) Len() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.running) + len(g.waiting)
}

// enqueue returns nil if f may start now. Otherwise it returns the queued flight that the caller must wait for. That flight is f,
// unless another flight with this name was already queued.
func (g *QueueingGroup[T]) enqueue(name string, f *Flight[T]) *Flight[T] {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.running[name] < MaxFlightsPerName {
		g.running[name]++
		return nil
	}
	if g.waiting[name] == nil {
		g.waiting[name] = f
	}
	return g.waiting[name]
}

// finish completes a flight, and returns the queued flight to run next, or nil.
func (g *QueueingGroup[T]) finish(name string, ended *Flight[T]) *Flight[T] {
	g.mu.Lock()
	defer g.mu.Unlock()

	close(ended.done)
	next := g.waiting[name]
	delete(g.waiting, name)

	if next != nil && errors.Is(ended.err, g.outage) {
		next.err = ended.err
		close(next.done)
		next = nil
	}

	if next == nil {
		g.running[name]--
	}
	if g.running[name] == 0 {
		delete(g.running, name)
	}
	return next
}
