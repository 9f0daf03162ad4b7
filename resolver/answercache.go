package resolver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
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
// Only this file reads and writes the namespace Answers.
type answerCache struct {
	trust   Trust
	options Options
	store   *store
	fetcher *fetcher

	flights singleflight.Group
	flying  sync.RWMutex    // each shared fetch holds a read lock, so that close can wait for them
	life    context.Context // of the shared fetches; cancelled by close
	end     context.CancelFunc
}

func newAnswerCache(trust Trust, f *fetcher) *answerCache {
	c := &answerCache{trust: trust, options: f.options, store: f.store, fetcher: f}
	c.life, c.end = context.WithCancel(context.Background())
	return c
}

// close cancels all shared fetches, and waits for them.
func (c *answerCache) close() {
	c.end()
	c.flying.Lock()
	defer c.flying.Unlock()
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

	cacheable := c.options.Refresh > 0 && !q.Fresh && !q.past()
	if cacheable {
		if a := c.recent(c.store.forCountry(country, q.Stamp), id, home, ttl, q.byHash); a != nil {
			return a.withZoneStatus(home), nil
		}
	}

	// A cache miss. Only cached results get a valid Stamp (a kind of ETag). The caller's hook Miss may veto the request; it
	// is skipped while the circuit breaker is open, since no request is sent then.
	q.Stamp.invalidate()
	if q.Miss != nil && !c.fetcher.guardOf(country).isOpen(c.options.Now()) {
		if err := q.Miss(country); err != nil {
			return nil, err
		}
	}

	a, failure := c.fetchShared(ctx, country, id, home, q)
	if failure == nil {
		return a.withZoneStatus(home), nil
	}

	if cacheable && failure.Kind.outage() {
		home, _ = c.reloadTrust(ctx, country, home) // meanwhile, another call may have stored an answer under a newer root zone
		if a := c.staleFallback(c.store.forCountry(country, nil), id, home); a != nil {
			return a.withZoneStatus(home), nil
		}
	}
	return nil, failure
}

// absenceLife is the TTL of a proved absence. It is short because a node that lags slightly proves the absence of a
// passport that was just created, and its holder is waiting.
const absenceLife = 2 * time.Second

// recent returns the cached answer, or nil if it has expired or something that was proved later invalidates it.
func (c *answerCache) recent(s countryStore, id registry.ID, home Registry, ttl time.Duration, search bool) *answer {
	a, log := s.answer(id, home.Signers)
	if a == nil || a.outdated() {
		return nil
	}
	sameTrustAndLog := bytes.Equal(a.fingerprint, fingerprintOf(id, home.Signers)) && log.Origin == a.Proof.Origin
	if !sameTrustAndLog || c.fetcher.compareZones(s.country, home.Zone) != nil {
		return nil
	}

	// An absence gets a short TTL. The exception is a search, which asks all countries for one passport: it finds an absence
	// in nearly every country, and its requests are rate-limited.
	if a.Status == "" && search {
		ttl = min(ttl, DefaultRefresh)
	} else if a.Status == "" {
		ttl = min(ttl, absenceLife)
	}
	good := a.goodFor(ttl, c.options.MaxAge)
	if _, all, err := a.sumCounts(s.entries); err != nil || all != a.counts || !good.has(c.options.Now()) {
		return nil
	}

	s.stamp.addDependency(good, s.country, home)
	return a
}

// hasRecent cheaply predicts whether recent would return an answer. It checks only the fetch time.
func (c *answerCache) hasRecent(country registry.Country, id registry.ID) bool {
	s := c.store.forCountry(country, nil)
	ttl := c.options.Refresh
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
	if !c.usableAsFallback(a, log, home) {
		return nil
	}

	// own sums the counts of the record and its strands. all also includes the providers.
	own, all, err := a.sumCounts(s.entries)
	if all != a.counts && a.Due != nil { // a process may have crashed between writing the answer and its counts
		s.completeCounts(a)
		own, all, err = a.sumCounts(s.entries)
	}
	changed := all != a.counts
	recordChanged := changed && own != a.Own
	if err != nil || recordChanged {
		return nil
	}

	for i := range a.Strands {
		if changed && a.Strands[i].Provider.Country() == s.country {
			withhold(&a.Strands[i], registry.CountryUnreachable)
		}
	}
	a.Proof.Stale = true
	return a
}

