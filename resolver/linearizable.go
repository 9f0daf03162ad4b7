package resolver

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/internal/transport"
)

// This file implements linearizable fetches. The node holds such a request until the log contains the record's latest changes,
// which can take ten seconds while a witness is slow. That wait must not delay or fail ordinary fetches, which can still succeed.
// Linearizable fetches therefore release their concurrency slots early, fill at most half of the queue, and never report an
// outage to the circuit breaker.

const (
	maxWaiting = transport.MaxQueued / 2

	// waitingAfter is the time after which a linearizable fetch releases its concurrency slot, because its node is probably just
	// waiting for the next checkpoint.
	waitingAfter = 250 * time.Millisecond

	// shortestWait is the minimum timeout of a linearizable attempt. It covers the wait for the next checkpoint.
	shortestWait = 3 * time.Second
)

// timeout returns how long one attempt at one of the registry's nodes may take.
func (r Registry) timeout(o *Options) time.Duration {
	if r.linearizable {
		return max(o.Timeout, shortestWait)
	}
	return o.Timeout
}

// fetchLinearizable fetches a record for Query.Linearizable. If a request times out, the node may be down, or may just be waiting
// for publication. To distinguish the two cases, a timeout is followed by an ordinary fetch. If that fetch succeeds, its answer
// is flagged as late.
func (f *fetcher) fetchLinearizable(ctx context.Context, country registry.Country, id registry.ID, reg Registry, q Query,
	saveAnswer answerSaver) (*answer, *Error) {
	waiting := f.countries.of(country).waiting
	if !waiting.TryAcquire(1) {
		return nil, errorf(Unreachable, "more than %d linearizable lookups are waiting for country %s", maxWaiting, country)
	}
	reg.linearizable = true
	a, failure := f.fetch(ctx, country, id, reg, q, saveAnswer)
	waiting.Release(1)
	if failure == nil || !reg.mayHaveWaited(failure) {
		return a, failure
	}

	reg.linearizable = false
	a, failure = f.fetch(ctx, country, id, reg, q, saveAnswer)
	if failure != nil {
		return nil, failure
	}
	a = a.clone()
	a.late = true
	return a, nil
}

// mayHaveWaited reports whether a fetch may have failed only because it was waiting for publication. Such a failure says nothing
// about the nodes' health.
func (r Registry) mayHaveWaited(failure *Error) bool {
	return r.linearizable && failure != nil && failure.Kind == Unreachable && !failure.rateLimited
}

// checkLate returns a Stale error if the answer is late (see fetchLinearizable), unless q.Late accepts such answers.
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
