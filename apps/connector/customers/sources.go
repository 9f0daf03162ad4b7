package customers

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// settle is how long a gate may keep using a cached record after the record has changed.
const settle = resolver.DefaultRefresh + 30*time.Second

// Sources are the vaults and registries whose change feeds the connector reads, each with its cursor.
type Sources struct{ db *db }

// Sources returns the store's sources.
func (s *Store) Sources() Sources { return Sources{s.db} }

// Vault is what is stored about a provider.
type Vault struct {
	Cursor   string `json:"cursor,omitzero"`   // the position in the gate's change feed
	Standing string `json:"standing,omitzero"` // see Sources.Stand

	// While the page after Cursor is partly applied, Applying identifies the page and Applied counts its finished steps.
	Applying string `json:"applying,omitzero"`
	Applied  int    `json:"applied,omitzero"`
}

func (t *tx) addVault(provider registry.ID) {
	if !t.has(vaults + string(provider)) {
		t.Put(vaults+string(provider), Vault{})
		t.woke = true
	}
}

// AddVault stores an accredited provider, so that the connector starts reading its change feed.
func (s Sources) AddVault(ctx context.Context, provider registry.ID) error {
	return s.db.update(ctx, func(t *tx) { t.addVault(provider) })
}

// Vaults returns all providers.
func (s Sources) Vaults(ctx context.Context) (providers []registry.ID, _ error) {
	err := s.db.view(ctx, func(t *tx) {
		for _, r := range scan[Vault](t, vaults, "", all) {
			providers = append(providers, registry.ID(r.Key))
		}
	})
	return providers, err
}

// Vault returns a provider's row, or ErrNotFound. used reports whether any live permission is at that provider.
func (s Sources) Vault(ctx context.Context, provider registry.ID) (v Vault, used bool, _ error) {
	err := s.db.view(ctx, func(t *tx) {
		if !t.Get(vaults+string(provider), &v) {
			t.Fail(ErrNotFound)
		}
		used = len(scan[any](t, Ref{Provider: provider}.key(), "", 1)) > 0
	})
	return v, used, err
}

// Stand stores a digest of the provider's and the company's accreditation, as far as grants depend on it. If the
// digest has changed, it schedules a check of all grants at the vault.
func (s Sources) Stand(ctx context.Context, provider registry.ID, standing string) error {
	if v, _, err := s.Vault(ctx, provider); err != nil || v.Standing == standing {
		return err
	}
	return s.db.update(ctx, func(t *tx) {
		var v Vault
		t.Get(vaults+string(provider), &v)
		if v.Standing != standing && v.Standing != "" {
			t.schedule(grantJob(CheckVault, Ref{Provider: provider}, t.now.Add(settle)))
		}
		v.Standing = standing
		t.Put(vaults+string(provider), v)
	})
}

// News is one page of a gate's change feed.
type News struct {
	After, Next string           // the cursors before and after the page
	Receipts    []*grant.Receipt // verified
	Doubted     []grant.Name     // grants with void receipts, for example after a key was stolen
	Changed     []grant.Name     // grants whose data has changed
	Origins     []vault.Origin   // the gate's unverified statements about revoked successors
	Reset       bool             // the gate has lost entries that the connector had already read
}

// ErrOvertaken says that another connector has stored the page.
var ErrOvertaken = errors.New("another connector instance has already stored this page of changes")

// Apply stores a page of a vault's change feed. Any work that needs a network request becomes a job.
//
// It uses one transaction per batch of steps, and advances the cursor in the last one. After a crash, this or
// another connector resumes the same page where it stopped. A page that has grown meanwhile may raise EventChanged
// again.
func (s Sources) Apply(ctx context.Context, provider registry.ID, n News) error {
	steps := n.steps(provider)
	// The counts give the page a new ID if a receipt has become void since it was last read.
	id := fmt.Sprintf("%s %d %d", n.Next, len(n.Receipts), len(steps))

	for done := 0; ; {
		err := s.db.update(ctx, func(t *tx) {
			var v Vault
			t.Get(vaults+string(provider), &v)
			if v.Cursor != n.After {
				t.Fail(ErrOvertaken)
			}
			if v.Applying == id {
				done = max(done, v.Applied)
			}

			for end := min(done+batch, len(steps)); done < end; done++ {
				steps[done](t)
			}

			v.Applying = id
			v.Applied = done
			if done >= len(steps) {
				v.Cursor = n.Next
				v.Applying = ""
				v.Applied = 0
			}
			t.Put(vaults+string(provider), v)
		})
		if err != nil || done >= len(steps) {
			return err
		}
	}
}

