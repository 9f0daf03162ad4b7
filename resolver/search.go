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

// This file finds a passport whose chain of moves is broken, because a country on it has left the federation (DESIGN 14).

const (
	searchesAtOnce          = 16   // countries that one search asks at the same time
	searchRequestsPerMinute = 6000 // rate limit over all searches; requests to the hint and the identifier's country are exempt
)

// search returns the country in which a passport lives, or the last one that it was in if it is in transit. It looks up the
// identifier's hash, first in the hinted country and the identifier's own, and then in all others.
//
// refusal is the error that the country left has caused. search returns it if that country is only suspended, or if all
// other countries prove that they do not have the passport.
func (r *Resolver) search(ctx context.Context, id registry.ID, left registry.Country, refusal error, q Query,
	within time.Duration) (registry.Country, error) {
	others := remaining(r.trust, left)
	if len(others) == 0 {
		return "", refusal
	}
	proved, err := r.store.forCountry(left, nil).entries(merkle.RecordKey(string(id)))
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
	proved uint64 // the passport's highest proved entry count in the country that has left
	within time.Duration
	query  Query

	mu      sync.Mutex // also serialises the calls of Query.Miss
	best    *answer    // the answer with the longest history so far
	failure error      // why a country that may have the passport gave no answer
}

func (s *search) found() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.best != nil && s.best.Status != registry.Moved
}

// askAll asks the countries in parallel. It cancels the rest once the passport is found, so a slow country causes no delay.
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

// ask asks one country, and updates s.best or s.failure. It accepts only a history that includes the move out of s.left, with
// all entries that were proved there. An answer without a history is ignored: any country could claim an erasure or a purge.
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
	a, err := s.answers.get(ctx, country, s.id, Query{Fresh: s.query.Fresh, byHash: true, Miss: throttle}, s.within)

	s.mu.Lock()
	defer s.mu.Unlock()
	if e, ok := errors.AsType[*Error](err); ok && e.Kind != CacheFailed {
		err = s.failureOf(country, e)
	}
	if errors.Is(err, Unverifiable) { // takes precedence over the outages of other countries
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

// failureOf converts one country's failure to an error of the search. Unverifiable is kept only if the country has proved
// that it has the passport's hash. Otherwise the country may be unrelated to the passport, and the kind is Unreachable.
func (s *search) failureOf(country registry.Country, e *Error) error {
	failure := errorf(Unreachable, "country %s has left the network, and %s may have moved to country %s, "+
		"but the look-up there failed: %v",
		s.left, s.id, country, e)
	failure.RetryAfter = e.RetryAfter
	if e.Kind == Unverifiable {
		entries, err := s.store.forCountry(country, nil).entries(merkle.RecordKey(string(s.id)))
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

// budget is a fixed-window rate limiter for the requests of searches.
type budget struct {
	mu     sync.Mutex
	minute period
	spent  int
}

// take returns 0 if a request may be sent, and otherwise how long to wait. If costs is false, the request is exempt.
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
	if b.spent >= searchRequestsPerMinute {
		return b.minute.until.Sub(now)
	}
	b.spent++
	return 0
}
