package resolver

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/internal/follow"
	"github.com/dcann/dcann/resolver/internal/freshness"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// This file gathers the facts about a cached answer, and acts on the verdict of freshness.JudgeCachedResponse.

// absenceTTL is the TTL of a proof that a record does not exist. It is short because a slightly lagging node reports even a newly
// created passport as absent, and that passport's holder is waiting.
const absenceTTL = 2 * time.Second

// The method unexpired returns the cached answer. It returns nil if the answer has expired, or if a later proof has invalidated
// it.
func (c *answerCache) unexpired(s countryStore, id registry.ID, reg Registry, ttl time.Duration, search bool) *answer {
	a, log := s.answer(id, reg.Signers)
	if a == nil {
		return nil
	}

	// If the resolver follows this country's log, new log entries can invalidate the answer early. If the log has no new entry
	// that affects the answer, the answer's TTL is extended.
	changes := c.fetcher.logChangesOf(a, s.stamp)
	if changes.state != nil && !changes.state.unverifiedLeaves && changes.state.reg.trustVersion() == reg.trustVersion() {
		c.extend(a, changes)
	}

	// A search queries every country for one passport, and nearly all countries prove that it is absent. Search requests are
	// rate-limited, so those proofs of absence are cached for longer.
	limits := freshness.AgeLimits{TTL: ttl, AbsenceTTL: absenceTTL, MaxAge: c.options.MaxAge}
	if search {
		limits.AbsenceTTL = DefaultRefresh
	}

	facts := c.factsOf(a, log, reg)
	facts.RecordChanged, facts.ProviderChanged = s.changesOf(a, changes)
	verdict, until := freshness.JudgeCachedResponse(facts, limits)
	if verdict != freshness.Fresh {
		return nil
	}

	a.rejoin = facts.ProviderChanged
	s.stamp.addDependency(period{a.fetched, until}, s.country, reg)
	return a
}

// staleFallback returns the cached answer, marked as stale. The result is nil if that answer must not be used during an outage.
// If any provider has changed, the answer omits the endpoints of all providers in this country.
func (c *answerCache) staleFallback(s countryStore, id registry.ID, reg Registry) *answer {
	defer s.lock(id).Unlock()

	a, log := s.answer(id, reg.Signers)
	if a == nil {
		return nil
	}
	changes := c.fetcher.logChangesOf(a, nil)
	c.extend(a, changes) // measure the answer's age from the last poll

	facts := c.factsOf(a, log, reg)
	if !c.servesInOutage(facts) { // check this first, so that completeCounts never runs for an unusable answer
		return nil
	}
	facts.RecordChanged, facts.ProviderChanged = s.changesOf(a, changes)
	if (facts.RecordChanged || facts.ProviderChanged) && a.Due != nil {
		s.completeCounts(a) // a process may have crashed between writing the answer and its counts
		facts.RecordChanged, facts.ProviderChanged = s.changesOf(a, changes)
	}
	if !c.servesInOutage(facts) {
		return nil
	}

	a.rejoin = facts.ProviderChanged && facts.CanRecomputeEndpoints && facts.Log == freshness.CurrentLog
	for i := range a.Strands {
		if facts.ProviderChanged && a.Strands[i].Provider.Country() == s.country {
			withhold(&a.Strands[i], registry.CountryUnreachable)
		}
	}
	a.Proof.Stale = true
	return a
}

// servesInOutage reports whether an answer with these facts may be served as stale.
func (c *answerCache) servesInOutage(facts freshness.CachedResponseFacts) bool {
	facts.Outage = true
	verdict, _ := freshness.JudgeCachedResponse(facts, freshness.AgeLimits{MaxAge: c.options.MaxAge, MaxStale: c.options.MaxStale})
	return verdict == freshness.Stale
}

// factsOf returns the inputs of freshness.JudgeCachedResponse for a cached answer. It leaves RecordChanged and ProviderChanged
// unset: see changesOf.
func (c *answerCache) factsOf(a *answer, log rollback.CurrentLog, reg Registry) freshness.CachedResponseFacts {
	status := cmp.Or(a.Organisation, new(wire.AccreditationStatus)).Status
	return freshness.CachedResponseFacts{
		Now:                   c.options.Now(),
		Fetched:               a.fetched,
		Sealed:                a.Proof.AsOf.Millis().Time(),
		Absent:                a.Status == "",
		SuspendedOrRevoked:    status == registry.OrgSuspended || status == registry.OrgRevoked,
		Incomplete:            a.outdated(),
		Trust:                 a.trustUnder(reg),
		Log:                   a.logUnder(log),
		Zone:                  c.zoneOf(a.country, reg),
		CanRecomputeEndpoints: a.Extensible != nil,
	}
}

// trustUnder compares the keys that verified a stored answer with those that are trusted now.
func (a *answer) trustUnder(reg Registry) freshness.TrustStatus {
	if bytes.Equal(a.fingerprint, fingerprintOf(a.ID, reg.Signers)) {
		return freshness.SameTrust
	}

	// The signers from the trust file or the root zone have changed. The answer stays valid if all its keys are still trusted,
	// unless the user's own trust file overrides the root zone.
	trusted := trustedKeyHashes(reg.Signers, a.Proof.Origin)
	withdrawn := func(k uint32) bool { return !slices.Contains(trusted, k) }
	if reg.overridesZone || a.Keys == nil || slices.ContainsFunc(a.Keys, withdrawn) {
		return freshness.KeysWithdrawn
	}
	return freshness.KeysStillTrusted
}

func (a *answer) logUnder(log rollback.CurrentLog) freshness.LogStatus {
	switch a.Proof.Origin {
	case log.Origin:
		return freshness.CurrentLog
	case log.Restarted:
		return freshness.PreviousLog
	}
	return freshness.OlderLog
}

func (c *answerCache) zoneOf(country registry.Country, reg Registry) freshness.ZoneStatus {
	switch err := c.fetcher.countries.compareZones(country, reg.Zone); {
	case err == nil:
		return freshness.SameOrOlderZone
	case errors.Is(err, Unverifiable):
		return freshness.ConflictingZone
	}
	return freshness.NewerZone
}

// changesOf reports whether the record (including its strands) or a provider has changed since the answer was fetched.
// It checks the stored counts and the followed log. An unreadable count is treated as a change to the record.
func (s countryStore) changesOf(a *answer, changes logChanges) (record, provider bool) {
	own, all, err := a.sumCounts(s.entries)
	counted := all != a.countSum
	record = err != nil || counted && own != a.Own || changes.own == follow.Changed
	return record, counted || changes.providers == follow.Changed
}
