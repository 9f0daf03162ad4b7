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

// gateCacheTime is how long a gate may keep using a cached record after the record has changed.
const gateCacheTime = resolver.DefaultRefresh + 30*time.Second

// FeedCursorStore stores the connector's cursors in the vaults' grant feeds and the registries' event streams, and applies their entries.
type FeedCursorStore struct{ db *db }

func (s *Store) FeedCursorStore() FeedCursorStore { return FeedCursorStore{s.db} }

// VaultState is the connector's stored state for one provider's vault.
type VaultState struct {
	Cursor              string `json:"cursor,omitzero"`   // the position in the gate's grant feed
	AccreditationDigest string `json:"standing,omitzero"` // see FeedCursorStore.SetAccreditationDigest

	// A large page is applied in several transactions. While a page is only partly applied, Applying identifies that page, and
	// Applied counts its finished steps (see FeedPage.steps).
	Applying string `json:"applying,omitzero"`
	Applied  int    `json:"applied,omitzero"`
}

func (t *tx) addVault(provider registry.ID) {
	if !t.has(vaults + string(provider)) {
		t.Put(vaults+string(provider), VaultState{})
		t.woke = true
	}
}

// FollowGrantFeed stores an accredited provider, so that the connector starts reading its grant feed.
func (s FeedCursorStore) FollowGrantFeed(ctx context.Context, provider registry.ID) error {
	return s.db.update(ctx, func(t *tx) { t.addVault(provider) })
}

// FollowedProviderIDs returns the providers whose grant feeds the connector reads.
func (s FeedCursorStore) FollowedProviderIDs(ctx context.Context) (providers []registry.ID, _ error) {
	err := s.db.view(ctx, func(t *tx) {
		for _, r := range scan[VaultState](t, vaults, "", all) {
			providers = append(providers, registry.ID(r.Key))
		}
	})
	return providers, err
}

// Vault returns a provider's stored state, or ErrNotFound. It also reports whether any live permission is at that provider.
func (s FeedCursorStore) Vault(ctx context.Context, provider registry.ID) (v VaultState, hasLivePermissions bool, _ error) {
	err := s.db.view(ctx, func(t *tx) {
		if !t.Get(vaults+string(provider), &v) {
			t.RecordError(ErrNotFound)
		}
		hasLivePermissions = len(scan[any](t, GrantRef{Provider: provider}.key(), "", 1)) > 0
	})
	return v, hasLivePermissions, err
}

// SetAccreditationDigest stores a digest of the provider's and the company's accreditations. The digest covers only the parts
// that grants depend on. If it has changed, SetAccreditationDigest schedules a check of all grants at the vault.
func (s FeedCursorStore) SetAccreditationDigest(ctx context.Context, provider registry.ID, digest string) error {
	if v, _, err := s.Vault(ctx, provider); err != nil || v.AccreditationDigest == digest {
		return err
	}
	return s.db.update(ctx, func(t *tx) {
		var v VaultState
		t.Get(vaults+string(provider), &v)
		if v.AccreditationDigest != digest && v.AccreditationDigest != "" {
			t.schedule(grantJob(CheckVault, GrantRef{Provider: provider}, t.now.Add(gateCacheTime)))
		}
		v.AccreditationDigest = digest
		t.Put(vaults+string(provider), v)
	})
}

// FeedPage is one page of a gate's grant feed.
type FeedPage struct {
	After, Next         string           // the cursors before and after the page
	Receipts            []*grant.Receipt // already verified by the caller
	WithInvalidReceipts []grant.Name     // grants whose receipts are invalid, for example after a key was stolen
	Changed             []grant.Name     // grants whose data has changed
	Origins             []vault.Origin   // the unverified holder and predecessor of each revoked successor grant
	Reset               bool             // the gate has lost entries that the connector had already read
}

// ErrPageAlreadyApplied means that another connector has already applied the page of the grant feed.
var ErrPageAlreadyApplied = errors.New("another connector instance has already stored this page of changes")

