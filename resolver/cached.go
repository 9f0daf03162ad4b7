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

// answerCache is the middle layer: it says what one country says of one record, and asks the fetcher only if it
// must. Only this file reads and writes the shelf Answers.
type answerCache struct {
	trust   Trust
	options Options
	store   *store
	fetcher *fetcher

	flights singleflight.Group
	flying  sync.RWMutex    // each flight holds it for reading
	life    context.Context // of flights
	end     context.CancelFunc
}

func newAnswerCache(trust Trust, f *fetcher) *answerCache {
	c := &answerCache{trust: trust, options: f.options, store: f.store, fetcher: f}
	c.life, c.end = context.WithCancel(context.Background())
	return c
}

// close ends all flights, and waits for them.
func (c *answerCache) close() {
	c.end()
	c.flying.Lock()
	defer c.flying.Unlock()
}

// at returns what one country says of a record: from the cache if that was fetched less than within ago, from its
// nodes, or stale during an outage.
func (c *answerCache) at(ctx context.Context, country registry.Country, id registry.ID, q Query,
	within time.Duration) (*answer, error) {
	home, err := c.trust.Registry(ctx, country)
	if err != nil {
		q.Stamp.spoil()
		return nil, classify(err)
	}
	cacheable := c.options.Refresh > 0 && !q.Fresh && !q.past()
	if cacheable {
		if a := c.recent(c.store.shelves(country, q.Stamp), id, home, within, q.byHash); a != nil {
			return a.under(home), nil
		}
	}
	q.Stamp.spoil()
	if q.Miss != nil && !c.fetcher.guardOf(country).pauses(c.options.Now()) {
		if err := q.Miss(country); err != nil {
			return nil, err
		}
	}
	a, failure := c.fetchOnce(ctx, country, id, home, q)
	if failure == nil {
		return a.under(home), nil
	}
	if cacheable && failure.Kind.outage() {
		home, _ = c.present(ctx, country, home) // the stored answer may rest on the keys of a later zone by now
		if a := c.standIn(c.store.shelves(country, nil), id, home); a != nil {
			return a.under(home), nil
		}
	}
	return nil, failure
}

// absenceLife is how long a proved absence is used. A node that is a moment behind proves the absence of a new
// passport, whose holder is waiting.
const absenceLife = 2 * time.Second

// recent returns the stored answer, unless it is too old, or anything that was learned since speaks against it.
func (c *answerCache) recent(s shelves, id registry.ID, home Registry, within time.Duration, search bool) *answer {
	a, log := s.answer(id, home.Signers)
	if a == nil || a.outdated() {
		return nil
	}
	sameTrustAndLog := bytes.Equal(a.mark, markOf(id, home.Signers)) && log.Origin == a.Proof.Origin
	if !sameTrustAndLog || c.fetcher.compareZones(s.country, home.Zone) != nil {
		return nil
	}
	if a.Status == "" && search { // nearly all countries say so, and searches have a budget
		within = min(within, DefaultRefresh)
	} else if a.Status == "" {
		within = min(within, absenceLife)
	}
	good := a.goodFor(within, c.options.MaxAge)
	if _, all, err := a.sumCounts(s.entries); err != nil || all != a.counts || !good.has(c.options.Now()) {
		return nil
	}
	s.stamp.limit(good, s.country, home)
	return a
}

// hasRecent guesses whether recent would return an answer. It reads only when that was fetched.
func (c *answerCache) hasRecent(country registry.Country, id registry.ID) bool {
	s := c.store.shelves(country, nil)
	within := c.options.Refresh
	key := s.answerKey(id)
	raw, _ := s.Get(Answers, key)
	if raw == nil {
		raw, _ = c.store.absent.Get(Answers, key)
		within = min(within, absenceLife)
	}
	return len(raw) > markSize && c.options.Now().Sub(fetchedOf(raw)) < within
}

// standIn returns the stored answer, marked as stale, if it may stand in during an outage. It outlasts what is
// routine: a change of the root zone that removes none of its keys, a restore, and a change of a provider, whose
// strands it then withholds.
func (c *answerCache) standIn(s shelves, id registry.ID, home Registry) *answer {
	defer s.lock(id).Unlock()
	a, log := s.answer(id, home.Signers)
	if !c.mayStandIn(a, log, home) {
		return nil
	}
	own, all, err := a.sumCounts(s.entries)
	if all != a.counts && a.Due != nil { // a process may have ended before it wrote them
		s.completeCounts(a)
		own, all, err = a.sumCounts(s.entries)
	}
	if err != nil || all != a.counts && own != a.Own {
		return nil
	}
	for i := range a.Strands {
		if all != a.counts && a.Strands[i].Provider.Country() == s.country {
			withhold(&a.Strands[i], registry.CountryUnreachable)
		}
	}
	a.Proof.Stale = true
	return a
}

