package lookups

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/internal/bounded"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// This file looks up the registry records of the parties to a grant: the holder, the company, and the provider that runs this
// gate. The gate needs their current keys and status for its access checks, so it caches the records. It relies only on "proved"
// records, for which the registry has sent a valid proof.

// MaxProofAge is the maximum age of a registry proof for requests that create something, and for a holder's access to their own
// data.
const MaxProofAge = proof.MaxAge

// ResolvedRecord is the result of resolving a record, plus the details of its proof that the gate needs. It is immutable.
//
// The embedded grant.Party is in one of four states:
//   - active: Record is set;
//   - unproved: Unproved says why there is no usable proof;
//   - moving between two countries: Moving is true;
//   - gone: none of the three is set.
type ResolvedRecord struct {
	grant.Party
	ID         registry.ID
	Home       registry.Country // the country whose registry has the record
	seq        uint64           // the record's version
	asOf       time.Time        // the time of the proof, or zero if there is no proof
	finalAt    time.Time        // the newest change can be undone until this time; see IsLastChangeFinal
	Updated    time.Time        // the time of the newest change
	Closed     bool             // deactivated or erased
	Strands    []wire.Strand    // a passport's public strands
	OrgKeyring registry.Keyring // set only for an organisation
	stamp      resolver.Stamp   // lets the resolver tell whether this result is still current

	former resolver.FormerEndpoint // the provider's previous URL, if the URL has changed

	log   string // the origin of the log that proved the record
	mark  []byte // the resolver's summary of what it has proved about the record (resolver.Resolver.Mark)
	since []byte // the mark stored before a registry restore, if the record was checked against such a mark

	unknownLog bool // the gate's trust file lacks the current log of the record's registry
	Missing    bool // the registry lacks a record that this provider's gates once verified
}

// PartyIfFresh returns the record if its proof is at most maxAge old. Otherwise it returns an unproved party.
func (p *ResolvedRecord) PartyIfFresh(maxAge time.Duration, now time.Time) grant.Party {
	if p.Record != nil && now.Sub(p.asOf) > maxAge {
		if p.unknownLog {
			return grant.Party{Unproved: ErrLogNotInTrustFile}
		}
		return grant.Party{Unproved: unproved(grant.CountryUnreachable, p.ID, 0)}
	}
	return p.Party
}

// IsAbsentOrClosed reports whether the record is proved to be absent, deactivated or erased. That state has no field of its own.
// It applies when Record, Unproved and Moving are all unset.
func (p *ResolvedRecord) IsAbsentOrClosed() bool {
	return p.Record == nil && p.Unproved == nil && !p.Moving
}

// IsRegistryUnreachable reports whether the lookup failed because the record's registry is not responding.
func (p *ResolvedRecord) IsRegistryUnreachable() bool {
	return p.Unproved != nil && p.Unproved.Reason == grant.CountryUnreachable && !p.Missing
}

// IsLastChangeFinal reports whether the record's newest change is permanent. The owner can undo a change for some days, in case a
// thief made the change with a stolen key.
func (p *ResolvedRecord) IsLastChangeFinal(now time.Time) bool { return now.After(p.finalAt) }

// The function unproved returns the error for clients when a record cannot be proved. The resolver's own error contains the
// addresses of registry nodes, so that error goes only to the server log.
func unproved(reason grant.Reason, id registry.ID, retry time.Duration) *grant.Error {
	e := grant.Errorf(reason, "the registry of %s %s", id, map[grant.Reason]string{
		grant.CountryUnreachable: "gives no recent proof; try again later",
		grant.CountrySuspended:   "is suspended, or is not one that this vault trusts",
		grant.Unverifiable:       "answers with a wrong proof",
	}[reason])
	if reason == grant.CountryUnreachable {
		e.RetryAfter = max(retry, time.Second)
	}
	return e
}

// RequireProvedRecord returns an error if the record is unproved, or is moving between countries.
func RequireProvedRecord(p grant.Party) error {
	switch {
	case p.Unproved != nil:
		return p.Unproved
	case p.Moving:
		return grant.Errorf(grant.PassportMoving, "the passport is moving between two countries; try again when it has arrived")
	}
	return nil
}

// Resolver resolves records for the gate. It caches each parsed result for as long as the underlying resolver would return the
// same result.
type Resolver struct {
	resolver  *resolver.Resolver
	parsed    bounded.Map[registry.ID, *ResolvedRecord]
	refreshes singleflight.Group
	store     rows.Store
	lookups   *limit.RateLimiter // limits registry queries per client address
	rechecks  *limit.RateLimiter // limits rechecks of missing records and of epochs. All clients share this limit.
	timeout   time.Duration      // how long the resolver waits for an unresponsive node
	now       func() time.Time
	log       *slog.Logger
	warned    bounded.Map[registry.Country, time.Time] // when the last warning about each country was logged
	failures  sync.Map                                 // maps a country to the *resolver.Error of its last fetch, if that fetch failed

	turns <-chan time.Time // rate-limits the lookups of background scans; each lookup consumes one tick
}

