package holder

import (
	"context"
	"errors"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

// party returns what is proved of an organisation. If its registry cannot be reached, the result has the record of
// the kept proof and no standing: that is enough to find a vault, and not enough to grant anything.
func (h *Holder) party(ctx context.Context, id registry.ID) (grant.Party, error) {
	if p, ok := h.parties[id]; ok {
		return p, nil
	}
	p, err := h.prove(ctx, id)
	if err != nil {
		kept := h.keptOperations(id, err)
		records := recordsOf(kept)
		if records == nil {
			return p, err
		}
		p = grant.Party{Record: records[len(records)-1], Keyring: registry.KeyringOf(kept),
			Unproved: grant.Errorf(grant.CountryUnreachable, "%s cannot be proved now: %v", id, err)}
	}
	if h.parties == nil {
		h.parties = map[registry.ID]grant.Party{}
	}
	h.parties[id] = p
	return p, nil
}

func (h *Holder) prove(ctx context.Context, id registry.ID) (p grant.Party, err error) {
	home, err := h.Client.Home(ctx, id)
	if err != nil {
		return p, err
	}
	w := wallet.Wallet{Dir: h.Wallet.Dir, Trust: h.trust, Now: h.Wallet.Now} // silent: others' operations are no news
	t, err := w.Prove(ctx, home, id)
	if err != nil {
		return p, err
	}
	s := t.Answer.Record(id)
	if s.History() == nil || s.History().Lineage().Kind != registry.Organisation {
		return p, registry.Errorf(registry.NotFound, "the log %s proves that there is no organisation %s", t.Answer.Origin, id)
	}
	if s.Status() == registry.Active {
		status, _ := s.History().Accreditation()
		p = grant.Party{Record: s.History().InForce(), Standing: s.Standing(), Epoch: status.Epoch,
			Uses: s.History().AccreditedUses()}
	}
	p.Keyring = s.History().Keyring()
	_ = w.Accept(t) // a full disk must not keep her from revoking
	return p, nil
}

// trust adds one rule to the wallet's: an organisation of her own country is proved by the log that proves her passport.
func (h *Holder) trust(ctx context.Context, b *proof.Bundle) (wallet.Trusted, error) {
	t, err := h.Wallet.Trust(ctx, b)
	if !errors.Is(err, wallet.ErrNoTrust) {
		return t, err
	}
	_, file := h.Wallet.Dir.ProofFiles(h.Owner.Passport)
	if t, err = wallet.ReadTrust(file); err == nil && slices.ContainsFunc(t.Logs(),
		func(l proof.Log) bool { return l.Country == b.Country() }) {
		return t, nil
	}
	return t, wallet.ErrNoTrust
}

// keptOperations returns the operations in the kept proof of id, if cause is that its registry is out of reach.
func (h *Holder) keptOperations(id registry.ID, cause error) (all []registry.Accepted) {
	if !errors.Is(cause, registry.Unavailable) && !errors.Is(cause, registry.Suspended) &&
		!errors.Is(cause, registry.Misdirected) {
		return nil
	}
	kept, err := h.Wallet.Dir.Kept(id)
	if err != nil || kept.Proof == nil {
		return nil
	}
	for _, e := range kept.Proof.Record.Entries {
		op, err := registry.ReplayOperation([]byte(e.JWS + "~"))
		if err != nil { // a statement
			continue
		}
		undone := false
		for i := range all {
			undone = undone || all[i].Operation.Name == op.Undo
			all[i].Undone = all[i].Undone || undone
		}
		all = append(all, registry.Accepted{Operation: op, Time: e.Time})
	}
	if all != nil {
		h.say("WARNING: going on with what was proved of %s before: %v", id, cause)
	}
	return all
}

// recordsOf returns the records that operations carry, oldest first.
func recordsOf(operations []registry.Accepted) (records []*registry.Record) {
	for _, o := range operations {
		if o.Operation.Record != nil {
			records = append(records, o.Operation.Record)
		}
	}
	return records
}

// nameOf returns the name that the registry has for an organisation, or else its identifier.
func (h *Holder) nameOf(ctx context.Context, id registry.ID) string {
	if id != grant.Anyone {
		if p, err := h.party(ctx, id); err == nil && p.Record != nil {
			return p.Record.Name
		}
	}
	return string(id)
}

// companyName is nameOf for a grantee. It prefers a kept name, because a look-up that follows her signed read of the
// passport tells the registry whom she grants to.
func (h *Holder) companyName(ctx context.Context, id registry.ID) string {
	if _, proved := h.parties[id]; !proved && h.companies[id] != "" {
		return h.companies[id]
	}
	return h.nameOf(ctx, id)
}

func (h *Holder) noteCompany(id registry.ID, name string) {
	if h.companies == nil {
		h.companies = map[registry.ID]string{}
	}
	h.companies[id] = name
}

// session returns her session at a provider's gate. The provider need not be active.
func (h *Holder) session(ctx context.Context, provider registry.ID) (*vault.Session, error) {
	if s := h.sessions[provider]; s != nil {
		return s, nil
	}
	by, err := h.signer(h.keys.auth, registry.UseAuth)
	if err != nil {
		return nil, err
	}
	p, err := h.party(ctx, provider)
	if err != nil {
		return nil, err
	}
	transport, err := h.Transport(provider)
	if err != nil {
		return nil, err
	}
	gate, err := vault.Discover(ctx, provider, p.Record, stallGuard{transport, h.StallLimit})
	if err != nil {
		return nil, err
	}
	if h.sessions == nil {
		h.sessions = map[registry.ID]*vault.Session{}
	}
	h.sessions[provider] = gate.As(by, vault.ScopeHolder)
	return h.sessions[provider], nil
}

// activeSession is session for a provider that is to get something new.
func (h *Holder) activeSession(ctx context.Context, provider registry.ID) (*vault.Session, error) {
	switch p, err := h.party(ctx, provider); {
	case err != nil:
		return nil, err
	case p.Unproved != nil:
		return nil, p.Unproved
	case !p.ActiveProvider():
		return nil, grant.Errorf(grant.ProviderInactive,
			"%s is not an active, accredited provider: see dcann org list --role provider",
			provider)
	}
	return h.session(ctx, provider)
}

// providers returns the providers of her strands.
func (h *Holder) providers() (ids []registry.ID) {
	for _, d := range h.strands() {
		ids = append(ids, d.Strand.Provider)
	}
	return unique(ids)
}

func unique[T ~string](list []T) []T { return slices.Compact(slices.Sorted(slices.Values(list))) }
