package resolver

import (
	"bytes"
	"context"
	"fmt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/internal/flight"
)

// This file handles cache misses. It decides which callers share a fetch, and caches the result.

// startFetch starts a fetch for a query, or joins another caller's fetch. It fails only if Query.Miss returns an error.
func (c *answerCache) startFetch(ctx context.Context, country registry.Country, id registry.ID, reg Registry,
	q Query) (*flight.Flight[*answer], error) {
	// A Fresh lookup in a batch does not share its fetch, because the fetch may use a prefetched bundle. That bundle could
	// predate another Fresh lookup that joins the fetch, and so be too old for it.
	sharesFresh := q.Fresh && q.Batch == nil
	if sharesFresh {
		if next := c.fresh.QueuedFlight(c.fetchName(country, id, reg, q)); next != nil {
			return next, nil
		}
	}

	// Let the caller's rate limit refuse the request. Skip this while the circuit breaker is open, since no request is sent then.
	if q.Miss != nil && !c.fetcher.transportOf(country).Breaker.RejectsAllFetches() {
		if err := q.Miss(country); err != nil {
			return nil, err
		}
	}

	began := c.store.generations.generation(id)
	q.Since = bytes.Clone(q.Since) // the fetch can outlive the call
	fetch := flight.New(func(ctx context.Context) (_ *answer, err error) {
		defer recoverAs(&err, country)
		return c.fetch(ctx, country, id, reg, q, began)
	})

	switch {
	// If the context has ended, the fetch is not started, so waiting for it fails at once.
	case ctx.Err() != nil:
		return fetch, nil
	case sharesFresh:
		return c.fresh.JoinOrEnqueue(c.fetchName(country, id, reg, q), fetch), nil
	case q.Fresh || q.past() || c.options.Refresh < 0:
		return fetch.Start(c.fetcher.runner), nil
	}
	return c.flights.JoinOrStart(c.fetchName(country, id, reg, q), fetch), nil
}

// fetchName returns the key under which calls share a fetch. Two calls get the same key if they have the same query, trusted keys
// and generation. Forget increments the generation, so later calls get a new key.
func (c *answerCache) fetchName(country registry.Country, id registry.ID, reg Registry, q Query) string {
	sum := reg.Signers.Sum()
	generation := c.store.generations.generation(id).number
	return fmt.Sprintf("%s %s %x %d %q %d %t %t %x", country, id, sum[:], generation, q.Version, int64(q.Time), q.byHash, q.Linearizable,
		q.Since)
}

// The method fetch calls the fetcher and caches the answer. If the fetched answer is invalid, the method evicts the cached
// answer. During an outage, the cached answer stays.
func (c *answerCache) fetch(ctx context.Context, country registry.Country, id registry.ID, reg Registry, q Query,
	began generation) (*answer, error) {
	q.began = began
	fetch := c.fetcher.fetch
	if q.Linearizable {
		fetch = c.fetcher.fetchLinearizable
	}

	a, failure := fetch(ctx, country, id, reg, q, c.answerSaver(id, reg, began))
	if failure != nil && mayBeOldTrust(failure) {
		if reloaded, changed := c.reloadTrust(ctx, country, reg); changed {
			a, failure = fetch(ctx, country, id, reloaded, q, c.answerSaver(id, reloaded, began))
		}
	}

	if failure == nil {
		return a, nil
	}
	if failure.Kind == Unverifiable || failure.Kind == CacheFailed {
		_ = c.store.forCountry(country, nil).dropAnswer(id) // ignore this error: the fetch's error is more useful to the caller
	}
	return nil, failure
}

// mayBeOldTrust reports whether a failure could be caused by the replacement of the root zone or trust file during the fetch.
func mayBeOldTrust(failure *Error) bool {
	return failure.Kind.outage() || failure.Kind == Unverifiable && failure.Lie == nil
}

// answerSaver returns the function that caches the answers from a fetch of the given record. That function stores nothing if
// Forget was called after the fetch began.
//
// A fetch can also prove records that were not requested, such as a provider's. The answer for such a record is stored only if it
// supersedes a cached answer.
//
// A partial answer is one that lacks a provider's proof. It does not replace a cached answer that could still be served during an
// outage, unless the record or its strands have changed.
func (c *answerCache) answerSaver(id registry.ID, reg Registry, began generation) answerSaver {
	return func(a *answer, requested bool) {
		replacesNothing := !requested && a.Due == nil // Due is nil if no entry count has risen, or on a record's first proof
		if c.options.Refresh <= 0 || replacesNothing {
			return
		}

		s := c.store.forCountry(a.country, nil)
		generation := began
		if a.ID != id {
			generation = c.store.generations.generation(a.ID)
		}

		generation.ifCurrent(func() {
			if !requested || a.partial {
				stored, log := s.answer(a.ID, reg.Signers)
				if !requested && stored == nil {
					return
				}
				if stored != nil && c.servesInOutage(c.factsOf(stored, log, reg)) && stored.sameOwn(a) {
					return
				}
			}

			kept := *a
			// Store a partial answer with a sum of zero, which never matches the stored counts. The answer is then served only
			// during an outage, with its strands withheld.
			if a.partial {
				kept.countSum = 0
				kept.Extensible = nil
			}
			s.putAnswer(&kept, reg.Signers)
		})
	}
}

// The method bundle fetches a record's history with its proofs. The result is not cached. An invalid bundle evicts the cached
// answer.
func (c *answerCache) bundle(ctx context.Context, country registry.Country, id registry.ID, version registry.OpID,
	q Query) (pages []byte, err error) {
	reg, err := c.trust.Registry(ctx, country)
	if err != nil {
		return nil, classify(err)
	}
	if q.Miss != nil {
		if err := q.Miss(country); err != nil {
			return nil, err
		}
	}

	reg.linearizable = q.Fresh || q.Linearizable
	saveAnswer := c.answerSaver(id, reg, c.store.generations.generation(id))
	found, failure := c.fetcher.askGuarded(ctx, country, id, reg, func(ctx context.Context, l *lookup) (err error) {
		l.saveAnswer = saveAnswer
		l.found.pages, err = l.wholeBundle(ctx, id, version)
		l.found.lost = len(l.lost) > 0
		return err
	})

	// A restore has lost a change, but only to a strand or its provider. The record's answer therefore stays cached, with that
	// strand withheld.
	if failure == nil && found.lost {
		return nil, errorf(Unverifiable, "the proof of %s is incomplete: "+
			"a change to a strand or its provider was lost when the registry was restored. "+
			"Whoever made that change must sign it again", id)
	}
	if failure == nil {
		return found.pages, nil
	}
	if failure.Kind == Unverifiable {
		_ = c.store.forCountry(country, nil).dropAnswer(id) // ignore this error: the fetch's error is more useful to the caller
	}
	return nil, failure
}

// reloadTrust reads a country's Registry from the Trust again. If the trusted keys and the root zone are unchanged, it returns
// (before, false).
func (c *answerCache) reloadTrust(ctx context.Context, country registry.Country, before Registry) (_ Registry, changed bool) {
	now, err := c.trust.Registry(ctx, country)
	if err != nil || now.trustVersion() == before.trustVersion() {
		return before, false
	}
	return now, true
}