// usableAsFallback makes all checks of staleFallback except that of the counts. a may be nil.
func (c *answerCache) usableAsFallback(a *answer, log currentLog, home Registry) bool {
	if a == nil || !c.withinMaxStale(a) || !a.stillTrusted(home) {
		return false
	}
	currentOrPreviousLog := log.Origin == a.Proof.Origin || log.Restarted == a.Proof.Origin
	return currentOrPreviousLog && !errors.Is(c.fetcher.compareZones(a.country, home.Zone), Unverifiable)
}

// withinMaxStale reports whether an answer is young enough to serve as a fallback. An organisation is never reported as
// suspended or revoked beyond MaxAge. An absence is no fallback: it is returned as an error, which cannot be marked as stale.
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

	// If the user's own trust file overrides the zone (demanded), only an exact match of the fingerprint is enough.
	return !home.demanded && a.Keys != nil && !slices.ContainsFunc(a.Keys, withdrawn)
}

// fetchShared merges concurrent fetches of the same record into one. The fetch continues after its callers have given up,
// so that the next caller finds the answer in the cache.
func (c *answerCache) fetchShared(ctx context.Context, country registry.Country, id registry.ID, home Registry,
	q Query) (*answer, *Error) {
	bypassesCache := q.Fresh || q.past() || c.options.Refresh < 0
	if bypassesCache || ctx.Err() != nil {
		return c.fetch(ctx, country, id, home, q)
	}

	// Calls share a fetch only if they trust the same keys, and no Forget (which raises the generation) came between them.
	sum := home.Signers.Sum()
	name := string(country) + string(id) + string(sum[:]) + strconv.FormatUint(c.store.generations.generation(id).number, 10)
	flight := c.flights.DoChan(name, func() (_ any, err error) {
		defer func() {
			if p := recover(); p != nil { // singleflight would re-panic where no caller can recover, and crash the process
				err = errorf(Unverifiable, "internal error in this resolver while reading an answer from country %s: %v", country, p)
			}
		}()

		growStack()
		c.flying.RLock()
		defer c.flying.RUnlock()

		a, failure := c.fetch(c.life, country, id, home, Query{Batch: q.Batch, byHash: q.byHash})
		if failure != nil {
			return nil, failure
		}
		return a, nil
	})

	select {
	case <-ctx.Done():
		return nil, timeoutError(country)
	case done := <-flight:
		if done.Err != nil {
			return nil, new(*classify(done.Err))
		}
		return done.Val.(*answer).clone(), nil
	}
}

// growStack grows a new goroutine's stack to the size that a fetch needs, in one step. Growing it repeatedly, deep in the
// call chain, costs 5 % of a fetch's time.
//
//go:noinline
func growStack() {
	var frame [24 << 10]byte
	runtime.KeepAlive(&frame)
}

// fetch calls the fetcher and caches the answer. An invalid answer evicts the cached one; an outage does not.
func (c *answerCache) fetch(ctx context.Context, country registry.Country, id registry.ID, home Registry, q Query) (*answer, *Error) {
	began := c.store.generations.generation(id)
	a, failure := c.fetcher.fetch(ctx, country, id, home, q, c.answerSaver(id, home, began))
	if failure != nil && mayBeUnknownKey(failure) {
		if reloaded, changed := c.reloadTrust(ctx, country, home); changed {
			a, failure = c.fetcher.fetch(ctx, country, id, reloaded, q, c.answerSaver(id, reloaded, began))
		}
	}

	if failure != nil && (failure.Kind == Unverifiable || failure.Kind == CacheFailed) {
		_ = c.store.forCountry(country, nil).dropAnswer(id) // failure is the more useful error
	}
	return a, failure
}