// steps returns the writes that a page requires. Receipts come first, because they may be revocations.
func (n News) steps(provider registry.ID) (steps []func(*tx)) {
	origins := map[grant.Name]vault.Origin{}
	for _, o := range n.Origins {
		origins[o.Grant] = o
	}

	for _, r := range n.Receipts {
		if r.Event == grant.EventRead || r.Event == grant.EventAppended { // the company's own accesses
			continue
		}
		steps = append(steps, func(t *tx) {
			t.receipt(Ref{provider, r.Grant}, r)
			if o, ok := origins[r.Grant]; ok && r.Event == grant.EventRevoked {
				t.successorRevoked(o, time.Unix(min(r.Iat, t.now.Unix()), 0))
			}
		})
	}

	for _, name := range n.Doubted {
		steps = append(steps, func(t *tx) { t.schedule(grantJob(CheckGrant, Ref{provider, name}, t.now)) })
	}
	for _, name := range n.Changed {
		steps = append(steps, func(t *tx) { t.editGrant(Ref{provider, name}, (*account).changed) })
	}
	if n.Reset {
		steps = append(steps, func(t *tx) { t.schedule(grantJob(ResetVault, Ref{Provider: provider}, t.now)) })
	}
	return steps
}

func (t *tx) receipt(ref Ref, r *grant.Receipt) {
	switch r.Event {
	case grant.EventRevoked:
		t.editGrant(ref, func(c *account, p *Permission) { c.end(p, Revoked, "", time.Unix(r.Iat, 0)) })
	case grant.EventGranted:
		if !t.has(ref.key()) {
			t.schedule(grantJob(InspectGrant, ref, t.now))
		}
	case grant.EventReplaced, grant.EventRestored:
		if j := grantJob(CheckGrant, ref, t.now); t.has(ref.key()) {
			if _, err := registry.ParseID(string(r.Provider)); err == nil {
				j.Lane = string(r.Provider) // a slow new vault must not hold up the jobs of the old one
			}
			t.schedule(j)
		}
	}
}

// successorRevoked schedules EndGrant for each permission whose successor was revoked before the connector fetched it. After
// a move from a dead vault, the successor may replace the current grant's predecessor.
func (t *tx) successorRevoked(o vault.Origin, at time.Time) {
	if _, err := registry.ParseID(string(o.Holder)); err != nil || o.Replaces == "" {
		return
	}
	for _, p := range t.load(o.Holder).live {
		succeeds := p.Grant == o.Replaces || p.Content.Replaces == o.Replaces && o.Iat >= p.Content.Iat
		if succeeds && at.After(p.Granted.Add(-grant.ClockSkew)) { // an old entry may be read again after a later login
			t.schedule(grantJob(EndGrant, p.ref(), at))
		}
	}
}

// Feeds returns the event cursor for each country that has hosted a customer's passport.
func (s Sources) Feeds(ctx context.Context) (map[registry.Country]wire.Cursor, error) {
	cursors := map[registry.Country]wire.Cursor{}
	err := s.db.view(ctx, func(t *tx) {
		for _, r := range scan[wire.Cursor](t, feeds, "", all) {
			cursors[registry.Country(r.Key)] = r.Value
		}
	})
	return cursors, err
}

// AddFeed makes the connector follow a country's events after a cursor, unless it does so already.
func (s Sources) AddFeed(ctx context.Context, country registry.Country, after wire.Cursor) error {
	return s.db.update(ctx, func(t *tx) {
		if !t.has(feeds + string(country)) {
			t.Put(feeds+string(country), after)
			t.woke = true
		}
	})
}

// DropFeed deletes a cursor that a restored registry rejects. It schedules a scan of all customers, which adds
// the feed again. The scan runs in that country's scan lane, so it schedules checks no faster than the registry
// can serve them.
func (s Sources) DropFeed(ctx context.Context, country registry.Country) error {
	return s.db.update(ctx, func(t *tx) {
		t.Delete(feeds + string(country))
		t.schedule(Job{Kind: CheckCountry, Lane: string(country), Due: t.now}.in(scanLanes))
	})
}

// Concerns reports whether a registry's event is about a customer.
func (s Sources) Concerns(ctx context.Context, e wire.Event) (known bool, _ error) {
	err := s.db.view(ctx, func(t *tx) { known = t.has(subjects + e.Subject.String()) })
	return known, err
}

// Advance stores the cursor of a registry's event. If the event is about a customer, it schedules a check of the
// sign-ins immediately, and of the grants once the gates have seen the change.
func (s Sources) Advance(ctx context.Context, country registry.Country, e wire.Event) error {
	return s.db.update(ctx, func(t *tx) {
		t.Put(feeds+string(country), e.Cursor)
		var passport registry.ID
		if !t.Get(subjects+e.Subject.String(), &passport) {
			return
		}
		t.schedule(Job{Kind: CheckPassport, Lane: string(country), Due: t.now, Subject: subjectOf(passport), Size: e.Position + 1})
		for _, ref := range t.load(passport).held() {
			t.schedule(grantJob(CheckGrant, ref, t.now.Add(settle)))
		}
	})
}
