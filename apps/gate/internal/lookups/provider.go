package lookups

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// Provider tracks the registry record of the organisation that runs the gate, and signs on its behalf. The record gives the gate
// its identity: its URL (the OAuth issuer) and the ID of its key. The record is used only if it is proved, that is, if the
// registry has sent a valid proof of it. A provider is active once the registry has accredited it.
type Provider struct {
	Store   rows.Store
	Lookups *Resolver
	Now     func() time.Time
	Log     *slog.Logger

	ID        registry.ID
	Key       jws.Signer        // the signing key at startup
	KeyID     string            // the configured key ID, which may be empty
	ReloadKey func() jws.Signer // gate.Config.ReloadKey
	self      atomic.Pointer[ProvedIdentity]

	// lastProved is the provider's record, for callers that must not wait for a registry. It is nil until the first proof.
	lastProved atomic.Pointer[ResolvedRecord]
	rotation   atomic.Pointer[rotationCheck]

	watchedOrgStatus registry.OrgStatus // the status that RefreshRecord last saw; only RefreshRecord uses it
}

// ProvedIdentity is the gate's identity (issuer URL and key ID) from the provider's record, with its URLs parsed. It is
// immutable.
type ProvedIdentity struct {
	rows.Identity
	signer  jws.Signer // the private half of Key
	issuers []Issuer   // the current issuer, followed by the former issuer if there is one
	// asOf is the time of the identity's proof. It is zero if the identity was loaded from the store.
	asOf time.Time
}

func newProvedIdentity(stored rows.Identity, signer jws.Signer, asOf time.Time) *ProvedIdentity {
	self := &ProvedIdentity{Identity: stored, signer: signer, issuers: []Issuer{parseIssuer(stored.Issuer)}, asOf: asOf}
	self.Base = self.issuers[0].Base
	if stored.Former != "" {
		self.issuers = append(self.issuers, parseIssuer(stored.Former))
	}
	return self
}

// Identity returns the gate's issuer and key id. It is nil until the provider's record has been proved once.
func (pv *Provider) Identity() *ProvedIdentity { return pv.self.Load() }

// SetIdentityFromLastRun sets the identity that the gate stored in its last run. The first proved record replaces it.
func (pv *Provider) SetIdentityFromLastRun(stored rows.Identity) {
	pv.self.Store(newProvedIdentity(stored, pv.Key, time.Time{}))
}

// LastProvedRecord returns the provider's record as it was last proved, or nil. It does not wait for a registry.
func (pv *Provider) LastProvedRecord() *ResolvedRecord { return pv.lastProved.Load() }

// NowLowerBound returns the earlier of two times: the gate's clock, and the time of the provider's last registry proof. Before
// the first proof, it returns rows.DueImmediately. The gate uses this time whenever it deletes something that has expired, so a
// single wrong clock cannot cause an early deletion. NowLowerBound does not wait for a registry.
func (pv *Provider) NowLowerBound() time.Time {
	p := pv.LastProvedRecord()
	if p == nil || p.asOf.IsZero() {
		return rows.DueImmediately
	}
	if now := pv.Now(); now.Before(p.asOf) {
		return now
	}
	return p.asOf
}

// NowUpperBound returns the later of two times: the gate's clock, and the time of the provider's last registry proof. Trash
// retention starts at the returned time, so a slow clock cannot shorten the retention.
func (pv *Provider) NowUpperBound() time.Time {
	now := pv.Now()
	if p := pv.LastProvedRecord(); p != nil && p.asOf.After(now) {
		return p.asOf
	}
	return now
}

// RequireKnownIdentity tries to prove the provider's record, and returns an error if the identity is still unknown.
func (pv *Provider) RequireKnownIdentity(ctx context.Context) error {
	if _, err := pv.LookUpRecord(ctx); pv.Identity() == nil {
		return err
	}
	return nil
}

// LookUpRecord returns the provider's record, and updates the gate's identity from it. It returns an error if the gate may not
// act for the provider. The result's Record field is then nil, so access checks fail even if the caller ignores the error.
func (pv *Provider) LookUpRecord(ctx context.Context) (*ResolvedRecord, error) {
	p := pv.Lookups.LookUp(ctx, pv.ID)
	if p.Unproved != nil {
		return p, p.Unproved
	}
	if pv.lastProved.Load() != p {
		pv.lastProved.Store(p)
	}

	err := pv.updateIdentity(ctx, p)
	if err == nil && !p.ActiveProvider() {
		err = grant.Errorf(grant.ProviderInactive, "the vault's provider %s is not active: its status is %s", p.ID, p.OrgStatus)
	}
	if err != nil {
		return &ResolvedRecord{ID: p.ID}, err
	}
	return p, nil
}

