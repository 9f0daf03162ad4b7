package holder

import (
	"context"

	"github.com/dcann/dcann/internal/plumbing/fact"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// gates keeps her sessions at the gates of providers.
type gates struct {
	device   *Device
	record   *record
	parties  *parties
	sessions map[registry.ID]*vault.Session
}

// session returns her session at a provider's gate. The provider need not be active.
func (gs *gates) session(ctx context.Context, provider registry.ID) (*vault.Session, error) {
	if s := gs.sessions[provider]; s != nil {
		return s, nil
	}
	by, err := gs.record.signer(gs.record.keys.auth, registry.UseAuth)
	if err != nil {
		return nil, err
	}
	p, err := gs.parties.party(ctx, provider)
	if err != nil {
		return nil, err
	}
	transport, err := gs.device.Transport(provider)
	if err != nil {
		return nil, err
	}
	gate, err := vault.Discover(ctx, provider, p.Record, stallGuard{transport, gs.device.StallLimit, gs.device.StallSetting})
	if err != nil {
		return nil, err
	}
	gs.sessions[provider] = gate.As(by, vault.ScopeHolder)
	return gs.sessions[provider], nil
}

// active is session for a provider that is to get something new.
func (gs *gates) active(ctx context.Context, provider registry.ID) (*vault.Session, error) {
	switch p, err := gs.parties.party(ctx, provider); {
	case err != nil:
		return nil, err
	case p.Unproved != nil:
		return nil, p.Unproved
	case !p.ActiveProvider():
		return nil, fact.NoProvider.Of(grant.Errorf(grant.ProviderInactive, "%s is not an active, accredited provider", provider))
	}
	return gs.session(ctx, provider)
}
