package resolver

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// This file finds a passport whose way leads through a country that has left the federation (DESIGN 14).

const (
	searchesAtOnce     = 16   // countries that one search asks at the same time
	questionsPerMinute = 6000 // of all searches together; a hint and the country of birth cost nothing
)

// search returns the remaining country in which a passport lives, or its last one if it is moving. It asks for the
// hash of the subject, first at the hint and the country of birth, and then everywhere. refusal is the error for
// the country left. It is returned if that is only suspended, or if all others prove that the passport is not there.
func (r *Resolver) search(ctx context.Context, id registry.ID, left registry.Country, refusal error, q Query,
	within time.Duration) (registry.Country, error) {
	others := remaining(r.trust, left)
	if len(others) == 0 {
		return "", refusal
	}
	proved, err := r.store.shelves(left, nil).entries(merkle.RecordKey(string(id)))
	if err != nil {
		return "", err
	}
	s := &search{Resolver: r, id: id, left: left, proved: proved, within: within, query: q}
	for _, likely := range []registry.Country{q.Hint, id.Country()} {
		if i := slices.Index(others, likely); i >= 0 && !s.found() {
			others = slices.Concat(others[:i], others[i+1:])
			s.ask(ctx, likely, false)
		}
	}
	s.askAll(ctx, others)
	switch {
	case s.found() || s.best != nil && s.failure == nil:
		return s.best.country, nil
	case s.failure != nil:
		return "", s.failure
	}
	return "", refusal
}

// search is one search for one passport.
type search struct {
	*Resolver
	id     registry.ID
	left   registry.Country
	proved uint64 // how many entries of the passport the log of that country was proved to have
	within time.Duration
	query  Query

	mu      sync.Mutex // also makes the calls of Query.Miss take turns
	best    *answer    // with the longest history
	failure error      // why a country that may have the passport gave no answer
}

func (s *search) found() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.best != nil && s.best.Status != registry.Moved
}

// askAll ends when the passport is found, so that a country that hangs does not hold up the answer.
func (s *search) askAll(ctx context.Context, countries []registry.Country) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var work errgroup.Group
	work.SetLimit(searchesAtOnce)
	for _, country := range countries {
		if s.found() {
			break
		}
		work.Go(func() error {
			s.ask(ctx, country, true)
			if s.found() {
				cancel()
			}
			return nil
		})
	}
	_ = work.Wait() // ask keeps the failures
}

// ask asks one country. Only a history counts that shows how the passport has moved out of the country that has
// left, and that has all entries which were proved there. Any country could claim an erasure or a purged move.
func (s *search) ask(ctx context.Context, country registry.Country, budgeted bool) {
	throttle := func(registry.Country) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.query.Miss != nil { // first, so that a caller beyond its own limit does not use up the budget of all
			if err := s.query.Miss(country); err != nil {
				return err
			}
		}
		if wait := s.searches.take(budgeted, s.options.Now()); wait > 0 {
			return &Error{Kind: Unreachable, RetryAfter: wait, Detail: "too many searches: try again later, or give a hint"}
		}
		return nil
	}
	a, err := s.answers.at(ctx, country, s.id, Query{Fresh: s.query.Fresh, byHash: true, Miss: throttle}, s.within)
	s.mu.Lock()
	defer s.mu.Unlock()
	if e, ok := errors.AsType[*Error](err); ok && e.Kind != CacheFailed {
		err = s.failureOf(country, e)
	}
	if errors.Is(err, Unverifiable) { // it comes before the outages of other countries
		s.failure = err
	}
	s.failure = cmp.Or(s.failure, err)
	if err != nil || a.purged() || a.Openings[s.left].Count < max(s.proved, 1) {
		return
	}
	if s.best == nil || a.supersedes(s.best) {
		s.best = a
	}
}

// supersedes reports whether a shows a later state of a passport than other. At equal length, an arrival beats a departure.
func (a *answer) supersedes(other *answer) bool {
	return a.Seq > other.Seq || a.Seq == other.Seq && a.Status != registry.Moved
}

// failureOf returns what the failure of one country means for the search. A wrong answer counts as one only if
// the country has proved that it has the passport's hash. Any other may have nothing to do with the passport.
func (s *search) failureOf(country registry.Country, e *Error) error {
	failure := errorf(Unreachable, "country %s has left the network, and %s may have moved to country %s, "+
		"but the look-up there failed: %v",
		s.left, s.id, country, e)
	failure.RetryAfter = e.RetryAfter
	if e.Kind == Unverifiable {
		entries, err := s.store.shelves(country, nil).entries(merkle.RecordKey(string(s.id)))
		if err != nil {
			return err
		}
		if entries > 0 {
			failure.Kind = Unverifiable
			failure.Lie = e.Lie
		}
	}
	return failure
}

// budget counts the questions of searches in the present minute.
type budget struct {
	mu     sync.Mutex
	minute period
	spent  int
}

// take returns how long to wait, or 0 if the question may be asked.
func (b *budget) take(costs bool, now time.Time) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.minute.has(now) {
		b.minute = period{now, now.Add(time.Minute)}
		b.spent = 0
	}
	if !costs {
		return 0
	}
	if b.spent >= questionsPerMinute {
		return b.minute.until.Sub(now)
	}
	b.spent++
	return 0
}
