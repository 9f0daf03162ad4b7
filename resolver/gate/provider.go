package gate

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
)

// provider tracks the registry record of the organisation that runs the gate, and signs in its name. The record gives the
// gate its identity: its URL (the OAuth issuer) and the id of its key. The record counts only if it is proved, that is, if the
// registry has sent a valid proof of it. A provider is active once the registry has accredited it.
type provider struct {
	store   rows.Store
	parties *partyResolver
	now     func() time.Time
	log     *slog.Logger

	id    registry.ID
	key   jws.Signer
	keyID string // as configured; may be empty
	self  atomic.Pointer[provedIdentity]

	lastProved atomic.Pointer[party] // the provider's record, for callers that must not wait for a registry; nil at first
}

// provedIdentity is an identity with its parsed URLs. It is immutable.
type provedIdentity struct {
	rows.Identity
	issuers []issuer  // the present one, and then the former one if there is any
	asOf    time.Time // of the proof that it comes from; zero if it comes from the store
}

func newProvedIdentity(stored rows.Identity, asOf time.Time) *provedIdentity {
	self := &provedIdentity{Identity: stored, issuers: []issuer{parseIssuer(stored.Issuer)}, asOf: asOf}
	self.Base = self.issuers[0].base
	if stored.Former != "" {
		self.issuers = append(self.issuers, parseIssuer(stored.Former))
	}
	return self
}

// identity returns the gate's issuer and key id. It is nil until the provider's record has been proved once.
func (pv *provider) identity() *provedIdentity { return pv.self.Load() }

// resumeIdentity sets the identity that the gate stored in its last run. Any proof replaces it.
func (pv *provider) resumeIdentity(last rows.Identity) {
	pv.self.Store(newProvedIdentity(last, time.Time{}))
}

// lastRecord returns the provider's record as it was last proved, or nil. It does not wait for a registry.
func (pv *provider) lastRecord() *party { return pv.lastProved.Load() }

// requireIdentity tries to prove the provider's record, and returns an error if the identity is still unknown.
func (pv *provider) requireIdentity(ctx context.Context) error {
	if _, err := pv.record(ctx); pv.identity() == nil {
		return err
	}
	return nil
}

// record returns the provider's record, and updates the identity from it. An error says why the gate may not act for the
// provider. The result then has no record, so a caller that ignores the error still cannot pass an access check.
func (pv *provider) record(ctx context.Context) (*party, error) {
	p := pv.parties.get(ctx, pv.id)
	if p.Unproved != nil {
		return p, p.Unproved
	}
	if pv.lastProved.Load() != p {
		pv.lastProved.Store(p)
	}

	err := pv.updateIdentity(ctx, p)
	if err == nil && !p.ActiveProvider() {
		err = grant.Errorf(grant.ProviderInactive, "the vault's provider %s is not active: its status is %s", p.id, p.Standing)
	}
	if err != nil {
		return &party{id: p.id}, err
	}
	return p, nil
}

// watch refreshes the provider's record. While the provider's accreditation is pending it bypasses the cache, so that a new
// gate serves within seconds of the accreditation.
func (pv *provider) watch(ctx context.Context) {
	if pv.parties.get(ctx, pv.id).Standing == registry.OrgPending {
		pv.parties.getFresh(ctx, pv.id)
	}
	_, _ = pv.record(ctx)
}

// requireActive returns an error unless the provider is proved to be active now.
func (pv *provider) requireActive(ctx context.Context) error {
	p, err := pv.record(ctx)
	if err != nil {
		return err
	}
	return requireProved(p.withMaxAge(maxProofAge, pv.now()))
}

// updateIdentity takes the issuer and the id of the gate's key from the provider's record, and stores them if they have
// changed.
func (pv *provider) updateIdentity(ctx context.Context, p *party) error {
	if p.Record == nil || len(p.Record.Endpoints) == 0 {
		return grant.Errorf(grant.ProviderInactive, "%s is not an active record of a provider", p.id)
	}

	key := pv.key.Public().Multikey()
	keyIndex := slices.IndexFunc(p.Record.Keys, func(k registry.Key) bool {
		return k.Key == key && k.Retired == nil && (pv.keyID == "" || pv.keyID == k.ID)
	})
	if keyIndex < 0 {
		return grant.Errorf(grant.ProviderInactive, "the record of %s does not list the gate's key %s as a current sign key, "+
			"or lists it under another key id",
			p.id, key)
	}

	next := rows.Identity{Issuer: p.Record.Endpoints[0].URL, Key: key, KeyID: p.Record.Keys[keyIndex].ID}
	if p.former.URL != "" {
		next.Former = p.former.URL
		next.FormerUntil = p.former.Replaced.Millis().Add(formerIssuerLife)
	}
	if !pv.replaceIdentity(next, p.asOf) {
		return nil
	}

	err := pv.store.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		t.Put(rows.KeyIdentity, &pv.identity().Identity)
		return nil
	})
	if err != nil {
		pv.log.Error("the gate's own URL and identity could not be stored", "error", err)
	}
	return nil
}

// replaceIdentity reports whether it has changed the identity. It ignores an older proof, which a concurrent request may hold.
func (pv *provider) replaceIdentity(next rows.Identity, asOf time.Time) bool {
	for {
		old := pv.self.Load()
		if old != nil {
			next.Base = old.Base // follows from the issuer, so it takes no part in the comparison
			if old.Identity == next || asOf.Before(old.asOf) {
				return false
			}
		}
		if pv.self.CompareAndSwap(old, newProvedIdentity(next, asOf)) {
			return true
		}
	}
}

// signer returns the key that signs for the provider. Call it only once the identity is known.
func (pv *provider) signer() grant.Signer {
	return grant.Signer{ID: pv.id, KeyID: pv.self.Load().KeyID, Key: pv.key}
}
