// Package watch implements "dcann watch". A [Watch] resolves a list of identifiers, and stores the results in a state file. It
// reports how each result differs from the previous one. A [LogReader] reads the log entries of one registry.
//
// Start reading at Watch.run. Each identifier has a row. A row is polled in rounds (round.go), unless the verified change feed
// covers it (feed.go). Killing the process loses no change, for two reasons. A result is stored only after its changes were
// reported, and every run begins with a full round. The state file holds nothing but results.
package watch

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/watch/recorddiff"
)

// Env holds the callbacks and settings that a Watch needs from its caller.
type Env struct {
	Now    func() time.Time
	Logf   func(format string, args ...any) // reports a warning or progress
	Report func(Event) error                // writes a line of the output

	// Resolve looks up a request's items, and returns the results in the same order. If the whole request fails, it returns the
	// results received so far, and the error. Up to three calls run concurrently.
	Resolve func(context.Context, LookupBatch) ([]LookupResult, error)

	// NextRound is called before each round but the first.
	NextRound func()

	// Feed is the resolver that Resolve uses. The Watch reads this resolver's change feed, and chooses the countries to follow.
	// Feed is nil if results are not verified.
	Feed *resolver.Resolver

	// Reread reads the list again. It is called when a file in StateFileConfig.Lists has changed, but only if all the lists are
	// regular files.
	Reread func() (IDList, error)

	// RoundInterval is the time between the starts of two rounds. If it is 0, each pause lasts as long as the next round is
	// expected to take, but at least shortestRest.
	RoundInterval time.Duration
	TableMode     bool // report all kinds of Event, not only changed results
}

// Watch resolves a list of identifiers, and reports changes in the results. Only the goroutine that calls Run or RunOnce uses its
// fields.
type Watch struct {
	env    Env
	store  *recorddiff.Store
	shared recorddiff.SharedResultsFile // set only for an unnamed list, such as a pipe

	list   watchedList
	rounds rounds
	feed   feed

	jobs     map[priority]*job // the running jobs
	finished chan *job
	workers  sync.WaitGroup
}

// Open returns a Watch for list, and opens its state file.
func Open(env Env, list IDList, state StateFileConfig) (*Watch, error) {
	w := &Watch{env: env, jobs: map[priority]*job{}, finished: make(chan *job, len(priorities))}
	w.rounds = rounds{first: map[string]int{}, warned: map[outage]bool{}}
	w.list.files = lastingFiles(state.Lists)
	w.list.replace(list, inRound)
	if err := w.openStore(state); err != nil {
		return nil, err
	}
	return w, nil
}

func (w *Watch) Close() error { return w.store.Close() }

// RunOnce runs a single round over the list that was passed to Open. Failed lookups do not make it return an error: see
// LastRoundError.
func (w *Watch) RunOnce(ctx context.Context) error {
	w.env.Feed = nil
	w.list.files = nil
	err := w.run(ctx, func() bool { return w.rounds.ended > 0 })
	if ctx.Err() != nil {
		return registry.Errorf(registry.Unavailable, "interrupted")
	}
	return err
}

// Run watches until ctx ends.
func (w *Watch) Run(ctx context.Context) error {
	err := w.run(ctx, func() bool { return false })
	if ctx.Err() != nil {
		return nil // cancellation is the normal way to stop "dcann watch"
	}
	return err
}

// run is the event loop. Lookups and change feed polls run on other goroutines, so that a slow country cannot delay a heartbeat.
func (w *Watch) run(ctx context.Context, isDone func() bool) error {
	defer w.workers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	if err := w.reportInTableMode(Event{Kind: Start}); err != nil {
		return err
	}
	for {
		if err := w.checkList(); err != nil {
			return err
		}
		if err := w.startJobs(ctx); err != nil {
			return err
		}
		if err := w.heartbeat(); err != nil || isDone() {
			return err
		}

		select {
		case j := <-w.finished:
			if ctx.Err() != nil { // the job's lookups were cancelled
				return ctx.Err()
			}
			if err := w.finish(j); err != nil {
				return err
			}
			w.followCountries(ctx)
		case p := <-w.feed.pages:
			w.applyPage(p)
		case <-time.After(w.idleTime()):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// idleTime returns how long the loop may wait if nothing happens.
func (w *Watch) idleTime() time.Duration {
	idle := checkListEvery
	if w.env.TableMode {
		idle = heartbeatEvery
	}
	if w.rounds.running {
		return idle
	}
	return min(idle, time.Until(w.rounds.next))
}
