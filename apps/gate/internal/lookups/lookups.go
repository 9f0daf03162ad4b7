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

// This file looks up the registry records of the parties to a grant: the person who grants access to her data, the company
// that gets it, and the provider that runs this gate. The gate needs their current keys and status for its access checks, so it
// caches the records. It relies on a record only if the record is proved: the registry has sent a valid proof of it.

// MaxProofAge is the maximum age of a proof for creating anything, and for a holder's access to their own data.
const MaxProofAge = proof.MaxAge

// Resolved is the result of resolving a record, with what the gate needs from its proof. It is immutable.
//
// The embedded grant.Party is in one of four states:
//   - active: Record is set;
//   - unproved: Unproved says why there is no usable proof;
//   - moving between two countries: Moving is true;
//   - gone: none of the three is set.
type Resolved struct {
	grant.Party
	ID         registry.ID
	Home       registry.Country // the country whose registry has the record
	seq        uint64           // the record's version
	asOf       time.Time        // the time of the proof; zero without one
	finalAt    time.Time        // until then, the newest change can be undone; see IsFinal
	Updated    time.Time        // the time of the newest change
	Closed     bool             // deactivated or erased
	Strands    []wire.Strand    // the parts of a person's data that her record lists publicly
	OrgKeyring registry.Keyring // of an organisation
	stamp      resolver.Stamp   // lets the resolver tell whether this result is still current

	former resolver.FormerEndpoint // of a provider that has moved to a new URL

	log   string // the origin of the log that proved it
	mark  []byte // the resolver's summary of the record
	since []byte // the mark from an earlier log that the record was checked against

	unknownLog bool // the gate's trust file lacks the current log of the record's registry
	Missing    bool // unproved: the registry lacks a record that a gate of this provider has proved before
}

// WithMaxAge returns the record if its proof is at most maxAge old. Otherwise it returns an unproved party.
func (p *Resolved) WithMaxAge(maxAge time.Duration, now time.Time) grant.Party {
	if p.Record != nil && now.Sub(p.asOf) > maxAge {
		if p.unknownLog {
			return grant.Party{Unproved: ErrUnknownLog}
		}
		return grant.Party{Unproved: unproved(grant.CountryUnreachable, p.ID, 0)}
	}
	return p.Party
}

// Gone reports whether the record is proved to be absent, deactivated or erased. That state has no field of its own: it is what
// remains if the record is not active, not unproved and not moving.
func (p *Resolved) Gone() bool { return p.Record == nil && p.Unproved == nil && !p.Moving }

// Unreachable reports whether the record's registry gives no answer.
func (p *Resolved) Unreachable() bool {
	return p.Unproved != nil && p.Unproved.Reason == grant.CountryUnreachable && !p.Missing
}

// IsFinal reports whether the record's newest change is permanent. For some days after a change the owner can undo it, in case
// a thief has made it with a stolen key.
func (p *Resolved) IsFinal(now time.Time) bool { return now.After(p.finalAt) }

// unproved returns the error for clients when a record cannot be proved. The resolver's own error contains the addresses of
// registry nodes, so it goes only to the log.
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

// RequireProved returns an error if the record is unproved, or is moving between countries.
func RequireProved(p grant.Party) error {
	switch {
	case p.Unproved != nil:
		return p.Unproved
	case p.Moving:
		return grant.Errorf(grant.PassportMoving, "the passport is moving between two countries; try again when it has arrived")
	}
	return nil
}

// Resolver resolves records. It caches the parsed results for as long as the resolver would give the same answer.
type Resolver struct {
	resolver  *resolver.Resolver
	parsed    bounded.Map[registry.ID, *Resolved]
	refreshes singleflight.Group
	store     rows.Store
	lookups   *limit.Rates  // per client address
	rechecks  *limit.Rates  // of missing records and of epochs, for all clients together
	timeout   time.Duration // after which the resolver gives up a silent node
	now       func() time.Time
	log       *slog.Logger
	warned    bounded.Map[registry.Country, time.Time] // when the last warning about each country was logged
	failures  sync.Map                                 // country -> *resolver.Error, if its last fetch has failed

	turns <-chan time.Time // each lookup of a pass takes one
}

// erasedSeq stands for the version of an erased record, which has none and must count as newer than any other.
const erasedSeq = 1 << 62

// parsedParties is the capacity of the cache of parsed records.
const parsedParties = 20_000

// lookupBurstSeconds is the burst of the queries to a registry that a client address causes, as a multiple of the limit per
// second. For example, with a limit of 5 lookups a second, an address that has been idle may make 5 * 20 = 100 lookups at once.
const lookupBurstSeconds = 20

// passLookupsPerSecond is the pace of all passes over the customers together. A registry allows one address 1,000 requests a
// second by default. A pass makes at most two for a customer, so most are left for the lookups that requests need. At twice this
// pace, the list of customers saturates two processors if the store is PostgreSQL.
const passLookupsPerSecond = 100

