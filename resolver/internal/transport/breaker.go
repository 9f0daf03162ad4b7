package transport

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// BreakerThreshold is the number of consecutive failed fetches that opens the breaker. A fetch counts only if it reaches no
	// node, and repeated failures for the same record count once.
	BreakerThreshold = 3

	// The bounds of the backoff. After a fault has ended, callers may still get its error for up to MaxBackoff.
	MinBackoff = time.Second
	MaxBackoff = 20 * time.Second

	// Traffic is considered steady if a probe starts at most steadyGap after a fetch was rejected. See expectsFailure.
	steadyGap = 2 * time.Second

	maxFailures = 10_000 // limit on the number of records in backoff, per country
)

// Breaker is the circuit breaker of one country. It also applies a backoff to single records that fail.
//
// Its methods take a configID, which is any comparable value that identifies the caller's configuration. The breaker calls this
// value its scope. A new scope resets the breaker, because the new configuration may have fixed the failures.
type Breaker struct {
	now func() time.Time

	mu    sync.Mutex
	scope any
	// unreached holds the record IDs of the latest consecutive fetches that reached no node. The breaker opens when the list has
	// BreakerThreshold entries.
	unreached []string
	country   outage // zero while the breaker is closed
	probe     *probe // the one fetch that runs while the breaker is half open; otherwise nil
	// rejected is when the open breaker last rejected a fetch. Under steady traffic, the end of a probe also updates it.
	rejected time.Time
	records  map[string]outage // failures of single records
}

type probe struct {
	began time.Time
	done  chan struct{}
}

// FetchFailure describes the outcome of a fetch, as the caller reports it to the Breaker. The zero value means success.
type FetchFailure struct {
	Record  error     // returned to later callers for the same record; nil if the record needs no backoff
	Country error     // returned to all callers once the breaker opens; nil if a node was reached
	Began   time.Time // start of the fetch, by the breaker's clock
}

// BreakerRejectionError is the error for a fetch that the breaker does not admit. Cause is the earlier failure.
type BreakerRejectionError struct {
	Cause      error
	RetryAfter time.Duration
}

func (r *BreakerRejectionError) Error() string { return r.Cause.Error() }

// outage is a cached failure with a backoff period, the pause, during which no request is sent.
type outage struct {
	cause       error
	since       time.Time
	from, until time.Time // the pause
}

// pausedAt reports whether now is within the pause. It checks the start too, in case the clock was set back.
func (o outage) pausedAt(now time.Time) bool { return !now.Before(o.from) && now.Before(o.until) }

// continuesAt reports whether the outage is assumed to continue at t. An outage is considered over once MaxBackoff has passed
// since the end of its last pause.
func (o outage) continuesAt(t time.Time) bool {
	return o.cause != nil && t.Sub(o.until) <= MaxBackoff
}

// prolonged returns the outage after another failed fetch. The new pause lasts a quarter of the outage's duration so far, and at
// least MinBackoff. Subject to that minimum, it ends at most MaxBackoff after the fetch began, because the fault may have ended
// just after that moment.
func (o outage) prolonged(cause error, began, now time.Time) outage {
	if !o.continuesAt(began) {
		o.since = now
	}
	pause := min(now.Sub(o.since)/4, MaxBackoff-now.Sub(began))
	return outage{cause: cause, since: o.since, from: now, until: now.Add(max(pause, MinBackoff))}
}

// IsClosed reports whether the breaker is closed. Single records may still be in backoff.
func (b *Breaker) IsClosed() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.unreached) < BreakerThreshold
}

// RejectsAllFetches reports whether the breaker rejects all fetches now.
func (b *Breaker) RejectsAllFetches() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.country.pausedAt(b.now())
}

// IsCountryDown reports whether a recent fetch has confirmed that the country is unreachable.
func (b *Breaker) IsCountryDown(configID any) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.scope == configID && b.country.continuesAt(b.probeStart())
}

// expectsFailure reports whether the next or running probe is likely to fail. Under steady traffic, a probe follows each pause,
// so the previous probe has only just confirmed the outage, and another failure is likely. After an idle period, the outage may
// well have ended.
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

// Admit blocks until a fetch may start. After the country's pause, the first fetch is the probe, and the others wait for its
// result. When the fetch ends, the caller must call the returned function, after any call to ReportFetchResult. The error is a
// *BreakerRejectionError or ctx.Err().
func (b *Breaker) Admit(ctx context.Context, configID any, recordID string) (done func(), _ error) {
	b.enterScope(configID)
	for {
		p, isOwn, err := b.tryAdmit(recordID)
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

// tryAdmit is the non-blocking step of Admit. It returns the running probe, or nil while the breaker is closed. isOwn reports
// whether the caller's fetch has become that probe.
func (b *Breaker) tryAdmit(record string) (_ *probe, isOwn bool, _ error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	now := b.now()
	if b.country.pausedAt(now) {
		b.rejected = now
	}
	for _, o := range []outage{b.records[record], b.country} {
		if o.pausedAt(now) {
			return nil, false, &BreakerRejectionError{o.cause, b.retryAfter(record, now)}
		}
	}

	if len(b.unreached) >= BreakerThreshold && b.probe == nil {
		b.probe = &probe{began: now, done: make(chan struct{})}
		return b.probe, true, nil
	}
	return b.probe, false, nil
}

// leave ends an admitted fetch. p is nil unless the fetch was the probe.
func (b *Breaker) leave(p *probe) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.probe != p {
		return
	}

	// The breaker normally detects steady traffic from rejected fetches. But if a probe ends without calling ReportFetchResult,
	// the next probe starts without a pause, and no fetch is rejected. Update b.rejected here, so that the traffic still counts
	// as steady.
	if p != nil && p.began.Sub(b.rejected) <= steadyGap {
		b.rejected = b.now()
	}
	b.endProbe()
}

// ReportFetchResult updates the breaker with the result of a fetch. It returns how long fetches of this record will be rejected.
func (b *Breaker) ReportFetchResult(configID any, recordID string, failure FetchFailure) (retryAfter time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.scope != configID {
		return 0
	}

	now := b.now()
	if failure.Country == nil {
		b.close()
	} else if len(b.unreached) < BreakerThreshold && !b.hasCounted(recordID, failure.Began) {
		b.unreached = append(b.unreached, strings.Clone(recordID))
	}
	if len(b.unreached) >= BreakerThreshold {
		b.country = b.country.prolonged(failure.Country, failure.Began, now)
	}

	if failure.Record == nil {
		delete(b.records, recordID)
		return 0
	}
	if len(b.records) >= maxFailures {
		clear(b.records)
	}
	recordID = strings.Clone(recordID) // recordID may be a substring of a large request
	b.records[recordID] = b.records[recordID].prolonged(failure.Record, failure.Began, now)
	return b.retryAfter(recordID, now)
}

// ReportSuccess closes the breaker. Call it when the country has returned a valid response.
func (b *Breaker) ReportSuccess(configID any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.scope == configID {
		b.close()
	}
}

// ClearRecordFailure clears a record's cached failure and its backoff.
func (b *Breaker) ClearRecordFailure(recordID string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.records, recordID)
}

// The methods below require b.mu to be held.

// probeStart returns the start time of the running probe. If no probe is running, it returns the current time, since
// the next fetch may be the probe.
func (b *Breaker) probeStart() time.Time {
	if b.probe != nil {
		return b.probe.began
	}
	return b.now()
}

// hasCounted reports whether a record's failure has already been counted. A single record that always fails must not
// open the breaker for its whole country.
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
