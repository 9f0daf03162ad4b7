package resolver

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/flight"
	"github.com/dcann/dcann/resolver/internal/rollback"
	"github.com/dcann/dcann/resolver/internal/transport"
)

// This file caches verified answers. Package freshness decides when a cached answer may be used:
//
// Normally an answer is used until its TTL ends. While its country is unreachable, the answer is used for longer, as a "fallback"
// that is marked as stale. In both cases the answer must agree with the stored counts. Each record, strand (pointer to a vault)
// and provider has a count: the highest number of log entries that has been proved for it. A count that has risen reveals a
// change that the answer lacks.
//
// Throughout, reg describes the registry that is queried, and lists its nodes and trusted keys. These keys come from a trust file
// or from the root zone. The root zone is the signed list of all countries. An answer with an empty Status proves that the record
// does not exist.

// answerCache is the middle layer. It returns one country's answer about one record, and calls the fetcher on a cache miss.
// Only answerCache reads and writes the namespace Answers.
type answerCache struct {
	trust   Trust
	options Options
	store   *store
	fetcher *fetcher

	flights *flight.Group[*answer]
	fresh   *flight.QueueingGroup[*answer]
}

func newAnswerCache(trust Trust, f *fetcher) *answerCache {
	return &answerCache{trust: trust, options: f.options, store: f.store, fetcher: f,
		flights: flight.NewGroup[*answer](f.runner), fresh: flight.NewQueueingGroup[*answer](f.runner, Unreachable)}
}

