package resolver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/internal/flight"
	"github.com/dcann/dcann/resolver/internal/follow"
	"github.com/dcann/dcann/resolver/internal/transport"
)

// This file caches verified answers, and decides when a cached answer may be used:
//
// Normally an answer is used until its TTL ends. While its country is unreachable, it is used for longer, as a "fallback" that
// is marked as stale. In both cases it must agree with the stored counts. A count is the highest number of log entries that
// was proved for a record, or for one of its strands (pointers to vaults) or their providers. A count that has risen reveals a
// change that the answer lacks.
//
// Throughout, home is the registry of the country that is asked: its nodes, and the keys that are trusted for it. These keys
// come from a trust file, or from the root zone, which is the signed list of all countries. An answer with an empty Status
// proves that the record does not exist.

// answerCache is the middle layer. It returns one country's answer about one record, and calls the fetcher on a cache miss.
// Only answerCache reads and writes the namespace Answers.
type answerCache struct {
	trust   Trust
	options Options
	store   *store
	fetcher *fetcher

	flights *flight.Group[*answer]
	fresh   *flight.FreshGroup[*answer]
}

func newAnswerCache(trust Trust, f *fetcher) *answerCache {
	return &answerCache{trust: trust, options: f.options, store: f.store, fetcher: f,
		flights: flight.NewGroup[*answer](f.runner), fresh: flight.NewFreshGroup[*answer](f.runner, Unreachable)}
}

// get returns one country's answer about a record. It uses the cached answer if that is younger than ttl. Otherwise it asks
// the country's nodes. During an outage it falls back to a stale answer.
func (c *answerCache) get(ctx context.Context, country registry.Country, id registry.ID, q Query,
	ttl time.Duration) (*answer, error) {
	home, err := c.trust.Registry(ctx, country)
	if err != nil {
		q.Stamp.invalidate()
		return nil, classify(err)
	}

	cacheable := c.mayUseCache(q)
	if cacheable {
		if a := c.recent(c.store.forCountry(country, q.Stamp), id, home, ttl, q.byHash); a != nil {
			return a.withZoneStatus(home), nil
		}
	}

	// This is a cache miss. Only cached results get a valid Stamp (a kind of ETag).
	q.Stamp.invalidate()
	t := c.fetcher.transportOf(country)
	silent, probing := t.ProbeSilence(home.Signers, home.Nodes)
	if cacheable && t.Breaker.IsDown(home.Signers) {
		if fallback := c.staleFallback(c.store.forCountry(country, nil), id, home); fallback != nil {
			if !probing {
				_, _ = c.startFetch(ctx, country, id, home, q) // this fetch becomes the breaker's probe, if a probe is due
			}
			return fallback.withZoneStatus(home), nil
		}
	}

	// Fail at once if the running probe has already stalled for q.Silence. Otherwise each lookup of a batch would wait
	// that long again.
	if q.Silence > 0 && silent >= q.Silence {
		return c.afterFailure(ctx, country, id, home, q, flight.ErrUnfinished)
	}

	fetch, err := c.startFetch(ctx, country, id, home, q)
	if err != nil {
		return nil, err
	}

	waiting, stop := q.limitWait(ctx, t, home)
	defer stop()
	a, err := fetch.Wait(waiting)
	if err != nil {
		return c.afterFailure(ctx, country, id, home, q, err)
	}
	if err := q.checkLate(a); err != nil {
		return nil, err
	}

	// A shared fetch may have started before this call, so its result can be older than a record that the caller has
	// already seen. In that case, fetch once more: the second fetch starts after this call.
	if cacheable && !q.refetching && c.isSuperseded(a) {
		q.refetching = true
		q.Batch = nil
		q.Miss = nil // the caller's rate limit has already counted this lookup
		return c.get(ctx, country, id, q, ttl)
	}
	return a.clone().withZoneStatus(home), nil
}

// limitWait returns the context in which a caller waits for its fetch. A single lookup fails fast during a confirmed
// outage. A lookup in a batch keeps waiting, because its last retry must find out whether the outage has ended.
func (q Query) limitWait(ctx context.Context, t *transport.Country, home Registry) (_ context.Context, stop func()) {
	switch {
	case q.Silence > 0:
		return t.UntilSilence(ctx, q.Silence, home.Nodes...)
	case q.Batch != nil || q.forBatch:
		return ctx, func() {}
	}
	return t.UntilSilentProbe(ctx, home.Signers, home.Nodes)
}

// isSuperseded reports whether a later change to an answer's record, strands or providers has been proved.
func (c *answerCache) isSuperseded(a *answer) bool {
	_, all, err := a.sumCounts(c.store.forCountry(a.country, nil).entries)
	return err != nil || all > a.counts
}

// mayUseCache reports whether a cached answer can serve a query.
func (c *answerCache) mayUseCache(q Query) bool {
	return c.options.Refresh > 0 && !q.Fresh && !q.past()
}

