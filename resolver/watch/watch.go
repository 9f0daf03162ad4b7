// Package watch follows changes for dcann watch. A [Watch] resolves a list of identifiers in rounds, and reports how their
// answers differ from the last ones, which it keeps in a file. A [Journal] reads the entries of one registry.
package watch

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/watch/changes"
)

// Env is what a Watch needs from its caller.
type Env struct {
	Now func() time.Time
	Say func(format string, args ...any) // reports a warning or progress
}

// List is what a Watch resolves. It has each identifier once.
type List struct {
	Batches   []Batch
	Malformed int // rows with other text in place of an identifier
}

func (l List) size() (n int) {
	for _, batch := range l.Batches {
		n += len(batch.IDs)
	}
	return n
}

// Batch is a part of a list whose answers are stored together.
type Batch struct {
	IDs     []registry.ID
	Resolve func(ctx context.Context, note func(Answer) error) error // calls note with the answer for each of IDs
}

// Answer is the result of one lookup. It has a Record or a Refusal.
type Answer struct {
	ID      registry.ID
	Record  *wire.Record
	Status  string // of Record, as the user is to see it
	Refusal *registry.Error

	Report func([]changes.Change) error // is called if the answer differs from the last one
}

// Watch reports the changes of the answers for a list.
type Watch struct {
	env    Env
	list   List
	store  *changes.Store
	shared changes.Shared // only for a list without a name

	missing   map[string]int  // how many had no answer in the last round, by kind
	warned    map[outage]bool // those that have been reported, since their kind of failure began
	untrusted int             // identifiers of the last round whose country the trust file or the zone lacks
}

// Open opens the file with the last answers of a list.
func Open(env Env, list List, state State) (*Watch, error) {
	w := &Watch{env: env, list: list, warned: map[outage]bool{}}
	if err := w.openStore(state); err != nil {
		return nil, err
	}
	return w, nil
}

// Close closes the file with the last answers.
func (w *Watch) Close() error { return w.store.Close() }

// Once runs one round. An outage is no error of the round: see Failure.
func (w *Watch) Once(ctx context.Context) error {
	err := w.round(ctx)
	if ctx.Err() != nil {
		return registry.Errorf(registry.Unavailable, "interrupted")
	}
	return err
}

// shortestRest is the least pause between two rounds that have no interval.
const shortestRest = 5 * time.Second

// Run begins a round at each interval, until ctx ends. If every is 0, it pauses for as long as the last round took. It calls
// rested after each pause.
func (w *Watch) Run(ctx context.Context, every time.Duration, rested func()) error {
	for {
		began := time.Now()
		err := w.round(ctx)
		if ctx.Err() != nil {
			return nil // the usual end of dcann watch
		}
		if err != nil {
			return err
		}

		pause := max(time.Since(began), shortestRest)
		if every > 0 {
			pause = every - time.Since(began)
		}
		timeutil.Sleep(ctx, pause)
		rested()
	}
}
