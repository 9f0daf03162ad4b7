package gate

import (
	"context"
	"errors"
	"log/slog"
	"net/url"
	"slices"
	"time"

	"github.com/maypok86/otter/v2"
	"golang.org/x/sync/singleflight"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// fresh is the greatest age of a proof for anything new, and for a holder's own data.
const fresh = proof.MaxAge

// party is a record as the gate's resolver has proved it. It is immutable.
type party struct {
	grant.Party
	id      registry.ID
	home    registry.Country // where it lives
	seq     uint64
	asOf    time.Time     // zero without a proof
	finalAt time.Time     // until then, a recovery can undo the newest operation
	strands []wire.Strand // the public ones
	stamp   resolver.Stamp
}

// aged returns what is proved if a proof may be so old.
func (p *party) aged(most time.Duration, now time.Time) grant.Party {
	if p.Record != nil && now.Sub(p.asOf) > most {
		return grant.Party{Unproved: unproved(grant.CountryUnreachable, p.id, 0)}
	}
	return p.Party
}

// gone reports whether the record is proved to be absent, deactivated or erased.
func (p *party) gone() bool { return p.Record == nil && p.Unproved == nil && !p.Moving }

// settled reports whether no recovery can change the record.
func (p *party) settled(now time.Time) bool { return now.After(p.finalAt) }

// unproved is the refusal for strangers. The resolver's own words name the gate's nodes, so they go to the log.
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

// parties resolves records. It keeps them parsed for as long as the resolver would give the same answer.
type parties struct {
	resolver *resolver.Resolver
	parsed   *otter.Cache[registry.ID, *party]
	catching singleflight.Group
	store    store
	config   Config
	warned   *otter.Cache[registry.Country, bool]
}

const parsedParties = 20_000

func newParties(r *resolver.Resolver, s store, c Config) *parties {
	return &parties{resolver: r, store: s, config: c,
		parsed: otter.Must(&otter.Options[registry.ID, *party]{MaximumSize: parsedParties}),
		warned: otter.Must(&otter.Options[registry.Country, bool]{MaximumSize: 1000,
			ExpiryCalculator: otter.ExpiryCreating[registry.Country, bool](time.Minute)})}
}

func (ps *parties) close() {
	ps.resolver.Close()
	ps.parsed.StopAllGoroutines()
	ps.warned.StopAllGoroutines()
}

// get returns a record from the cache, or from its registry once the cache is older than Refresh.
func (ps *parties) get(ctx context.Context, id registry.ID) *party {
	if p, ok := ps.parsed.GetIfPresent(id); ok && ps.resolver.Current(&p.stamp) {
		return p
	}
	return ps.find(ctx, id, false)
}

// afresh asks the registry. If that does not answer, the last proof stays.
func (ps *parties) afresh(ctx context.Context, id registry.ID) *party {
	p := ps.find(ctx, id, true)
	if p.Unproved == nil || p.Unproved.Reason != grant.CountryUnreachable {
		return p
	}
	return ps.get(ctx, id)
}

// atLeast is get, but never returns a record older than the one that a sibling gate has acted on.
func (ps *parties) atLeast(ctx context.Context, id registry.ID, seq uint64) *party {
	p := ps.get(ctx, id)
	behind := func() bool { return p.Unproved == nil && !p.Moving && p.seq < seq }
	if !behind() {
		return p
	}
	caught, _, _ := ps.catching.Do(string(id), func() (any, error) { return ps.afresh(context.WithoutCancel(ctx), id), nil })
	if p = caught.(*party); behind() && p.Record != nil {
		return &party{id: id, Party: grant.Party{Unproved: unproved(grant.CountryUnreachable, id, 0)}}
	}
	return p
}

func (ps *parties) find(ctx context.Context, id registry.ID, afresh bool) *party {
	asking, cancel := context.WithTimeout(ctx, 2*ps.config.Resolver.Timeout)
	defer cancel()
	p := &party{id: id}
	r, err := ps.resolver.Find(asking, string(id), resolver.Query{Fresh: afresh, RecordOnly: true, Stamp: &p.stamp})
	if p.Party = resolver.Party(r, err); p.Unproved != nil {
		if _, first := ps.warned.SetIfAbsent(id.Country(), true); first && ctx.Err() == nil {
			ps.config.Log.Warn("a record cannot be proved", slog.String("country", string(id.Country())), slog.Any("error", err))
		}
		p.Unproved = unproved(p.Unproved.Reason, id, p.Unproved.RetryAfter)
		return p
	}
	if e, ok := errors.AsType[*resolver.Error](err); ok {
		r = e.Result
	}
	if r != nil && !p.Moving {
		p.seq, p.asOf, p.strands = r.Seq, r.Proof.AsOf.Millis().Time(), r.Strands
		p.home, _ = proof.SplitOrigin(r.Proof.Origin)
		p.finalAt = r.FinalAt.Millis().Time()
		if r.Status == registry.Erased { // its history is gone, and nothing follows
			p.seq = 1 << 62
		}
		if err := ps.remember(ctx, p); err != nil && ctx.Err() == nil {
			ps.config.Log.Error("the keys of a record could not be stored", "error", err)
		}
	}
	if p.Record != nil {
		ps.parsed.Set(id, p)
	}
	return p
}

// remember stores the keys of a record that has an account. With them it can revoke while its country gives
// no proof, also after a restart and at a sibling gate.
func (ps *parties) remember(ctx context.Context, p *party) error {
	var a account
	found, err := ps.store.read(ctx, accounts+string(p.id), &a)
	if !found || p.seq < a.Seq || p.seq == a.Seq && p.asOf.Sub(time.Unix(a.Proved, 0)) < 10*time.Minute {
		return err
	}
	return ps.store.update(ctx, p.id, func(t *rows) error {
		a := t.account(p.id)
		a.prove(p)
		t.putAccount(p.id, a)
		return nil
	})
}

// prove notes what was proved, unless the account knows something newer.
func (a *account) prove(p *party) {
	if p.asOf.IsZero() || p.seq < a.Seq || p.seq == a.Seq && p.asOf.Unix() < a.Proved {
		return
	}
	a.Keys, a.Seq, a.Proved = nil, p.seq, p.asOf.Unix()
	if p.Record != nil {
		a.Keys = p.Record.Keys
	}
}

// provider returns the provider's record, and follows its endpoint. The error says why the gate may not act
// for the provider; the record then has no standing.
func (g *Gate) provider(ctx context.Context) (*party, error) {
	p := g.parties.get(ctx, g.config.Provider)
	if p.Unproved != nil {
		return p, p.Unproved
	}
	err := g.follow(ctx, p)
	if err == nil && !p.ActiveProvider() {
		err = grant.Errorf(grant.ProviderInactive, "the vault's provider %s is %s, and not active", p.id, p.Standing)
	}
	if err != nil {
		return &party{id: p.id}, err
	}
	return p, nil
}

// follow takes the issuer and the id of the gate's key from the provider's record.
func (g *Gate) follow(ctx context.Context, p *party) error {
	if p.Record == nil || len(p.Record.Endpoints) == 0 {
		return grant.Errorf(grant.ProviderInactive, "%s is not an active record of a provider", p.id)
	}
	key := g.config.Key.Public().Multikey()
	at := slices.IndexFunc(p.Record.Keys, func(k registry.Key) bool {
		return k.Key == key && k.Retired == nil && (g.config.KeyID == "" || g.config.KeyID == k.ID)
	})
	if at < 0 {
		return grant.Errorf(grant.ProviderInactive, "%s does not list the gate's key %s as a sign key in use, or not under its id",
			p.id, key)
	}
	issuer, keyID := p.Record.Endpoints[0].URL, p.Record.Keys[at].ID
	if old := g.self.Load(); old != nil && old.Issuer == issuer && old.KeyID == keyID {
		return nil
	}
	u, err := url.Parse(issuer)
	if err != nil {
		return err
	}
	self := &identity{Issuer: issuer, Base: u.Path, Key: key, KeyID: keyID}
	g.self.Store(self)
	if err := g.store.update(ctx, keyGate, func(t *rows) error { t.put(keyIdentity, self); return nil }); err != nil {
		g.config.Log.Error("the gate's issuer could not be stored", "error", err)
	}
	return nil
}

// signer returns the key that signs for the provider. The identity is known.
func (g *Gate) signer() grant.Signer {
	return grant.Signer{ID: g.config.Provider, KeyID: g.self.Load().KeyID, Key: g.config.Key}
}
