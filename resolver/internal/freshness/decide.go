// Package freshness decides whether a resolver may serve a cached response. The whole rule is in JudgeCachedResponse, which does
// no I/O. The resolver gathers the inputs for that function in answercache_freshness.go. Package rollback lists the checks that a
// response must pass before it is cached.
package freshness

import "time"

// Verdict says what to do with a cached response.
type Verdict int

// The results of JudgeCachedResponse.
const (
	Fetch Verdict = iota // do not serve the cached response
	Fresh                // serve it
	Stale                // serve the cached response, marked as stale
)

// TrustStatus describes how the keys that verified a response relate to the currently trusted keys.
type TrustStatus int

const (
	KeysWithdrawn    TrustStatus = iota
	KeysStillTrusted             // the root zone has changed, but still lists the keys that verified the response
	SameTrust
)

// LogStatus identifies which of a country's logs proved a response. Each restore of a registry starts a new log.
type LogStatus int

const (
	OlderLog LogStatus = iota
	PreviousLog
	CurrentLog
)

// ZoneStatus describes how the registry's version of the root zone relates to the resolver's version.
type ZoneStatus int

const (
	ConflictingZone ZoneStatus = iota // the registry's root zone contradicts the resolver's
	NewerZone
	SameOrOlderZone // the registry's root zone is not newer than the resolver's, or there is no root zone
)

// CachedResponseFacts describe one cached response, and what the resolver has learnt since fetching it. The zero
// CachedResponseFacts yield Fetch.
type CachedResponseFacts struct {
	Now     time.Time
	Fetched time.Time // time of the fetch, or of the last log poll that found no change
	Sealed  time.Time // the registry's signed timestamp, in whole milliseconds

	Outage bool // the registry cannot supply a current proof

	Absent             bool // the response proves that the record does not exist
	SuspendedOrRevoked bool // the record is a suspended or revoked organisation
	Incomplete         bool // the response lacks required fields, because an earlier release stored it

	Trust TrustStatus
	Log   LogStatus
	Zone  ZoneStatus

	RecordChanged         bool // the record or one of its strands is known to have changed since the fetch
	ProviderChanged       bool // a strand's provider is known to have changed since the fetch
	CanRecomputeEndpoints bool // the response has enough data to recompute a changed provider's endpoints
}

// AgeLimits are the maximum ages of a cached response.
type AgeLimits struct {
	TTL        time.Duration // since the fetch
	AbsenceTTL time.Duration // applies to a proof of absence, if it is shorter than TTL
	MaxAge     time.Duration // since the registry's signed timestamp
	MaxStale   time.Duration // replaces TTL and MaxAge during an outage
}

// JudgeCachedResponse returns what to do with a cached response. Unless the facts change, a Fresh or Stale verdict is valid in
// the interval [f.Fetched, validUntil).
//
// During an outage, a response may still be served as stale after these routine events: a new root zone that keeps the response's
// keys, one restore, or a change to a provider. If a provider has changed, the caller must withhold that provider's endpoints.
func JudgeCachedResponse(f CachedResponseFacts, l AgeLimits) (_ Verdict, validUntil time.Time) {
	refuted := f.RecordChanged || f.Trust == KeysWithdrawn || f.Log == OlderLog || f.Zone == ConflictingZone
	superseded := f.Trust != SameTrust || f.Log != CurrentLog || f.Zone != SameOrOlderZone
	lacksData := f.Incomplete || f.ProviderChanged && !f.CanRecomputeEndpoints

	var verdict Verdict
	switch {
	case refuted:
		return Fetch, time.Time{}
	case f.Outage && f.Absent: // an absence is returned as an error, which cannot be marked as stale
		return Fetch, time.Time{}
	case f.Outage && f.SuspendedOrRevoked:
		verdict, validUntil = Stale, f.expiry(l.MaxAge, l.MaxAge)
	case f.Outage:
		verdict, validUntil = Stale, f.expiry(l.MaxStale, l.MaxStale)
	case superseded, lacksData:
		return Fetch, time.Time{}
	case f.Absent:
		verdict, validUntil = Fresh, f.expiry(min(l.TTL, l.AbsenceTTL), l.MaxAge)
	default:
		verdict, validUntil = Fresh, f.expiry(l.TTL, l.MaxAge)
	}

	clockSetBack := f.Now.Before(f.Fetched) // if the clock was set back, the response's age is unknown
	if clockSetBack || !f.Now.Before(validUntil) {
		return Fetch, time.Time{}
	}
	return verdict, validUntil
}

// expiry returns the first moment at which the age of f.Fetched reaches ttl, or the age of f.Sealed exceeds maxAge.
func (f CachedResponseFacts) expiry(ttl, maxAge time.Duration) time.Time {
	sealExpires := f.Sealed.Add(maxAge.Truncate(time.Millisecond) + time.Millisecond)
	return f.Fetched.Add(min(ttl, sealExpires.Sub(f.Fetched)))
}