// mayStandIn reports whether a stored answer, which can be nil, may stand in as far as its counts allow.
func (c *answerCache) mayStandIn(a *answer, log present, home Registry) bool {
	if a == nil || !c.mayBeStale(a) || !a.stillTrusted(home) {
		return false
	}
	currentOrPreviousLog := log.Origin == a.Proof.Origin || log.Restarted == a.Proof.Origin
	return currentOrPreviousLog && !errors.Is(c.fetcher.compareZones(a.country, home.Zone), Unverifiable)
}

// mayBeStale reports whether an answer is young enough to stand in. Beyond MaxAge, nobody is said to be suspended
// or revoked. An absence never stands in: it is an error, which has no mark.
func (c *answerCache) mayBeStale(a *answer) bool {
	age := c.options.MaxStale
	standing := cmp.Or(a.Organisation, new(wire.Standing)).Status
	if standing == registry.OrgSuspended || standing == registry.OrgRevoked {
		age = c.options.MaxAge
	}
	return a.Status != "" && a.goodFor(age, age).has(c.options.Now())
}

// stillTrusted reports whether a stored answer was verified by these signers, or under a root zone whose keys for
// it are all still admitted.
func (a *answer) stillTrusted(home Registry) bool {
	if bytes.Equal(a.mark, markOf(a.ID, home.Signers)) {
		return true
	}
	admitted := keysOf(home.Signers, a.Proof.Origin)
	withdrawn := func(k uint32) bool { return !slices.Contains(admitted, k) }
	return !home.demanded && a.Keys != nil && !slices.ContainsFunc(a.Keys, withdrawn)
}