// The method get returns one country's answer about a record. It uses a cached answer that is younger than ttl. If there is none,
// it asks the country's nodes. During an outage it falls back to a stale answer.
func (c *answerCache) get(ctx context.Context, country registry.Country, id registry.ID, q Query,
	ttl time.Duration) (*answer, error) {
	reg, err := c.trust.Registry(ctx, country)
	if err != nil {
		q.Stamp.invalidate()
		return nil, classify(err)
	}

	cacheable := c.mayUseCache(q)
	if cacheable {
		a := c.unexpired(c.store.forCountry(country, q.Stamp), id, reg, ttl, q.byHash)
		if a != nil && c.fetcher.followers.canServe(q.After, a) {
			return c.fetcher.followers.withWatch(q.After, a.withZoneStatus(reg), reg), nil
		}
	}

	// A Stamp lets the caller reuse a result, like an ETag, but only a result that came from the cache. This is a cache miss.
	q.Stamp.invalidate()
	t := c.fetcher.transportOf(country)
	silent, probing := t.SilenceDuringProbe(reg.Signers, reg.Nodes)
	if cacheable && t.Breaker.IsCountryDown(reg.Signers) {
		if fallback := c.staleFallback(c.store.forCountry(country, nil), id, reg); fallback != nil {
			if !probing {
				_, _ = c.startFetch(ctx, country, id, reg, q) // this fetch becomes the circuit breaker's probe, if one is due
			}
			return fallback.withZoneStatus(reg), nil
		}
	}

	// The circuit breaker's probe tests whether the country is reachable again. If the probe has had no response for q.Silence,
	// fail at once. Otherwise each lookup of a batch would wait that long again.
	if q.Silence > 0 && silent >= q.Silence {
		return c.afterFailure(ctx, country, id, reg, q, flight.ErrUnfinished)
	}

	fetch, err := c.startFetch(ctx, country, id, reg, q)
	if err != nil {
		return nil, err
	}

	waiting, stop := q.limitWait(ctx, t, reg)
	defer stop()
	a, err := fetch.Wait(waiting)
	if err != nil {
		return c.afterFailure(ctx, country, id, reg, q, err)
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
	return c.fetcher.followers.withWatch(q.After, a.clone().withZoneStatus(reg), reg), nil
}

// limitWait returns the context in which a caller waits for its fetch. During a confirmed outage, a single lookup gives up early
// if the breaker's probe gets no response. A lookup in a batch waits for the result, because the batch's last retry must find out
// whether the outage has ended.
func (q Query) limitWait(ctx context.Context, t *transport.CountryState, reg Registry) (_ context.Context, stop func()) {
	switch {
	case q.Silence > 0:
		return t.CancelWhenNodesSilent(ctx, q.Silence, reg.Nodes...)
	case q.Batch != nil || q.forBatch:
		return ctx, func() {}
	}
	return t.WithProbeTimeout(ctx, reg.Signers, reg.Nodes)
}

// isSuperseded reports whether a later change to an answer's record, strands or providers has been proved.
func (c *answerCache) isSuperseded(a *answer) bool {
	_, all, err := a.sumCounts(c.store.forCountry(a.country, nil).entries)
	return err != nil || all > a.countSum
}

// mayUseCache reports whether a cached answer can serve a query.
func (c *answerCache) mayUseCache(q Query) bool {
	return c.options.Refresh > 0 && !q.Fresh && !q.past()
}

// afterFailure returns a stale cached answer if err is an outage and such an answer exists. Otherwise it converts err
// to the error for the caller.
func (c *answerCache) afterFailure(ctx context.Context, country registry.Country, id registry.ID, reg Registry, q Query,
	err error) (*answer, error) {
	if errors.Is(err, flight.ErrUnfinished) {
		unfinished := c.fetcher.unfinishedError(country, reg)
		if q.Linearizable {
			unfinished.Detail += "; a linearizable lookup also waits until the record's latest changes are published"
		}
		err = unfinished
	}
	failure := new(*classify(err))
	failure.Country = country

	if c.mayUseCache(q) && failure.Kind.outage() {
		reg, _ = c.reloadTrust(ctx, country, reg) // another call may just have stored an answer under a newer root zone
		if a := c.staleFallback(c.store.forCountry(country, nil), id, reg); a != nil {
			return a.withZoneStatus(reg), nil
		}
	}
	return nil, failure
}

// hasUnexpired cheaply predicts whether the cache holds an unexpired answer for id. It checks only the fetch time, unless the
// resolver follows the country's log.
func (c *answerCache) hasUnexpired(country registry.Country, id registry.ID) bool {
	s := c.store.forCountry(country, nil)
	ttl := c.options.Refresh
	if c.fetcher.followers.of(country) != nil {
		reg, err := c.trust.Registry(c.fetcher.runner.Context(), country)
		const search = false
		return err == nil && c.unexpired(s, id, reg, ttl, search) != nil
	}

	key := s.answerKey(id)
	raw, _ := s.Get(Answers, key)
	if raw == nil {
		raw, _ = c.store.absent.Get(Answers, key)
		ttl = min(ttl, absenceTTL)
	}
	return len(raw) > fingerprintSize && c.options.Now().Sub(fetchedOf(raw)) < ttl
}

// The method distrust evicts an answer that depends on a node's unproved claim. The next fetch starts at another node.
func (c *answerCache) distrust(country registry.Country, id registry.ID) {
	_ = c.store.forCountry(country, nil).dropAnswer(id) // if this fails, the answer still expires
	c.fetcher.useNextNode(c.fetcher.runner.Context(), c.trust, country)
}

// forget evicts a record's cached history and answers, in the given countries and in every country that this process has
// contacted.
func (c *answerCache) forget(id registry.ID, countries ...registry.Country) (err error) {
	f := c.store.generations.of(id)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.number++
	c.fetcher.historyCache.drop(merkle.RecordKey(string(id)))

	for country, state := range c.fetcher.countries.all() {
		countries = append(countries, country)
		state.transport.Breaker.ClearRecordFailure(string(id))
	}
	for _, country := range countries {
		err = errors.Join(err, c.store.forCountry(country, nil).dropAnswer(id))
	}
	return cacheError(Answers, keyOf(string(id)), err)
}

// The method answer returns the cached answer, and the country's current log. The answer is nil if none is cached. It is also nil
// if there is evidence of a fork, either in the log that proved the answer or in the current log.
func (s countryStore) answer(id registry.ID, signers *proof.Trust) (a *answer, log rollback.CurrentLog) {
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

// putAnswer caches an answer. It ignores errors, because a failure to cache only causes another fetch.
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
			s.of.versions[slotOf(key)].Add(1) // a write to the negative cache bypasses the version counters
		}
	}
	return err
}

func (s countryStore) answerKey(id registry.ID) Key {
	return SubjectKey(s.country, merkle.RecordKey(string(id)))
}