// afterFailure returns a stale cached answer if err is an outage and such an answer exists. Otherwise it converts err
// to the error for the caller.
func (c *answerCache) afterFailure(ctx context.Context, country registry.Country, id registry.ID, home Registry, q Query,
	err error) (*answer, error) {
	if errors.Is(err, flight.ErrUnfinished) {
		unfinished := c.fetcher.unfinishedError(country, home)
		if q.Linearizable {
			unfinished.Detail += "; a linearizable lookup also waits until the record's latest changes are published"
		}
		err = unfinished
	}
	failure := new(*classify(err))
	failure.Country = country

	if c.mayUseCache(q) && failure.Kind.outage() {
		home, _ = c.reloadTrust(ctx, country, home) // meanwhile, another call may have stored an answer under a newer root zone
		if a := c.staleFallback(c.store.forCountry(country, nil), id, home); a != nil {
			return a.withZoneStatus(home), nil
		}
	}
	return nil, failure
}

// absenceLife is the TTL of a proof that a record does not exist. It is short because a slightly lagging node also
// proves the absence of a newly created passport, whose holder is waiting.
const absenceLife = 2 * time.Second

// recent returns the cached answer. It returns nil if the answer has expired, or if a later proof has invalidated it.
func (c *answerCache) recent(s countryStore, id registry.ID, home Registry, ttl time.Duration, search bool) *answer {
	a, log := s.answer(id, home.Signers)
	if a == nil || a.outdated() {
		return nil
	}
	sameTrustAndLog := bytes.Equal(a.fingerprint, fingerprintOf(id, home.Signers)) && log.Origin == a.Proof.Origin
	if !sameTrustAndLog || c.fetcher.countries.compareZones(s.country, home.Zone) != nil {
		return nil
	}

	// An absence gets a short TTL. The exception is a search, which asks all countries for one passport: it finds an absence
	// in nearly every country, and its requests are rate-limited.
	if a.Status == "" && search {
		ttl = min(ttl, DefaultRefresh)
	} else if a.Status == "" {
		ttl = min(ttl, absenceLife)
	}

	// If the resolver follows this country's log, new log entries can invalidate the answer early, and their absence
	// extends its TTL.
	news := c.fetcher.newsOf(a, s.stamp)
	if news.state != nil && !news.state.doubt && news.state.home.basis() == home.basis() {
		c.extend(a, news)
	}
	good := a.goodFor(ttl, c.options.MaxAge)
	if !good.has(c.options.Now()) {
		return nil
	}

	recordChanged, providerChanged := s.changesOf(a, news)
	if recordChanged || providerChanged && a.Extensible == nil {
		return nil
	}
	a.rejoin = providerChanged

	s.stamp.addDependency(good, s.country, home)
	return a
}

// changesOf reports whether the record (including its strands) or a provider has changed since the answer was fetched.
// It checks the stored counts and the followed log. An unreadable count is treated as a change to the record.
func (s countryStore) changesOf(a *answer, n news) (record, provider bool) {
	own, all, err := a.sumCounts(s.entries)
	counted := all != a.counts
	record = err != nil || counted && own != a.Own || n.own == follow.Changed
	return record, counted || n.providers == follow.Changed
}

// hasRecent cheaply predicts whether recent would return an answer. It checks only the fetch time, unless the country
// is followed.
func (c *answerCache) hasRecent(country registry.Country, id registry.ID) bool {
	s := c.store.forCountry(country, nil)
	ttl := c.options.Refresh
	if c.fetcher.followers[country] != nil {
		home, err := c.trust.Registry(c.fetcher.runner.Context(), country)
		const search = false
		return err == nil && c.recent(s, id, home, ttl, search) != nil
	}

	key := s.answerKey(id)
	raw, _ := s.Get(Answers, key)
	if raw == nil {
		raw, _ = c.store.absent.Get(Answers, key)
		ttl = min(ttl, absenceLife)
	}
	return len(raw) > fingerprintSize && c.options.Now().Sub(fetchedOf(raw)) < ttl
}

// staleFallback returns the cached answer, marked as stale, or nil if it must not be used during an outage.
//
// Routine events do not invalidate a fallback: a new root zone that keeps the answer's keys, a restore of the registry from a
// backup, or a change to a provider's record. In the last case the answer is returned without the endpoints of providers in
// this country, since these may have changed.
func (c *answerCache) staleFallback(s countryStore, id registry.ID, home Registry) *answer {
	defer s.lock(id).Unlock()

	a, log := s.answer(id, home.Signers)
	if a == nil {
		return nil
	}
	news := c.fetcher.newsOf(a, nil)
	c.extend(a, news) // so that its age counts from the last poll
	if !c.usableAsFallback(a, log, home) {
		return nil
	}

	recordChanged, providerChanged := s.changesOf(a, news)
	if (recordChanged || providerChanged) && a.Due != nil { // a process may have crashed between writing the answer and its counts
		s.completeCounts(a)
		recordChanged, providerChanged = s.changesOf(a, news)
	}
	if recordChanged {
		return nil
	}

	a.rejoin = providerChanged && a.Extensible != nil && log.Origin == a.Proof.Origin
	for i := range a.Strands {
		if providerChanged && a.Strands[i].Provider.Country() == s.country {
			withhold(&a.Strands[i], registry.CountryUnreachable)
		}
	}
	a.Proof.Stale = true
	return a
}

