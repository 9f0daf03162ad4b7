package transport

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// BreakAfter is how many records in a row must reach no node to open the breaker.
	BreakAfter = 3

	// The bounds of the backoff. A fault that has ended is still reported for up to LongestPause.
	ShortestPause = time.Second
	LongestPause  = 20 * time.Second

	// A probe that begins this soon after a rejection is part of steady traffic: see expectsFailure.
	steadyGap = 2 * time.Second

	maxFailures = 10_000 // records of one country whose failures are remembered
)

// Breaker is the circuit breaker of one country. It also backs off single records that fail.
//
// Its methods take a scope, which is any comparable value that identifies the caller's configuration. A new configuration may have
// fixed the failures, so a new scope resets the breaker.
type Breaker struct {
	now func() time.Time

	mu        sync.Mutex
	scope     any
	unreached []string          // the records of consecutive fetches that reached no node, up to BreakAfter
	country   outage            // zero while the breaker is closed
	probe     *probe            // the one fetch that runs while the breaker is half open; otherwise nil
	rejected  time.Time         // when the country's pause last rejected a fetch, or a probe in steady traffic ended
	records   map[string]outage // failures of single records
}

type probe struct {
	began time.Time
	done  chan struct{}
}

// Failure is the caller's classification of a fetch. The zero value is a success.
type Failure struct {
	Record  error     // is repeated to callers of the same record; nil if the record needs no backoff
	Country error     // is repeated to all callers once the breaker opens; nil if a node was reached
	Began   time.Time // of the fetch, by the breaker's clock
}

// Rejection is a remembered failure, in place of a fetch.
type Rejection struct {
	Cause      error
	RetryAfter time.Duration
}

func (r *Rejection) Error() string { return r.Cause.Error() }

// outage is a remembered failure. During its pause, no request is sent.
type outage struct {
	cause       error
	since       time.Time
	from, until time.Time // the pause
}

// pausedAt also checks the start of the pause, in case the clock was set back.
func (o outage) pausedAt(now time.Time) bool { return !now.Before(o.from) && now.Before(o.until) }

// continuesAt reports whether the outage probably still lasts. Long after its last pause, nothing shows that.
func (o outage) continuesAt(t time.Time) bool {
	return o.cause != nil && t.Sub(o.until) <= LongestPause
}

// prolonged returns the outage after another failed fetch. The new pause is a quarter of the outage's duration, within the bounds.
// The fault may have ended just after the fetch began, so LongestPause counts from then.
func (o outage) prolonged(cause error, began, now time.Time) outage {
	if !o.continuesAt(began) {
		o.since = now
	}
	pause := min(now.Sub(o.since)/4, LongestPause-now.Sub(began))
	return outage{cause: cause, since: o.since, from: now, until: now.Add(max(pause, ShortestPause))}
}

// IsClosed reports whether the breaker admits fetches freely.
func (b *Breaker) IsClosed() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.unreached) < BreakAfter
}

// IsOpen reports whether the breaker rejects all fetches now.
func (b *Breaker) IsOpen() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.country.pausedAt(b.now())
}

// IsDown reports whether a fetch has recently confirmed an outage. Otherwise the country may well be back.
func (b *Breaker) IsDown(scope any) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.scope == scope && b.country.continuesAt(b.probeStart())
}

// expectsFailure reports whether steady traffic has probed the country after each pause, so that the outage has only just been
// confirmed. After a quiet time, nobody knows whether it has ended.
func (b *Breaker) expectsFailure(scope any) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.scope == scope && b.probeStart().Sub(b.rejected) <= steadyGap
}

func (b *Breaker) probeAge(scope any) (age time.Duration, running bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.probe == nil || b.scope != scope {
		return 0, false
	}
	return b.now().Sub(b.probe.began), true
}

// Admit returns when a fetch may start. After the country's pause, the first fetch is the probe, and the others wait for its result.
// The caller calls done after Report, or in its place. The error is a *Rejection, or that of ctx.
func (b *Breaker) Admit(ctx context.Context, scope any, record string) (done func(), _ error) {
	b.enterScope(scope)
	for {
		p, isOwn, err := b.tryAdmit(record)
		if err != nil {
			return nil, err
		}
		if p == nil || isOwn {
			return func() { b.leave(p) }, nil
		}

		select {
		case <-p.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (b *Breaker) enterScope(scope any) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.scope != scope {
		b.scope = scope
		b.records = map[string]outage{}
		b.close()
	}
}

// tryAdmit returns the running probe, which is nil while the breaker is closed. isOwn says that the caller's fetch is that probe.
func (b *Breaker) tryAdmit(record string) (_ *probe, isOwn bool, _ error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	now := b.now()
	if b.country.pausedAt(now) {
		b.rejected = now
	}
	for _, o := range []outage{b.records[record], b.country} {
		if o.pausedAt(now) {
			return nil, false, &Rejection{o.cause, b.retryAfter(record, now)}
		}
	}

	if len(b.unreached) >= BreakAfter && b.probe == nil {
		b.probe = &probe{began: now, done: make(chan struct{})}
		return b.probe, true, nil
	}
	return b.probe, false, nil
}

// leave ends a fetch. p is nil unless that was a probe.
func (b *Breaker) leave(p *probe) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.probe != p {
		return
	}

	// A probe can end without a report. The next one then follows with no pause, and so with no rejection.
	if p != nil && p.began.Sub(b.rejected) <= steadyGap {
		b.rejected = b.now()
	}
	b.endProbe()
}

// Report updates the breaker with the result of a fetch. It returns for how long the record will now be rejected.
func (b *Breaker) Report(scope any, record string, failure Failure) (retryAfter time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.scope != scope {
		return 0
	}

	now := b.now()
	if failure.Country == nil {
		b.close()
	} else if len(b.unreached) < BreakAfter && !b.hasCounted(record, failure.Began) {
		b.unreached = append(b.unreached, strings.Clone(record))
	}
	if len(b.unreached) >= BreakAfter {
		b.country = b.country.prolonged(failure.Country, failure.Began, now)
	}

	if failure.Record == nil {
		delete(b.records, record)
		return 0
	}
	if len(b.records) >= maxFailures {
		clear(b.records)
	}
	record = strings.Clone(record) // it may be a substring of a large request
	b.records[record] = b.records[record].prolonged(failure.Record, failure.Began, now)
	return b.retryAfter(record, now)
}

// Reached closes the breaker, because the country has given a valid response.
func (b *Breaker) Reached(scope any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.scope == scope {
		b.close()
	}
}

// Forget drops the remembered failure of a record.
func (b *Breaker) Forget(record string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.records, record)
}

// The caller of the remaining methods holds b.mu.

// probeStart returns when the running probe began. Without one it returns now, since the next fetch may be the probe.
func (b *Breaker) probeStart() time.Time {
	if b.probe != nil {
		return b.probe.began
	}
	return b.now()
}

// hasCounted reports whether a record's failure is already known. One record that always fails must not stop its country.
func (b *Breaker) hasCounted(record string, began time.Time) bool {
	return slices.Contains(b.unreached, record) || b.records[record].continuesAt(began)
}

func (b *Breaker) retryAfter(record string, now time.Time) time.Duration {
	return max(b.records[record].until.Sub(now), b.country.until.Sub(now))
}

func (b *Breaker) close() {
	b.unreached = nil
	b.country = outage{}
	b.rejected = time.Time{}
	b.endProbe()
}

func (b *Breaker) endProbe() {
	if b.probe != nil {
		close(b.probe.done)
		b.probe = nil
	}
}
