package resolver

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/internal/transport"
)

// This file has what is particular to a linearizable fetch. Its node holds the request until the log has the record's last
// changes, which can take ten seconds while a witness is slow. Such fetches must not harm the others, which still succeed: they
// give up their slots early, fill at most half of the queue, and tell the circuit breaker of no outage.

const (
	maxWaiting = transport.MaxQueued / 2

	// waitingAfter is when a linearizable fetch gives up its slot, because its node is probably only waiting.
	waitingAfter = 250 * time.Millisecond

	// shortestWait is the least timeout of a linearizable attempt. It covers the wait for the next checkpoint.
	shortestWait = 3 * time.Second
)

// timeout returns how long one attempt at one of the registry's nodes may take.
func (r Registry) timeout(o *Options) time.Duration {
	if r.waits {
		return max(o.Timeout, shortestWait)
	}
	return o.Timeout
}

// fetchLinearizable is fetch for Query.Linearizable. A node that waits in vain looks like one that is down, so an ordinary fetch
// tells the two apart. If that one succeeds, its answer is marked as late.
func (f *fetcher) fetchLinearizable(ctx context.Context, country registry.Country, id registry.ID, reg Registry, q Query,
	saveAnswer answerSaver) (*answer, *Error) {
	waiting := f.countries.of(country).waiting
	if !waiting.TryAcquire(1) {
		return nil, errorf(Unreachable, "more than %d linearizable lookups are waiting for country %s", maxWaiting, country)
	}
	reg.waits = true
	a, failure := f.fetch(ctx, country, id, reg, q, saveAnswer)
	waiting.Release(1)
	if failure == nil || !reg.mayHaveWaited(failure) {
		return a, failure
	}

	reg.waits = false
	a, failure = f.fetch(ctx, country, id, reg, q, saveAnswer)
	if failure != nil {
		return nil, failure
	}
	a = a.clone()
	a.late = true
	return a, nil
}

// mayHaveWaited reports whether the failure of a fetch could come from its wait, and so says nothing about the nodes.
func (r Registry) mayHaveWaited(failure *Error) bool {
	return r.waits && failure != nil && failure.Kind == Unreachable && !failure.rateLimited
}

// checkLate returns the error for a late answer, unless the query accepts one.
func (q Query) checkLate(a *answer) error {
	switch {
	case !a.late:
		return nil
	case q.Late != nil:
		q.Late(a.country)
		return nil
	}

	e := errorf(Stale, "country %s has not published the latest changes of this record in time, so a linearizable lookup "+
		"cannot be proved yet: try again", a.country)
	e.Country = a.country
	e.RetryAfter = time.Second
	return e
}