// usableAsFallback performs all of staleFallback's checks except the comparison of counts. a may be nil.
func (c *answerCache) usableAsFallback(a *answer, log currentLog, home Registry) bool {
	if a == nil || !c.withinMaxStale(a) || !a.stillTrusted(home) {
		return false
	}
	currentOrPreviousLog := log.Origin == a.Proof.Origin || log.Restarted == a.Proof.Origin
	return currentOrPreviousLog && !errors.Is(c.fetcher.countries.compareZones(a.country, home.Zone), Unverifiable)
}

// withinMaxStale reports whether an answer is recent enough to serve as a fallback. For a suspended or revoked
// organisation, the limit is MaxAge instead of MaxStale. A proof of absence is never a fallback, because it is returned
// as an error, which cannot be marked as stale.
func (c *answerCache) withinMaxStale(a *answer) bool {
	age := c.options.MaxStale
	standing := cmp.Or(a.Organisation, new(wire.Standing)).Status
	if standing == registry.OrgSuspended || standing == registry.OrgRevoked {
		age = c.options.MaxAge
	}
	return a.Status != "" && a.goodFor(age, age).has(c.options.Now())
}

// stillTrusted reports whether a stored answer was verified with the current trust file, or with keys that the current
// root zone still lists.
func (a *answer) stillTrusted(home Registry) bool {
	if bytes.Equal(a.fingerprint, fingerprintOf(a.ID, home.Signers)) {
		return true
	}
	trusted := trustedKeyHashes(home.Signers, a.Proof.Origin)
	withdrawn := func(k uint32) bool { return !slices.Contains(trusted, k) }

	// If the user's trust file overrides the zone (demanded), the fingerprint must match exactly.
	return !home.demanded && a.Keys != nil && !slices.ContainsFunc(a.Keys, withdrawn)
}

// distrust evicts an answer that depends on an unproved claim of a node. The next fetch starts at another node.
func (c *answerCache) distrust(country registry.Country, id registry.ID) {
	_ = c.store.forCountry(country, nil).dropAnswer(id) // if this fails, the answer still expires
	c.fetcher.useNextNode(c.fetcher.runner.Context(), c.trust, country)
}

// forget evicts the answers about a record, for the given countries and for all that this process has contacted.
func (c *answerCache) forget(id registry.ID, countries ...registry.Country) (err error) {
	f := c.store.generations.of(id)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.number++

	for country, state := range c.fetcher.countries.all() {
		countries = append(countries, country)
		state.transport.Breaker.Forget(string(id))
	}
	for _, country := range countries {
		err = errors.Join(err, c.store.forCountry(country, nil).dropAnswer(id))
	}
	return cacheError(Answers, keyOf(string(id)), err)
}

// answer returns the cached answer, and the current log of its country. It returns nil if there is no answer, or if there is
// evidence of a fork against the answer's log or the current log.
func (s countryStore) answer(id registry.ID, signers *proof.Trust) (a *answer, log currentLog) {
	raw := s.rawAnswer(id)
	if raw == nil {
		return nil, log
	}

	a = parseAnswer(raw, s.country, id)
	if _, err := s.read(Logs, keyOf(string(s.country)), &log); a == nil || err != nil {
		return nil, log
	}

	if s.checkEvidence(a.Proof.Origin, signers) != nil {
		return nil, log
	}
	if log.Origin != a.Proof.Origin && s.checkEvidence(log.Origin, signers) != nil {
		return nil, log
	}
	return a, log
}

// rawAnswer returns the stored form of an answer, or nil.
func (s countryStore) rawAnswer(id registry.ID) []byte {
	key := s.answerKey(id)
	raw, _ := s.Get(Answers, key)
	if raw == nil {
		raw, _ = s.of.absent.Get(Answers, key)
	}
	return raw
}

// putAnswer caches an answer. It ignores errors, which only cause another fetch.
func (s countryStore) putAnswer(a *answer, signers *proof.Trust) {
	var cache Cache = s
	if a.Status == "" {
		cache = s.of.absent
	}
	raw := a.marshal(signers)
	_ = cache.Update(Answers, s.answerKey(a.ID), func([]byte) []byte { return raw })
}

// dropAnswer evicts the cached answer, and invalidates the stamps that depend on it.
func (s countryStore) dropAnswer(id registry.ID) error { return s.dropAnswerAt(s.answerKey(id)) }

func (s countryStore) dropAnswerAt(key Key) (err error) {
	for _, cache := range []Cache{s, s.of.absent} {
		if old, unread := cache.Get(Answers, key); old != nil || unread != nil {
			failed := cache.Update(Answers, key, func([]byte) []byte { return nil })
			err = cmp.Or(err, failed)
			s.of.versions[slotOf(key)].Add(1) // the negative cache does not increment the version itself
		}
	}
	return err
}

func (s countryStore) answerKey(id registry.ID) Key {
	return SubjectKey(s.country, merkle.RecordKey(string(id)))
}
