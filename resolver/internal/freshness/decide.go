// Package freshness decides whether a resolver may serve a cached answer. Decide is the whole rule. It does no I/O: the resolver
// gathers the facts, in answercache_freshness.go. Package rollback lists what an answer had to satisfy before it was cached.
package freshness

import "time"

// Verdict says what to do with a cached answer.
type Verdict int

// The results of Decide.
const (
	Fetch Verdict = iota // do not serve it
	Fresh                // serve it
	Stale                // serve it, marked as stale
)

// Trust says how the keys that verified an answer relate to those that are trusted now.
type Trust int

// The values of Trust.
const (
	KeysWithdrawn Trust = iota
	KeysKept            // the root zone has changed, but still lists all of them
	SameTrust
)

// Log says which of its country's logs proved an answer. Each restore of a registry starts a new log.
type Log int

// The values of Log.
const (
	OlderLog Log = iota
	PreviousLog
	CurrentLog
)

// Zone says how the root zone that the registry follows relates to the resolver's.
type Zone int

// The values of Zone.
const (
	SplitZone Zone = iota // they contradict each other
	NewerZone
	KnownZone // the same or an earlier one, or there is no root zone
)

// Facts describe one cached answer, and what the resolver has learnt since. The zero Facts yield Fetch.
type Facts struct {
	Now     time.Time
	Fetched time.Time // or the time of the last poll that found no change in a followed log
	Sealed  time.Time // the registry's signed timestamp, in whole milliseconds

	Outage bool // the country cannot give a current proof

	Absent     bool // the answer proves that the record does not exist
	Sanctioned bool // the record is a suspended or revoked organisation
	Incomplete bool // an earlier release stored the answer without fields that this release needs

	Trust Trust
	Log   Log
	Zone  Zone

	RecordChanged   bool // a later change to the record or one of its strands is known
	ProviderChanged bool // a later change to the provider of a strand is known
	CanRejoin       bool // the answer has what is needed to recompute that provider's endpoints
}

// Limits are the greatest ages of an answer.
type Limits struct {
	TTL        time.Duration // since the fetch
	AbsenceTTL time.Duration // the same for a proof of absence, if that is shorter
	MaxAge     time.Duration // since the seal
	MaxStale   time.Duration // since the fetch and the seal, during an outage
}

// Decide returns what to do with a cached answer. Unless the facts change, Fresh and Stale hold from f.Fetched to just before
// until.
//
// A stale answer survives routine events: a new root zone that keeps its keys, one restore, and a change to a provider. In the
// last case, the caller must withhold that provider's endpoints.
func Decide(f Facts, l Limits) (_ Verdict, until time.Time) {
	refuted := f.RecordChanged || f.Trust == KeysWithdrawn || f.Log == OlderLog || f.Zone == SplitZone
	superseded := f.Trust != SameTrust || f.Log != CurrentLog || f.Zone != KnownZone
	lacksData := f.Incomplete || f.ProviderChanged && !f.CanRejoin

	var verdict Verdict
	switch {
	case refuted:
		return Fetch, time.Time{}
	case f.Outage && f.Absent: // an absence is returned as an error, which cannot be marked as stale
		return Fetch, time.Time{}
	case f.Outage && f.Sanctioned:
		verdict, until = Stale, f.expiry(l.MaxAge, l.MaxAge)
	case f.Outage:
		verdict, until = Stale, f.expiry(l.MaxStale, l.MaxStale)
	case superseded, lacksData:
		return Fetch, time.Time{}
	case f.Absent:
		verdict, until = Fresh, f.expiry(min(l.TTL, l.AbsenceTTL), l.MaxAge)
	default:
		verdict, until = Fresh, f.expiry(l.TTL, l.MaxAge)
	}

	clockSetBack := f.Now.Before(f.Fetched) // so the answer's age is unknown
	if clockSetBack || !f.Now.Before(until) {
		return Fetch, time.Time{}
	}
	return verdict, until
}

// expiry returns the first moment at which the fetch is ttl old, or the seal is older than maxAge.
func (f Facts) expiry(ttl, maxAge time.Duration) time.Time {
	sealExpires := f.Sealed.Add(maxAge.Truncate(time.Millisecond) + time.Millisecond)
	return f.Fetched.Add(min(ttl, sealExpires.Sub(f.Fetched)))
}