// erasedSeq stands in for the version of an erased record, which has none. It compares as newer than any real version.
const erasedSeq = 1 << 62

// parsedCacheSize is the capacity of the cache of parsed records.
const parsedCacheSize = 20_000

// lookupBurstSeconds is the burst size of a client address's limit on registry queries, in seconds' worth of queries. For
// example, with a limit of 5 lookups a second, an idle address may make 5 * 20 = 100 lookups at once.
const lookupBurstSeconds = 20

// passLookupsPerSecond is the combined lookup rate of all background scans of the customers. By default a registry allows an
// address 1,000 requests a second. A scan makes at most two requests per customer, which leaves most of that limit for client
// requests. At twice passLookupsPerSecond, listing the customers saturates two cores if the store is PostgreSQL.
const passLookupsPerSecond = 100

// The values for the last argument of Resolver.ResolveAndCache, which says whether to bypass the cache.
const (
	useCache    = false
	bypassCache = true
)

// NewResolver returns a resolver, which limits each client address to lookupsPerSecond registry queries. The caller must call
// Close.
func NewResolver(s rows.Store, trust resolver.Trust, o resolver.Options, lookupsPerSecond float64, log *slog.Logger) *Resolver {
	ps := &Resolver{store: s,
		lookups:  NewRateLimiter(lookupsPerSecond, lookupBurstSeconds),
		rechecks: NewRateLimiter(lookupsPerSecond, lookupBurstSeconds),
		turns:    time.Tick(time.Second / passLookupsPerSecond),
		timeout:  cmp.Or(o.Silence, o.Timeout), now: o.Now, log: log,
		parsed: bounded.NewMap[registry.ID, *ResolvedRecord](parsedCacheSize),
		warned: bounded.NewMap[registry.Country, time.Time](1000)}

	options := o
	options.OnFetch = func(country registry.Country, failure *resolver.Error) {
		ps.recordFetch(country, failure)
		if o.OnFetch != nil {
			o.OnFetch(country, failure)
		}
	}
	ps.resolver = resolver.New(trust, options)
	return ps
}

func (ps *Resolver) Close() {
	ps.resolver.Close()
}

// NewRateLimiter returns a rate limiter that allows perSecond on average, and bursts of perSecond * burstSeconds. A negative rate
// means no limit.
func NewRateLimiter(perSecond, burstSeconds float64) *limit.RateLimiter {
	if perSecond < 0 {
		return nil
	}
	return limit.NewRateLimiter(perSecond, max(perSecond*burstSeconds, 1))
}

// ConsumeRateLimitToken charges one registry query to a client address's rate limit. It returns 0 if the query is allowed, or
// else how long the address must wait.
func (ps *Resolver) ConsumeRateLimitToken(client limit.ClientSource) time.Duration {
	return ps.lookups.Take(client, 1, ps.now())
}

// AllowLookup charges the address like ConsumeRateLimitToken, and reports whether the query is allowed.
func (ps *Resolver) AllowLookup(client limit.ClientSource) bool {
	return ps.ConsumeRateLimitToken(client) == 0
}

// LookUp returns a record from the cache, or from its registry once the cache is older than resolver.Options.Refresh.
func (ps *Resolver) LookUp(ctx context.Context, id registry.ID) *ResolvedRecord {
	if p, ok := ps.parsed.Get(id); ok && ps.resolver.Current(&p.stamp) {
		return p
	}
	p := ps.ResolveAndCache(ctx, id, useCache)
	if !p.Missing {
		return p
	}

	// A gate has verified this record before, so the node that reported it absent may be lagging. Anybody can trigger the fresh
	// query below, so limit its rate. If the query is skipped, the cached absence still expires within seconds.
	var everybody limit.ClientSource
	if ps.rechecks.Take(everybody, 1, ps.now()) > 0 {
		return p
	}

	// A fresh query makes a lagging node catch up. Concurrent requests share it.
	result, _, _ := ps.refreshes.Do("missing "+string(id), func() (any, error) {
		return ps.ResolveAndCache(context.WithoutCancel(ctx), id, bypassCache), nil
	})
	return result.(*ResolvedRecord)
}

// LookUpFresh queries the registry, bypassing the cache. If the registry is unreachable, it falls back to the last proof.
func (ps *Resolver) LookUpFresh(ctx context.Context, id registry.ID) *ResolvedRecord {
	p := ps.ResolveAndCache(ctx, id, bypassCache)
	if !p.IsRegistryUnreachable() {
		return p
	}
	return ps.LookUp(ctx, id)
}

