package transport

import (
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

	maxFailures = 10_000          // records of one country whose failures are remembered
	outageGap   = 5 * time.Minute // a failure that comes this long after the last pause begins a new outage
)

// Breaker is the circuit breaker of one country. It also backs off single records that fail.
//
// Its methods take a scope, which is any comparable value that identifies the caller's configuration. A new configuration may have
// fixed the failures, so a new scope resets the breaker.
type Breaker struct {
	now func() time.Time

	mu        sync.Mutex
	scope     any
	unreached int               // consecutive fetches that reached no node
	country   outage            // zero while the breaker is closed
	records   map[string]outage // failures of single records
}

// Failure is the caller's classification of a fetch. The zero value is a success.
type Failure struct {
	Record  error // is repeated to callers of the same record; nil if the record needs no backoff
	Country error // is repeated to all callers once the breaker opens; nil if a node was reached
}

// Rejection is a remembered failure, in place of a fetch.
type Rejection struct {
	Cause      error
	RetryAfter time.Duration
}

// outage is a remembered failure. During its pause, no request is sent.
type outage struct {
	cause       error
	since       time.Time
	from, until time.Time // the pause
}

// pausedAt also checks the start of the pause, in case the clock was set back.
func (o outage) pausedAt(now time.Time) bool { return !now.Before(o.from) && now.Before(o.until) }

// prolonged returns the outage after another failure. The new pause is a quarter of the outage's duration, within the bounds.
func (o outage) prolonged(cause error, now time.Time) outage {
	if now.Sub(o.until) > outageGap {
		o.since = now
	}
	pause := min(max(now.Sub(o.since)/4, ShortestPause), LongestPause)
	return outage{cause: cause, since: o.since, from: now, until: now.Add(pause)}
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
	return b.scope == scope && b.unreached >= BreakAfter && b.now().Sub(b.country.until) <= LongestPause
}

// Admit returns nil if a fetch may start. When the country's pause has ended, it lets one fetch through, and starts the next pause.
func (b *Breaker) Admit(scope any, record string) *Rejection {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.scope != scope {
		b.scope = scope
		b.unreached = 0
		b.country = outage{}
		b.records = map[string]outage{}
	}

	now := b.now()
	for _, o := range []outage{b.records[record], b.country} {
		if o.pausedAt(now) {
			return &Rejection{o.cause, o.until.Sub(now)}
		}
	}

	if b.unreached >= BreakAfter {
		b.country = b.country.prolonged(b.country.cause, now)
	}
	return nil
}

// Report updates the breaker with the result of a fetch.
func (b *Breaker) Report(scope any, record string, failure Failure) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.scope != scope {
		return
	}

	now := b.now()
	if failure.Country == nil {
		b.unreached = 0
		b.country = outage{}
	} else if _, again := b.records[record]; !again { // one record that always fails must not stop its country
		b.unreached++
		if b.unreached >= BreakAfter {
			b.country = b.country.prolonged(failure.Country, now)
		}
	}

	if failure.Record == nil {
		delete(b.records, record)
		return
	}
	if len(b.records) >= maxFailures {
		clear(b.records)
	}
	record = strings.Clone(record) // it may be a substring of a large request
	b.records[record] = b.records[record].prolonged(failure.Record, now)
}

// Forget drops the remembered failure of a record.
func (b *Breaker) Forget(record string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.records, record)
}