// ApplyFeedPage applies a page of a vault's grant feed. Any work that needs a network request becomes a job.
//
// It uses one transaction per batch of steps, and advances the cursor in the last one. After a crash, this or another connector
// resumes the same page where it stopped. If the page has gained entries meanwhile, EventChanged may be raised again.
func (s FeedCursorStore) ApplyFeedPage(ctx context.Context, provider registry.ID, feedPage FeedPage) error {
	steps := feedPage.steps(provider)
	// The ID identifies the page. It includes the numbers of receipts and steps, so that it changes if a receipt has become
	// invalid since the page was last read.
	id := fmt.Sprintf("%s %d %d", feedPage.Next, len(feedPage.Receipts), len(steps))

	for done := 0; ; {
		err := s.db.update(ctx, func(t *tx) {
			var v VaultState
			t.Get(vaults+string(provider), &v)
			if v.Cursor != feedPage.After {
				t.RecordError(ErrPageAlreadyApplied)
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
				v.Cursor = feedPage.Next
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

// The method steps returns the writes that a page requires. Receipts come first, because they may be revocations.
func (n FeedPage) steps(provider registry.ID) (steps []func(*tx)) {
	origins := map[grant.Name]vault.Origin{}
	for _, o := range n.Origins {
		origins[o.Grant] = o
	}

	for _, r := range n.Receipts {
		if r.Event == grant.EventRead || r.Event == grant.EventAppended { // skip receipts for the company's own accesses
			continue
		}
		steps = append(steps, func(t *tx) {
			t.receipt(GrantRef{provider, r.Grant}, r)
			if o, ok := origins[r.Grant]; ok && r.Event == grant.EventRevoked {
				t.successorRevoked(o, time.Unix(min(r.Iat, t.now.Unix()), 0))
			}
		})
	}

	for _, name := range n.WithInvalidReceipts {
		steps = append(steps, func(t *tx) { t.schedule(grantJob(CheckGrant, GrantRef{provider, name}, t.now)) })
	}
	for _, name := range n.Changed {
		steps = append(steps, func(t *tx) { t.editGrant(GrantRef{provider, name}, (*account).changed) })
	}
	if n.Reset {
		steps = append(steps, func(t *tx) { t.schedule(grantJob(ResetVault, GrantRef{Provider: provider}, t.now)) })
	}
	return steps
}

func (t *tx) receipt(ref GrantRef, r *grant.Receipt) {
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
				j.Lane = string(r.Provider) // use the new vault's lane, so as not to delay the old vault's jobs
			}
			t.schedule(j)
		}
	}
}

// successorRevoked handles a successor grant that was revoked before the connector could fetch it. It schedules an EndGrant job
// for each permission whose grant that successor replaced. After a move from a dead vault, o.Replaces may name a grant that is
// older than the permission's current grant.
func (t *tx) successorRevoked(o vault.Origin, at time.Time) {
	if _, err := registry.ParseID(string(o.Holder)); err != nil || o.Replaces == "" {
		return
	}
	for _, p := range t.load(o.Holder).live {
		succeeds := p.Grant == o.Replaces || p.Content.Replaces == o.Replaces && o.Iat >= p.Content.Iat
		// Ignore a revocation that is older than the permission. The feed can repeat it after the holder has logged in again.
		if succeeds && at.After(p.Granted.Add(-grant.ClockSkew)) {
			t.schedule(grantJob(EndGrant, p.ref(), at))
		}
	}
}

// EventStreamCursors returns the event stream cursor for each country that has hosted a customer's passport.
func (s FeedCursorStore) EventStreamCursors(ctx context.Context) (map[registry.Country]wire.Cursor, error) {
	cursors := map[registry.Country]wire.Cursor{}
	err := s.db.view(ctx, func(t *tx) {
		for _, r := range scan[wire.Cursor](t, eventStreams, "", all) {
			cursors[registry.Country(r.Key)] = r.Value
		}
	})
	return cursors, err
}

// FollowEventStream makes the connector follow a country's event stream from the given cursor, unless it already follows that
// stream.
func (s FeedCursorStore) FollowEventStream(ctx context.Context, country registry.Country, cursor wire.Cursor) error {
	return s.db.update(ctx, func(t *tx) {
		if !t.has(eventStreams + string(country)) {
			t.Put(eventStreams+string(country), cursor)
			t.woke = true
		}
	})
}

// DropCursorAndScheduleScan deletes a country's cursor after a restored registry has rejected it. It then schedules a scan of all
// customers, which makes the connector follow the stream again. The scan shares a lane with the checks that it schedules, so it
// cannot add checks faster than the registry answers them.
func (s FeedCursorStore) DropCursorAndScheduleScan(ctx context.Context, country registry.Country) error {
	return s.db.update(ctx, func(t *tx) {
		t.Delete(eventStreams + string(country))
		t.schedule(Job{Kind: CheckCountry, Lane: string(country), Due: t.now}.in(scanLanes))
	})
}

// IsEventAboutCustomer reports whether a registry event is about a customer's passport.
func (s FeedCursorStore) IsEventAboutCustomer(ctx context.Context, e wire.Event) (isCustomer bool, _ error) {
	err := s.db.view(ctx, func(t *tx) { isCustomer = t.has(subjects + e.Subject.String()) })
	return isCustomer, err
}

// ApplyRegistryEvent stores the cursor of a registry event. If the event is about a customer, it also schedules two checks. The
// sign-ins are checked immediately, and the grants are checked once the gates have seen the change.
func (s FeedCursorStore) ApplyRegistryEvent(ctx context.Context, country registry.Country, e wire.Event) error {
	return s.db.update(ctx, func(t *tx) {
		t.Put(eventStreams+string(country), e.Cursor)
		var passport registry.ID
		if !t.Get(subjects+e.Subject.String(), &passport) {
			return
		}
		t.schedule(Job{Kind: CheckPassport, Lane: string(country), Due: t.now, Subject: subjectOf(passport), Size: e.Position + 1})
		for _, ref := range t.load(passport).held() {
			t.schedule(grantJob(CheckGrant, ref, t.now.Add(gateCacheTime)))
		}
	})
}