// LookUpAtLeastStoredVersion is like LookUp, but never returns a record older than the version stored in the given account. That
// version is the newest that any of the provider's gates has seen. An older record could still list a key that the owner has
// since removed.
func (ps *Resolver) LookUpAtLeastStoredVersion(ctx context.Context, id registry.ID, account rows.Account) *ResolvedRecord {
	p := ps.LookUp(ctx, id)
	behind := func() bool { return p.Unproved == nil && !p.Moving && p.IsOlderThanStoredVersion(account) }
	if !behind() {
		return p
	}

	// The cached record is too old, so query the registry. Concurrent requests share one query.
	result, _, _ := ps.refreshes.Do(string(id), func() (any, error) {
		return ps.LookUpFresh(context.WithoutCancel(ctx), id), nil
	})
	p = result.(*ResolvedRecord)

	// If the fresh record is still too old, the registry's node is lagging, so treat the record as unproved. Do so even if the
	// record is deactivated, because the account's newer version shows that a recovery has undone the deactivation. An erased
	// record is still treated as gone.
	if behind() && (p.Record != nil || account.Seq != erasedSeq) {
		return &ResolvedRecord{ID: id, Party: grant.Party{Unproved: unproved(grant.CountryUnreachable, id, 0)}}
	}
	return p
}

// RefreshIfEpochBelow fetches an organisation's newest record from the registry if the given record's epoch is below minEpoch.
// That happens when a holder has signed a grant after seeing a newer record than the gate has. If the fetch fails, the
// organisation is returned as unproved. With the stale record, the gate would wrongly reject the grant as issued to a different
// owner.
func (ps *Resolver) RefreshIfEpochBelow(ctx context.Context, organisation *ResolvedRecord, minEpoch uint64) *ResolvedRecord {
	if organisation.Record == nil || organisation.Epoch >= minEpoch {
		return organisation
	}

	// Concurrent requests share one query. Any holder can trigger the query, so it is charged to the rate limit ps.rechecks.
	result, _, _ := ps.refreshes.Do("epoch "+string(organisation.ID), func() (any, error) {
		unknown := &ResolvedRecord{ID: organisation.ID, Party: grant.Party{Unproved: unproved(grant.CountryUnreachable, organisation.ID, 0)}}
		var everybody limit.ClientSource
		if ps.rechecks.Take(everybody, 1, ps.now()) > 0 {
			return unknown, nil
		}

		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*ps.timeout)
		defer cancel()
		newest := resolver.Query{RecordOnly: true, Linearizable: true}
		if resolver.Party(ps.resolver.Find(ctx, string(organisation.ID), newest)).Unproved != nil {
			return unknown, nil
		}
		return ps.ResolveAndCache(ctx, organisation.ID, useCache), nil
	})
	return result.(*ResolvedRecord)
}

// ResolveAndCache queries the underlying resolver, and caches the result. If skipCache is set, that resolver bypasses its own cache.
func (ps *Resolver) ResolveAndCache(ctx context.Context, id registry.ID, skipCache bool) *ResolvedRecord {
	// While a record's version is unchanged, only the time of its proof advances. Write that time to the store at most this
	// often.
	const storeEvery = 10 * time.Minute

	p := ps.find(ctx, id, skipCache, storeEvery)
	if p.Record != nil {
		ps.parsed.Set(id, p)
	}
	return p
}

// The method find queries the underlying resolver. It saves the record's keys in the store if they have changed. It also saves
// them if the stored proof is older than the new proof by storeEvery or more.
func (ps *Resolver) find(ctx context.Context, id registry.ID, fresh bool, storeEvery time.Duration) *ResolvedRecord {
	p := &ResolvedRecord{ID: id}
	r, err := ps.resolve(ctx, p, fresh)
	if errors.Is(err, resolver.Absent) {
		return ps.absent(ctx, id)
	}

	p.Party = resolver.Party(r, err)
	if p.Unproved != nil {
		if last, _ := ps.warned.Get(id.Country()); time.Since(last) >= time.Minute && ctx.Err() == nil {
			ps.warned.Set(id.Country(), time.Now())
			ps.log.Warn("the gate cannot verify a passport or company with its registry",
				slog.String("country", string(id.Country())), slog.Any("error", err))
		}
		p.Unproved = unproved(p.Unproved.Reason, id, p.Unproved.RetryAfter)
		if e, ok := errors.AsType[*resolver.Error](err); ok && e.UnknownLog {
			p.Unproved = ErrLogNotInTrustFile
		} else if ok && e.Lost {
			p.Unproved = lostChange(id)
		}
		return p
	}

	// The error for a deactivated or erased record still carries a proved result.
	if e, ok := errors.AsType[*resolver.Error](err); ok {
		r = e.Result
	}
	if r != nil && !p.Moving {
		p.seq = r.Seq
		p.asOf = r.Proof.AsOf.Millis().Time()
		p.Strands = r.Strands
		p.OrgKeyring = r.Keyring
		p.former = r.FormerEndpoint
		p.Home, _ = proof.SplitOrigin(r.Proof.Origin)
		if failure := ps.lastFailure(p.Home); failure != nil {
			p.unknownLog = failure.UnknownLog
		}
		p.finalAt = r.FinalAt.Millis().Time()
		p.Updated = r.Updated.Millis().Time()
		p.Closed = r.Status == registry.Deactivated || r.Status == registry.Erased
		if r.Status == registry.Erased {
			p.seq = erasedSeq
		}
		if err := ps.storeKeys(ctx, p, storeEvery); err != nil && ctx.Err() == nil {
			ps.log.Error("the public keys of a passport or company could not be stored", "error", err)
		}
	}
	return p
}

