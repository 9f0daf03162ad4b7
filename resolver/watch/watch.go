// Package watch follows changes for dcann watch. A [Watch] resolves a list of identifiers, and reports how their answers differ
// from the last ones, which it keeps in a file. A [Journal] reads the entries of one registry.
//
// Start at Watch.run. A row is resolved in rounds (round.go), unless the verified change feed covers it (feed.go). The file has
// only answers, and each is stored after its changes were reported. Every run begins with a whole round, so a kill loses nothing.
package watch

import (
	"context"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/watch/recorddiff"
)

// Env is what a Watch needs from its caller.
type Env struct {
	Now    func() time.Time
	Say    func(format string, args ...any) // reports a warning or progress
	Report func(Event) error                // writes a line of the output

	// Resolve returns the answers of a request, in its order. If the whole request fails, it returns those that it has got,
	// and the error. Up to three calls run at once.
	Resolve func(context.Context, Request) ([]Answer, error)

	// NextRound is called before each round but the first.
	NextRound func()

	// Feed is the resolver behind Resolve. The Watch chooses the countries that it follows. It is nil if nothing is verified.
	Feed *resolver.Resolver

	// Reread returns the list again. It is called when a file in State.Lists has changed, if all of them are regular files.
	Reread func() (List, error)

	Every time.Duration // between the starts of two rounds; if 0, each pause is as long as a round takes
	Table bool          // report all kinds of Event, and not only the results that have changes
}

// Watch reports the changes of the answers for a list. Only the goroutine of Run or Once uses its fields.
type Watch struct {
	env    Env
	store  *recorddiff.Store
	shared recorddiff.Shared // only for a list without a name

	list   watchedList
	rounds rounds
	feed   feed

	jobs     map[priority]*job // the lookups under way
	finished chan *job
	workers  sync.WaitGroup
}

// Open opens the file with the last answers of a list.
func Open(env Env, list List, state State) (*Watch, error) {
	w := &Watch{env: env, jobs: map[priority]*job{}, finished: make(chan *job, len(priorities))}
	w.rounds = rounds{first: map[string]int{}, warned: map[outage]bool{}}
	w.list.files = lastingFiles(state.Lists)
	w.list.replace(list, inRound)
	if err := w.openStore(state); err != nil {
		return nil, err
	}
	return w, nil
}

// Close closes the file with the last answers.
func (w *Watch) Close() error { return w.store.Close() }

// Once runs one round of the list as it was opened. An outage is no error of the round: see Failure.
func (w *Watch) Once(ctx context.Context) error {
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
		return nil // the usual end of dcann watch
	}
	return err
}

// run is the event loop. Lookups and the wait for the feed run beside it, so that a slow country delays no heartbeat.
func (w *Watch) run(ctx context.Context, isDone func() bool) error {
	defer w.workers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	if err := w.tellTable(Event{Kind: Start}); err != nil {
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
			if ctx.Err() != nil { // its lookups were cancelled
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
	if w.env.Table {
		idle = heartbeatEvery
	}
	if w.rounds.running {
		return idle
	}
	return min(idle, time.Until(w.rounds.next))
}