// mayBeUnknownKey reports whether a failure could come from a key that was added to the root zone during the fetch.
func mayBeUnknownKey(failure *Error) bool {
	return failure.Kind == Stale || failure.Kind == Unverifiable && failure.Lie == nil
}

// answerSaver returns the function that caches the answers of a fetch of id. It stores nothing if Forget was called after the
// fetch began.
//
// A fetch can also prove records that nobody asked for, such as a provider's. Such an answer is stored only to replace a
// cached one that it makes obsolete. A partial answer, which lacks the proof of a provider, never replaces a usable fallback.
func (c *answerCache) answerSaver(id registry.ID, home Registry, began generation) answerSaver {
	return func(a *answer, asked bool) {
		replacesNothing := !asked && a.Due == nil // Due is set if the answer raises the counts of a known record
		if c.options.Refresh <= 0 || replacesNothing {
			return
		}

		s := c.store.forCountry(a.country, nil)
		generation := began
		if a.ID != id {
			generation = c.store.generations.generation(a.ID)
		}

		generation.ifCurrent(func() {
			if !asked || a.partial {
				stored, log := s.answer(a.ID, home.Signers)
				if !asked && stored == nil {
					return
				}
				if c.usableAsFallback(stored, log, home) && stored.sameOwn(a) {
					return
				}
			}

			kept := *a
			if a.partial { // a sum that never matches: the answer serves only as a fallback, with its strands withheld
				kept.counts = 0
			}
			s.putAnswer(&kept, home.Signers)
		})
	}
}

// bundle fetches a record's history with its proofs, which is not cached. An invalid bundle evicts the cached answer.
func (c *answerCache) bundle(ctx context.Context, country registry.Country, id registry.ID, version registry.OpID,
	q Query) (pages []byte, err error) {
	home, err := c.trust.Registry(ctx, country)
	if err != nil {
		return nil, classify(err)
	}
	if q.Miss != nil {
		if err := q.Miss(country); err != nil {
			return nil, err
		}
	}

	keep := c.answerSaver(id, home, c.store.generations.generation(id))
	found, failure := c.fetcher.askGuarded(ctx, country, id, home, func(ctx context.Context, l *lookup) (err error) {
		l.keep = keep
		l.found.pages, err = l.wholeBundle(ctx, id, version, q.Fresh)
		l.found.lost = len(l.lost) > 0
		return err
	})

	if failure == nil && found.lost { // the record itself is valid, so its answer stays cached, with the strand withheld
		return nil, errorf(Unverifiable, "the proof of %s is incomplete: "+
			"a change to a strand or its provider was lost when the registry was restored. "+
			"Whoever made that change must sign it again", id)
	}
	if failure == nil {
		return found.pages, nil
	}
	if failure.Kind == Unverifiable {
		_ = c.store.forCountry(country, nil).dropAnswer(id) // failure is the more useful error
	}
	return nil, failure
}

// reloadTrust asks the Trust for a country's registry again. It returns before if the signers have not changed.
func (c *answerCache) reloadTrust(ctx context.Context, country registry.Country, before Registry) (_ Registry, changed bool) {
	now, err := c.trust.Registry(ctx, country)
	if err != nil || now.Signers.Sum() == before.Signers.Sum() {
		return before, false
	}
	return now, true
}

// distrust evicts an answer that depends on an unproved claim of a node. The next fetch starts at another node.
func (c *answerCache) distrust(country registry.Country, id registry.ID) {
	_ = c.store.forCountry(country, nil).dropAnswer(id) // if this fails, the answer still expires
	if home, err := c.trust.Registry(c.life, country); err == nil {
		c.fetcher.skipNode(country, home.Nodes, c.fetcher.firstOf(country, home.Nodes))
	}
}

// forget evicts the answers about a record, for the given countries and for all that this process has contacted.
func (c *answerCache) forget(id registry.ID, countries ...registry.Country) (err error) {
	f := c.store.generations.of(id)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.number++

	for country, g := range c.fetcher.guards.Range {
		countries = append(countries, country.(registry.Country))
		g.(*guard).forget(id)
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
func (s countryStore) dropAnswer(id registry.ID) (err error) {
	key := s.answerKey(id)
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
