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

// This file finds a passport whose chain of moves is broken. Normally each country that a passport has moved out of points to the
// next country. A country that has left the federation can no longer be queried, and breaks that chain. The resolver then queries
// all other countries. The country that has left is called the ex-member here.

const (
	searchesAtOnce = 16 // countries that one search queries concurrently
	// searchRequestsPerMinute is the rate limit that all searches share. Requests to the hinted country and to the identifier's
	// country are exempt.
	searchRequestsPerMinute = 6000
)

// Named values for the "budgeted" argument of search.ask.
const (
	rateLimited = true
	exempt      = false
)

// The method search returns the country in which a passport lives. For a passport in transit, it returns the country that the
// passport left last. The search looks up the identifier's hash, first in the hinted country and the identifier's country, and
// then in all others. It uses cached answers that are younger than ttl.
//
// The parameter "refusal" is the error that the caller got for exMember. That error is returned if exMember is only suspended and
// has not left the federation. It is also returned if all other countries prove that they do not have the passport.
func (r *Resolver) search(ctx context.Context, id registry.ID, exMember registry.Country, refusal error, q Query,
	ttl time.Duration) (registry.Country, error) {
	others := remaining(r.trust, exMember)
	if len(others) == 0 {
		return "", refusal
	}
	provedEntries, err := r.store.forCountry(exMember, nil).entries(merkle.RecordKey(string(id)))
	if err != nil {
		return "", err
	}

	s := &search{Resolver: r, id: id, exMember: exMember, provedEntries: provedEntries, ttl: ttl, query: q}
	for _, likely := range []registry.Country{q.Hint, id.Country()} {
		if i := slices.Index(others, likely); i >= 0 && !s.found() {
			others = slices.Concat(others[:i], others[i+1:])
			s.ask(ctx, likely, exempt)
		}
	}
	s.askAll(ctx, others)

	switch {
	// Accept a "moved" answer only if no country has failed, since the passport may have arrived in the country that
	// failed.
	case s.found() || s.best != nil && s.failure == nil:
		return s.best.country, nil
	case s.failure != nil:
		return "", s.failure
	}
	return "", refusal
}

// The type search holds the state of one search for one passport.
type search struct {
	*Resolver
	id            registry.ID
	exMember      registry.Country
	provedEntries uint64 // how many log entries the passport is known to have had in exMember
	ttl           time.Duration
	query         Query

	mu      sync.Mutex // guards the fields below, and is held during each call of Query.Miss
	best    *answer    // the answer with the longest history so far
	failure error      // the error from a country that may have the passport
}

// The method found reports whether a country has proved that the passport lives there.
func (s *search) found() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.best != nil && s.best.Status != registry.Moved
}

// askAll queries the countries in parallel. It cancels the remaining queries once the passport is found, so a slow country causes
// no delay.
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
			s.ask(ctx, country, rateLimited)
			if s.found() {
				cancel()
			}
			return nil
		})
	}
	_ = work.Wait() // s.ask records failures in s.failure
}

// The method ask queries one country, and updates s.best or s.failure. It accepts an answer only if the history shows the move
// out of s.exMember, and includes at least s.provedEntries entries that were logged there. An answer without a history is
// ignored, because any country could falsely claim an erasure, or claim to have deleted the history after a move.
func (s *search) ask(ctx context.Context, country registry.Country, budgeted bool) {
	throttle := func(registry.Country) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		// Check the caller's own limit first. A caller that exceeds its limit must not use up the shared budget.
		if s.query.Miss != nil {
			if err := s.query.Miss(country); err != nil {
				return err
			}
		}
		if wait := s.searches.take(budgeted, s.options.Now()); wait > 0 {
			return &Error{Kind: Unreachable, RetryAfter: wait, Detail: "too many searches: try again later, or give a hint"}
		}
		return nil
	}
	q := Query{Fresh: s.query.Fresh, Linearizable: s.query.Linearizable, Late: s.query.Late, Silence: s.query.Silence,
		byHash: true, Miss: throttle}
	a, err := s.answers.get(ctx, country, s.id, q, s.ttl)

	s.mu.Lock()
	defer s.mu.Unlock()
	if e, ok := errors.AsType[*Error](err); ok && e.Kind != CacheFailed {
		err = s.failureOf(country, e)
	}
	if errors.Is(err, Unverifiable) { // a verification failure takes precedence over outages in other countries
		s.failure = err
	}
	s.failure = cmp.Or(s.failure, err)

	// Openings has the number of entries that the passport had in each country that it has moved out of.
	if err != nil || a.purged() || a.Openings[s.exMember].Count < max(s.provedEntries, 1) {
		return
	}
	if s.best == nil || a.supersedes(s.best) {
		s.best = a
	}
}

// The method supersedes reports whether this answer shows a later state of the passport than the other answer. If both have the
// same Seq, an answer that shows the passport's arrival supersedes one with the status Moved.
func (a *answer) supersedes(other *answer) bool {
	return a.Seq > other.Seq || a.Seq == other.Seq && a.Status != registry.Moved
}

// failureOf converts one country's failure to the search's error. The kind stays Unverifiable only if the country has proved that
// its log has entries for the passport. Without that proof, the country may be unrelated to the passport, so the kind is
// Unreachable.
func (s *search) failureOf(country registry.Country, e *Error) error {
	failure := errorf(Unreachable, "country %s has left the network, and %s may have moved to country %s, "+
		"but the lookup there failed: %v",
		s.exMember, s.id, country, e)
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

// take returns 0 if a request may be sent, and otherwise how long to wait. If "costs" is false, the request is exempt from the
// limit.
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