// The values for the argument fresh of Resolver.Find.
const (
	useCache    = false
	bypassCache = true
)

// NewResolver returns a resolver. lookupsPerSecond limits the queries that one client address causes. The caller must call
// Close.
func NewResolver(s rows.Store, trust resolver.Trust, o resolver.Options, lookupsPerSecond float64, log *slog.Logger) *Resolver {
	ps := &Resolver{store: s,
		lookups:  Rates(lookupsPerSecond, lookupBurstSeconds),
		rechecks: Rates(lookupsPerSecond, lookupBurstSeconds),
		turns:    time.Tick(time.Second / passLookupsPerSecond),
		timeout:  cmp.Or(o.Silence, o.Timeout), now: o.Now, log: log,
		parsed: bounded.NewMap[registry.ID, *Resolved](parsedParties),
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

// Close ends the resolver's background work.
func (ps *Resolver) Close() {
	ps.resolver.Close()
}

// Rates returns a rate limiter that allows perSecond on average, and bursts of perSecond * burstSeconds. A negative rate
// means no limit.
func Rates(perSecond, burstSeconds float64) *limit.Rates {
	if perSecond < 0 {
		return nil
	}
	return limit.NewRates(perSecond, max(perSecond*burstSeconds, 1))
}

// TakeLookup charges an address for one immediate query to a registry. It returns 0, or how long the address
// must wait.
func (ps *Resolver) TakeLookup(from limit.Source) time.Duration {
	return ps.lookups.Take(from, 1, ps.now())
}

// MayLookUp charges the address like TakeLookup, and reports whether the query is allowed.
func (ps *Resolver) MayLookUp(from limit.Source) bool { return ps.TakeLookup(from) == 0 }

// Get returns a record from the cache, or from its registry once the cache is older than resolver.Options.Refresh.
func (ps *Resolver) Get(ctx context.Context, id registry.ID) *Resolved {
	if p, ok := ps.parsed.Get(id); ok && ps.resolver.Current(&p.stamp) {
		return p
	}
	p := ps.Find(ctx, id, useCache)
	if !p.Missing {
		return p
	}

	// Strangers can cause this query. Without it, the resolver's cached absence still expires within seconds.
	var everybody limit.Source
	if ps.rechecks.Take(everybody, 1, ps.now()) > 0 {
		return p
	}

	// A fresh query makes a lagging node catch up. Concurrent requests share it.
	result, _, _ := ps.refreshes.Do("missing "+string(id), func() (any, error) {
		return ps.Find(context.WithoutCancel(ctx), id, bypassCache), nil
	})
	return result.(*Resolved)
}

// GetFresh asks the registry. If the registry is unreachable, it falls back to the last proof.
func (ps *Resolver) GetFresh(ctx context.Context, id registry.ID) *Resolved {
	p := ps.Find(ctx, id, bypassCache)
	if !p.Unreachable() {
		return p
	}
	return ps.Get(ctx, id)
}

// GetAtLeast is like Get, but never returns a record that is older than its account, which has the newest
// version that any gate of the provider has seen. An older one could still list a key that the owner has since removed.
func (ps *Resolver) GetAtLeast(ctx context.Context, id registry.ID, a rows.Account) *Resolved {
	p := ps.Get(ctx, id)
	behind := func() bool { return p.Unproved == nil && !p.Moving && p.OlderThan(a) }
	if !behind() {
		return p
	}

	// The cached record is too old, so ask the registry. Concurrent requests share one query.
	result, _, _ := ps.refreshes.Do(string(id), func() (any, error) {
		return ps.GetFresh(context.WithoutCancel(ctx), id), nil
	})
	p = result.(*Resolved)

	// If even this answer is too old, the registry's node lags behind, and the record counts as unproved. So does
	// a deactivated one: a recovery has undone that. An erased record stays gone.
	if behind() && (p.Record != nil || a.Seq != erasedSeq) {
		return &Resolved{ID: id, Party: grant.Party{Unproved: unproved(grant.CountryUnreachable, id, 0)}}
	}
	return p
}

// AtEpoch returns an organisation's record p, unless a grant names a later epoch than p has. The holder has then seen a newer
// record, so AtEpoch asks the registry for its newest. If that fails, the organisation is unproved: a cached epoch must not
// refuse a new grant as one for another owner.
func (ps *Resolver) AtEpoch(ctx context.Context, p *Resolved, epoch uint64) *Resolved {
	if p.Record == nil || p.Epoch >= epoch {
		return p
	}

	// Concurrent requests share one query. Any holder can cause it, so it counts against the limit of rechecks.
	result, _, _ := ps.refreshes.Do("epoch "+string(p.ID), func() (any, error) {
		unknown := &Resolved{ID: p.ID, Party: grant.Party{Unproved: unproved(grant.CountryUnreachable, p.ID, 0)}}
		var everybody limit.Source
		if ps.rechecks.Take(everybody, 1, ps.now()) > 0 {
			return unknown, nil
		}

		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*ps.timeout)
		defer cancel()
		newest := resolver.Query{RecordOnly: true, Linearizable: true}
		if resolver.Party(ps.resolver.Find(ctx, string(p.ID), newest)).Unproved != nil {
			return unknown, nil
		}
		return ps.Find(ctx, p.ID, useCache), nil
	})
	return result.(*Resolved)
}

// Find asks the resolver, and caches the result. With fresh, the resolver bypasses its own cache.
func (ps *Resolver) Find(ctx context.Context, id registry.ID, fresh bool) *Resolved {
	// While the version stays the same, only the time of the proof changes. That is not worth a write for every lookup.
	const storeEvery = 10 * time.Minute

	p := ps.find(ctx, id, fresh, storeEvery)
	if p.Record != nil {
		ps.parsed.Set(id, p)
	}
	return p
}

// find asks the resolver. It stores the record's keys if they have changed, or if the stored proof is storeEvery older.
func (ps *Resolver) find(ctx context.Context, id registry.ID, fresh bool, storeEvery time.Duration) *Resolved {
	p := &Resolved{ID: id}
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
			p.Unproved = ErrUnknownLog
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

// FindInPass asks the registry for a pass over all customers. It first waits for its turn among the lookups of all passes.
// An unchanged record costs no write to the store, and takes no room in the cache of those that requests use.
func (ps *Resolver) FindInPass(ctx context.Context, id registry.ID) *Resolved {
	select {
	case <-ps.turns:
	case <-ctx.Done():
		return &Resolved{ID: id, Party: grant.Party{Unproved: unproved(grant.CountryUnreachable, id, 0)}}
	}

	const never = math.MaxInt64
	return ps.find(ctx, id, bypassCache, never)
}

// absent returns the party for a proved absence. A record that has ended leaves a trace in its registry. So if a gate has proved
// the record before, its absence means that the node lags or that the registry was restored, and not that it is gone.
func (ps *Resolver) absent(ctx context.Context, id registry.ID) *Resolved {
	var a rows.Account
	_, err := ps.store.Read(ctx, rows.PrefixAccount+string(id), &a)
	if err == nil && (a.Proved == 0 || a.Seq == erasedSeq) {
		return &Resolved{ID: id}
	}

	refusal := grant.Errorf(grant.CountryUnreachable,
		"the registry does not show %s now: its node lags, or it was restored from a backup. "+
			"If this lasts for more than some minutes, the record is lost until its owner sends it to the registry again", id)
	refusal.RetryAfter = 2 * time.Second
	return &Resolved{ID: id, Missing: true, Party: grant.Party{Unproved: refusal}}
}

// storeKeys copies a record's keys into the party's account, if it has one. The account is the party's row in the store that
// the provider's gates share. With these keys the owner can revoke a grant while the registry gives no proof, even after a
// restart or at another gate.
func (ps *Resolver) storeKeys(ctx context.Context, p *Resolved, storeEvery time.Duration) error {
	var a rows.Account
	found, err := ps.store.Read(ctx, rows.PrefixAccount+string(p.ID), &a)
	storedRecently := a.Proved != 0 && p.seq == a.Seq && bytes.Equal(p.mark, a.Mark) && p.asOf.Sub(time.Unix(a.Proved, 0)) < storeEvery
	if !found || p.OlderThan(a) || storedRecently {
		return err
	}

	return ps.store.Update(ctx, p.ID, func(t *rows.Txn) error {
		if a := (rows.Account{}); t.Get(rows.PrefixAccount+string(p.ID), &a) { // otherwise it was erased meanwhile
			p.CopyKeysTo(&a)
			t.PutAccount(p.ID, a)
		}
		return nil
	})
}

// Forget removes a record from the caches in memory and on disk.
func (ps *Resolver) Forget(id registry.ID) error {
	ps.parsed.Delete(id)
	return ps.resolver.Forget(id)
}

// FollowLag is resolver.Resolver.FollowLag.
func (ps *Resolver) FollowLag() map[registry.Country]time.Duration {
	return ps.resolver.FollowLag()
}

// Stats is resolver.Resolver.Stats.
func (ps *Resolver) Stats() map[registry.Country]resolver.CountryStats { return ps.resolver.Stats() }

// FindWithProviders resolves a passport together with the providers of its strands.
func (ps *Resolver) FindWithProviders(ctx context.Context, id registry.ID) (*resolver.Result, error) {
	return ps.resolver.Find(ctx, string(id), resolver.Query{})
}

// CopyKeysTo copies the proved keys into the account, unless the account has a newer proof.
func (p *Resolved) CopyKeysTo(a *rows.Account) {
	accountIsNewer := p.OlderThan(*a) || p.seq == a.Seq && p.asOf.Unix() < a.Proved
	if p.asOf.IsZero() || accountIsNewer {
		return
	}

	a.Seq = p.seq
	a.Log = p.log
	a.Mark = p.mark
	a.Proved = p.asOf.Unix()
	a.Keys = nil
	if p.Record != nil {
		a.Keys = p.Record.Keys
	}
}