// ResolveForBackgroundScan looks up a record for a scan of all customers, after waiting for the rate limit that all such scans
// share. It does not write an unchanged record to the store, and does not add the record to the cache that requests use.
func (ps *Resolver) ResolveForBackgroundScan(ctx context.Context, id registry.ID) *ResolvedRecord {
	select {
	case <-ps.turns:
	case <-ctx.Done():
		return &ResolvedRecord{ID: id, Party: grant.Party{Unproved: unproved(grant.CountryUnreachable, id, 0)}}
	}

	const never = math.MaxInt64
	return ps.find(ctx, id, bypassCache, never)
}

// The method absent returns the result for a record that the registry proves to be absent. A record never simply disappears: even
// deactivation and erasure leave a trace in the registry. If a gate has verified this record before, its absence therefore means
// that the node is lagging or the registry was restored.
func (ps *Resolver) absent(ctx context.Context, id registry.ID) *ResolvedRecord {
	var a rows.Account
	_, err := ps.store.Read(ctx, rows.PrefixAccount+string(id), &a)
	if err == nil && (a.Proved == 0 || a.Seq == erasedSeq) {
		return &ResolvedRecord{ID: id}
	}

	refusal := grant.Errorf(grant.CountryUnreachable,
		"the registry does not show %s now: its node lags, or it was restored from a backup. "+
			"If this lasts for more than some minutes, the record is lost until its owner sends it to the registry again", id)
	refusal.RetryAfter = 2 * time.Second
	return &ResolvedRecord{ID: id, Missing: true, Party: grant.Party{Unproved: refusal}}
}

// storeKeys copies a record's keys into the party's account row, if there is one. All the provider's gates share that row. With
// these keys the party can revoke a grant while no registry proof is available, even after a restart or at another gate.
func (ps *Resolver) storeKeys(ctx context.Context, p *ResolvedRecord, storeEvery time.Duration) error {
	var a rows.Account
	found, err := ps.store.Read(ctx, rows.PrefixAccount+string(p.ID), &a)
	storedRecently := a.Proved != 0 && p.seq == a.Seq && bytes.Equal(p.mark, a.Mark) && p.asOf.Sub(time.Unix(a.Proved, 0)) < storeEvery
	if !found || p.IsOlderThanStoredVersion(a) || storedRecently {
		return err
	}

	return ps.store.Update(ctx, p.ID, func(t *rows.Txn) error {
		// Do not recreate an account that was erased meanwhile.
		if a := (rows.Account{}); t.Get(rows.PrefixAccount+string(p.ID), &a) {
			p.CopyKeysTo(&a)
			t.PutAccount(p.ID, a)
		}
		return nil
	})
}

// RemoveFromCaches removes a record from the caches in memory and on disk.
func (ps *Resolver) RemoveFromCaches(id registry.ID) error {
	ps.parsed.Delete(id)
	return ps.resolver.Forget(id)
}

func (ps *Resolver) RegistryLogLag() map[registry.Country]time.Duration {
	return ps.resolver.FollowLag()
}

func (ps *Resolver) Stats() map[registry.Country]resolver.CountryStats { return ps.resolver.Stats() }

// LookUpPassportAndProviders resolves a passport together with the providers of its strands.
func (ps *Resolver) LookUpPassportAndProviders(ctx context.Context, id registry.ID) (*resolver.Result, error) {
	return ps.resolver.Find(ctx, string(id), resolver.Query{})
}

// CopyKeysTo copies the proved keys into the account, unless the account has a newer proof.
func (p *ResolvedRecord) CopyKeysTo(account *rows.Account) {
	accountIsNewer := p.IsOlderThanStoredVersion(*account) || p.seq == account.Seq && p.asOf.Unix() < account.Proved
	if p.asOf.IsZero() || accountIsNewer {
		return
	}

	account.Seq = p.seq
	account.Log = p.log
	account.Mark = p.mark
	account.Proved = p.asOf.Unix()
	account.Keys = nil
	if p.Record != nil {
		account.Keys = p.Record.Keys
	}
}