// fetchOnce lets all who want the same record at the same time share one fetch. That goes on when its callers
// have given up, so that the next one finds the answer.
func (c *answerCache) fetchOnce(ctx context.Context, country registry.Country, id registry.ID, home Registry,
	q Query) (*answer, *Error) {
	bypassesCache := q.Fresh || q.past() || c.options.Refresh < 0
	if bypassesCache || ctx.Err() != nil {
		return c.fetch(ctx, country, id, home, q)
	}
	sum := home.Signers.Sum()
	name := string(country) + string(id) + string(sum[:]) + strconv.FormatUint(c.store.forgettings.turn(id).times, 10)
	flight := c.flights.DoChan(name, func() (_ any, err error) {
		defer func() {
			if p := recover(); p != nil { // no caller could recover it, so it would end the process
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
		return nil, late(country)
	case done := <-flight:
		if done.Err != nil {
			return nil, new(*classify(done.Err))
		}
		return done.Val.(*answer).clone(), nil
	}
}

// growStack gives a new goroutine the stack that a fetch needs. Growing it step by step, deep in the calls, takes a
// twentieth of a fetch's time.
//
//go:noinline
func growStack() {
	var frame [24 << 10]byte
	runtime.KeepAlive(&frame)
}

// fetch asks the fetcher, and stores the answer. A wrong answer removes the stored one; an outage leaves it.
func (c *answerCache) fetch(ctx context.Context, country registry.Country, id registry.ID, home Registry, q Query) (*answer, *Error) {
	began := c.store.forgettings.turn(id)
	a, failure := c.fetcher.fetch(ctx, country, id, home, q, c.keeper(id, home, began))
	if failure != nil && mayBeUnknownKey(failure) {
		if now, changed := c.present(ctx, country, home); changed {
			a, failure = c.fetcher.fetch(ctx, country, id, now, q, c.keeper(id, now, began))
		}
	}
	if failure != nil && (failure.Kind == Unverifiable || failure.Kind == CacheFailed) {
		_ = c.store.shelves(country, nil).dropAnswer(id) // the failure says more
	}
	return a, failure
}

// mayBeUnknownKey reports whether a failure could come from a key that the root zone has admitted during the fetch.
func mayBeUnknownKey(failure *Error) bool {
	return failure.Kind == Stale || failure.Kind == Unverifiable && failure.Lie == nil
}

// keeper stores the answers of a fetch of id. A record that was proved along the way only replaces a stored answer
// that it outdates. A partial answer is stored only if no other could stand in.
func (c *answerCache) keeper(id registry.ID, home Registry, began turn) keeper {
	return func(a *answer, asked bool) {
		if c.options.Refresh <= 0 || !asked && a.Due == nil {
			return
		}
		s := c.store.shelves(a.country, nil)
		turn := began
		if a.ID != id {
			turn = c.store.forgettings.turn(a.ID)
		}
		turn.keep(func() {
			if !asked || a.partial {
				stored, log := s.answer(a.ID, home.Signers)
				if !asked && stored == nil {
					return
				}
				if c.mayStandIn(stored, log, home) && stored.sameOwn(a) {
					return
				}
			}
			kept := *a
			if a.partial { // with counts that never fit, it only stands in, and its strands are withheld
				kept.counts = 0
			}
			s.keepAnswer(&kept, home.Signers)
		})
	}
}

// bundle fetches the pages of a record's bundle. They are not cached, and a wrong one removes the stored answer.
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
	keep := c.keeper(id, home, c.store.forgettings.turn(id))
	found, failure := c.fetcher.askGuarded(ctx, country, id, home, func(ctx context.Context, l *lookup) (err error) {
		l.keep = keep
		l.found.pages, err = l.wholeBundle(ctx, id, version, q.Fresh)
		l.found.lost = len(l.lost) > 0
		return err
	})
	if failure == nil && found.lost { // no failure of the record: its answer stays, with the strand withheld
		return nil, errorf(Unverifiable, "the proof of %s is incomplete: "+
			"a change to a strand or its provider was lost when the registry was restored. "+
			"Whoever made that change must sign it again", id)
	}
	if failure == nil {
		return found.pages, nil
	}
	if failure.Kind == Unverifiable {
		_ = c.store.shelves(country, nil).dropAnswer(id) // the failure says more
	}
	return nil, failure
}

// present returns what the Trust says of a country now, if its signers have changed since before.
func (c *answerCache) present(ctx context.Context, country registry.Country, before Registry) (_ Registry, changed bool) {
	now, err := c.trust.Registry(ctx, country)
	if err != nil || now.Signers.Sum() == before.Signers.Sum() {
		return before, false
	}
	return now, true
}

// doubt drops an answer that rests on the word of a node. The next fetch asks another node.
func (c *answerCache) doubt(country registry.Country, id registry.ID) {
	_ = c.store.shelves(country, nil).dropAnswer(id) // or it ends with its age
	if home, err := c.trust.Registry(c.life, country); err == nil {
		c.fetcher.passOver(country, home.Nodes, c.fetcher.firstOf(country, home.Nodes))
	}
}

// forget drops the answers about a record, in these countries and in all that this process has asked.
func (c *answerCache) forget(id registry.ID, countries ...registry.Country) (err error) {
	f := c.store.forgettings.of(id)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.times++
	for country, g := range c.fetcher.guards.Range {
		countries = append(countries, country.(registry.Country))
		g.(*guard).forget(id)
	}
	for _, country := range countries {
		err = errors.Join(err, c.store.shelves(country, nil).dropAnswer(id))
	}
	return cacheError(Answers, keyOf(string(id)), err)
}

// answer returns the stored answer, and the present log of its country. It returns nil if there is none, or if its
// log has lied.
func (s shelves) answer(id registry.ID, signers *proof.Trust) (a *answer, log present) {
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
func (s shelves) rawAnswer(id registry.ID) []byte {
	key := s.answerKey(id)
	raw, _ := s.Get(Answers, key)
	if raw == nil {
		raw, _ = s.of.absent.Get(Answers, key)
	}
	return raw
}

// keepAnswer stores an answer. If that fails, it is fetched again.
func (s shelves) keepAnswer(a *answer, signers *proof.Trust) {
	var place Cache = s
	if a.Status == "" {
		place = s.of.absent
	}
	raw := a.marshal(signers)
	_ = place.Update(Answers, s.answerKey(a.ID), func([]byte) []byte { return raw })
}

// dropAnswer removes the stored answer, and ends the stamps that rest on it.
func (s shelves) dropAnswer(id registry.ID) (err error) {
	key := s.answerKey(id)
	for _, place := range []Cache{s, s.of.absent} {
		if old, unread := place.Get(Answers, key); old != nil || unread != nil {
			failed := place.Update(Answers, key, func([]byte) []byte { return nil })
			err = cmp.Or(err, failed)
			s.of.versions[slotOf(key)].Add(1) // the negative cache does not increment the version itself
		}
	}
	return err
}

func (s shelves) answerKey(id registry.ID) Key {
	return SubjectKey(s.country, merkle.RecordKey(string(id)))
}
