package resolver

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/plumbing/errtext"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// This file keeps one country from slowing down the others, and a resolver from flooding a country (DESIGN 14). Each country
// has a limit on concurrent fetches, and a circuit breaker. Failures of single records are backed off separately.

const (
	fetchesAtOnce = 128  // for one country; at 300 ms, that is 420 lookups a second, and a third of that at 2% loss
	fetchesQueued = 1024 // for one country, running or waiting

	breakAfter  = 3      // fetches in a row that reach no node
	maxFailures = 10_000 // records of one country whose failures are remembered

	// The bounds of the backoff. A fault that has passed is still reported for up to longestPause.
	shortestPause = time.Second
	longestPause  = 20 * time.Second

	outageGap = 5 * time.Minute // a failure that comes this long after the last pause begins a new outage
)

func timeoutError(country registry.Country) *Error {
	return errorf(Unreachable, "no node of country %s has answered in time", country)
}

// guard is the concurrency limit and the circuit breaker of one country.
type guard struct {
	slots  chan struct{} // semaphore for running fetches
	long   chan struct{} // semaphore for the one fetch that may buffer a history of many pages
	queued atomic.Int64  // fetches that are running or waiting
	groups atomic.Int64  // bulk requests whose responses the batches hold in memory

	mu        sync.Mutex
	signers   *proof.Trust           // the keys that were trusted when the failures below happened
	unreached int                    // consecutive fetches that reached no node
	country   outage                 // the open breaker, if any
	records   map[registry.ID]outage // failures of single records
}

func (f *fetcher) guardOf(country registry.Country) *guard {
	known, ok := f.guards.Load(country)
	if !ok {
		known, _ = f.guards.LoadOrStore(country, &guard{slots: make(chan struct{}, fetchesAtOnce), long: make(chan struct{}, 1)})
	}
	return known.(*guard)
}

// takeSlot waits for a place among the running fetches. A fetch outlives its caller, so the wait needs a limit of its own.
func (g *guard) takeSlot(ctx context.Context, limit time.Duration) bool {
	if ctx.Err() != nil {
		return false
	}

	select {
	case g.slots <- struct{}{}:
		return true
	case <-time.After(limit):
	case <-ctx.Done():
	}
	return false
}

// takeLong waits for the right to buffer a long history, which bounds memory. It implements client.Options.Long.
func (g *guard) takeLong(ctx context.Context) (done func(), _ error) {
	select {
	case g.long <- struct{}{}:
		return func() { <-g.long }, nil
	case <-ctx.Done():
		return nil, registry.Errorf(registry.Unavailable, "the resolver is busy fetching another long record history "+
			"from this country")
	}
}

// isOpen reports whether the circuit breaker is open.
func (g *guard) isOpen(now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.country.pause.has(now)
}

// isDown reports whether the breaker is open or half open. If no fetch has confirmed the outage lately, the country may
// well be back, and a caller should wait for its answer.
func (g *guard) isDown(signers *proof.Trust, now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.signers == signers && g.unreached >= breakAfter && now.Sub(g.country.pause.until) <= longestPause
}

// outage is a cached failure. During the pause, callers get the failure and no request is sent.
type outage struct {
	failure Error
	since   time.Time
	pause   period
}

// prolonged returns the outage after another failure. The new pause is a quarter of the outage's duration, within the bounds.
func (o outage) prolonged(failure Error, now time.Time) outage {
	// If the last pause ended long ago, nothing shows that the outage has lasted in between. Count this as a new one.
	if now.Sub(o.pause.until) > outageGap {
		o.since = now
	}
	backoff := min(max(now.Sub(o.since)/4, shortestPause), longestPause)
	return outage{failure, o.since, period{now, now.Add(backoff)}}
}

// admit returns nil if a fetch may start, and otherwise the cached failure. When the country's pause has ended, the breaker
// is half open: admit lets one fetch through, and starts the next pause.
func (g *guard) admit(id registry.ID, signers *proof.Trust, now time.Time) *Error {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.signers != signers { // the trusted keys have changed, which may have fixed the failures
		g.signers = signers
		g.unreached = 0
		g.country = outage{}
		g.records = map[registry.ID]outage{}
	}

	for _, o := range []outage{g.records[id], g.country} {
		if o.pause.has(now) {
			o.failure.RetryAfter = o.pause.until.Sub(now)
			return &o.failure
		}
	}

	if g.unreached >= breakAfter {
		g.country = g.country.prolonged(g.country.failure, now)
	}
	return nil
}

// recordResult updates the breaker with the result of a fetch. failure is nil for a success.
func (g *guard) recordResult(id registry.ID, signers *proof.Trust, failure *Error, now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.signers != signers { // the trusted keys have changed during the fetch
		return
	}

	// Update the country's breaker. Any answer closes it. Only a record's first failure counts towards opening it.
	if failure == nil || failure.Kind != Unreachable || failure.partial {
		g.unreached = 0
		g.country = outage{}
	} else if _, again := g.records[id]; !again { // one record that always fails must not stop its country
		g.unreached++
		if g.unreached >= breakAfter { // the text goes to other callers, so it names no record
			general := errorf(Unreachable, "no node of this country has returned a proof recently%s", errtext.CauseSuffix(failure))
			general.UnknownLog = failure.UnknownLog
			g.country = g.country.prolonged(*general, now)
		}
	}

	// Update the record's backoff. Failures of severity 0, such as a broken cache, are not the nodes' fault and get none.
	if failure == nil || severity[failure.Kind] == 0 {
		delete(g.records, id)
		return
	}
	if len(g.records) >= maxFailures {
		clear(g.records)
	}
	// Clone id, which may be a substring of a large request.
	g.records[registry.ID(strings.Clone(string(id)))] = g.records[id].prolonged(*failure, now)
}

// forget drops the remembered failure of a record.
func (g *guard) forget(id registry.ID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.records, id)
}