// RefreshRecord refreshes the provider's record once. It bypasses the cache in two cases: while the record does not yet list a
// reloaded key, and while the provider's accreditation is pending. A new gate therefore starts serving within seconds of the
// accreditation. RefreshRecord logs the provider's first status, and each change. Only one goroutine may call it.
func (pv *Provider) RefreshRecord(ctx context.Context) {
	if pv.Lookups.LookUp(ctx, pv.ID).OrgStatus == registry.OrgPending || pv.awaitsKey() {
		pv.Lookups.LookUpFresh(ctx, pv.ID)
	}
	_, _ = pv.LookUpRecord(ctx)

	p := pv.LastProvedRecord()
	if p == nil {
		return
	}
	if p.OrgStatus != pv.watchedOrgStatus {
		pv.watchedOrgStatus = p.OrgStatus
		pv.Log.Info("provider status", "provider", pv.ID, "standing", string(p.OrgStatus))
	}
	pv.checkRotationKeys(ctx, p)
}

// RequireActive returns an error unless the provider is proved to be active now.
func (pv *Provider) RequireActive(ctx context.Context) error {
	p, err := pv.LookUpRecord(ctx)
	if err != nil {
		return err
	}
	return RequireProvedRecord(p.PartyIfFresh(MaxProofAge, pv.Now()))
}

// updateIdentity takes the issuer and the id of the gate's key from the provider's record, and stores them if they have
// changed.
func (pv *Provider) updateIdentity(ctx context.Context, p *ResolvedRecord) error {
	if p.Record == nil || len(p.Record.Endpoints) == 0 {
		return grant.Errorf(grant.ProviderInactive, "%s is not an active record of a provider", p.ID)
	}

	// Keep using the current key until the provider's record lists the reloaded key. Otherwise a reload could stop the gate.
	signer := pv.wantedKey()
	keyIndex := pv.indexOf(signer, p.Record)
	if keyIndex < 0 {
		signer = pv.keyInUse()
		keyIndex = pv.indexOf(signer, p.Record)
	}
	if keyIndex < 0 {
		return grant.Errorf(grant.ProviderInactive, "the record of %s does not list the gate's key %s as a current sign key, "+
			"or lists it under another key id",
			p.ID, signer.Public().Multikey())
	}

	listed := p.Record.Keys[keyIndex]
	next := rows.Identity{Issuer: p.Record.Endpoints[0].URL, Key: listed.Key, KeyID: listed.ID}
	if p.former.URL != "" {
		next.Former = p.former.URL
		next.FormerUntil = p.former.Replaced.Millis().Add(formerIssuerLife)
	}
	if !pv.replaceIdentity(next, signer, p.asOf) {
		return nil
	}

	err := pv.Store.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		t.Put(rows.KeyIdentity, &pv.Identity().Identity)
		return nil
	})
	if err != nil {
		pv.Log.Error("the gate's own URL and identity could not be stored", "error", err)
	}
	return nil
}

// replaceIdentity stores the given identity, and reports whether it differs from the previous one. It ignores the identity if it
// comes from an older proof than the previous one. That can happen when requests run concurrently.
func (pv *Provider) replaceIdentity(next rows.Identity, signer jws.Signer, asOf time.Time) bool {
	for {
		old := pv.self.Load()
		if old != nil {
			next.Base = old.Base // Base is derived from the issuer, so exclude it from the comparison
			if old.Identity == next || asOf.Before(old.asOf) {
				return false
			}
		}
		if !pv.self.CompareAndSwap(old, newProvedIdentity(next, signer, asOf)) {
			continue
		}

		if old != nil && old.Issuer != next.Issuer {
			pv.Log.Info("gate URL changed", "issuer", next.Issuer, "former_issuer", old.Issuer)
		}
		if old != nil && old.Key != next.Key {
			pv.Log.Info("signing key changed", "key_id", next.KeyID, "former_key_id", old.KeyID)
		}
		return true
	}
}

// Signer returns the key that signs for the provider. Call it only once the identity is known.
func (pv *Provider) Signer() grant.Signer {
	self := pv.self.Load()
	return grant.Signer{ID: pv.ID, KeyID: self.KeyID, Key: self.signer}
}

// indexOf returns the index of the signer's key in the provider's record, or -1 if the record does not list it as a current key.
func (pv *Provider) indexOf(signer jws.Signer, record *registry.Record) int {
	key := signer.Public().Multikey()
	return slices.IndexFunc(record.Keys, func(k registry.Key) bool {
		return k.Key == key && k.Retired == nil && (pv.KeyID == "" || pv.KeyID == k.ID)
	})
}

func (pv *Provider) wantedKey() jws.Signer {
	if pv.ReloadKey == nil {
		return pv.Key
	}
	return pv.ReloadKey()
}

func (pv *Provider) keyInUse() jws.Signer {
	if self := pv.self.Load(); self != nil {
		return self.signer
	}
	return pv.Key
}

func (pv *Provider) awaitsKey() bool {
	return pv.wantedKey().Public().Multikey() != pv.keyInUse().Public().Multikey()
}

// KeyReloadWarnings returns a warning if the provider's record does not list the reloaded signing key.
func (pv *Provider) KeyReloadWarnings() []string {
	if !pv.awaitsKey() {
		return nil
	}
	return []string{"the signing key was replaced, but the provider's record does not list the new one, or lists it under another " +
		"ID than the setting 'sign-key' names. The earlier key is in use until a restart: see dcann org update --help"}
}
