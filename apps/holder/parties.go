package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/internal/skew"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

// The parties type fetches and verifies the records of providers, companies and attestors, each at most once.
type parties struct {
	device    *Device
	proved    map[registry.ID]grant.Party
	proving   map[registry.ID]*pending[grant.Party] // see OpenPassportForRequest
	companies map[registry.ID]string                // company names that were saved with the grants

	// These fields are set only with Device.RevokeOnly.
	untimely map[registry.ID]error // by organisation: the age or clock error that limits its proof to revoking
	unsure   error                 // an Unavailable error, set if a proof is too old even by the registry's clock
}

// party returns an organisation's verified record and status. If the organisation's registry is unreachable, the result has the
// record from the cached proof, but no status. Such a result is enough to find a vault, but not to grant anything.
func (ps *parties) party(ctx context.Context, id registry.ID) (grant.Party, error) {
	if p, ok := ps.proved[id]; ok {
		return p, nil
	}

	p, err := ps.awaitProof(ctx, id)
	if err != nil {
		kept := ps.device.cachedOperations(id, err)
		records := walletdir.RecordsFromOperations(kept)
		if records == nil {
			return p, err
		}
		p = grant.Party{Record: records[len(records)-1], Keyring: registry.KeyringOf(kept),
			Unproved: grant.Errorf(grant.CountryUnreachable, "%s cannot be verified with its registry now: %v", id, err)}
	}

	ps.proved[id] = p
	return p, nil
}

// homeOf returns a client for an organisation's registry. An organisation always stays in the country that its identifier names.
func homeOf(ctx context.Context, at *client.Client, id registry.ID) (*client.Client, error) {
	about, err := at.Registry(ctx)
	if err != nil || about.Country == id.Country() {
		return at, err
	}
	return at.Home(ctx, id)
}

// prove fetches and verifies an organisation's record, starting with the given registry client. It is safe for concurrent use
// unless Device.RevokeOnly is set.
func (ps *parties) prove(ctx context.Context, at *client.Client, id registry.ID) (p grant.Party, err error) {
	home, err := homeOf(ctx, at, id)
	if err != nil {
		return p, err
	}

	t, err := ps.fetchProof(ctx, home, id)
	if err != nil {
		return p, err
	}

	s := t.Answer.Record(id)
	if s.History() == nil || s.History().Lineage().Kind != registry.Organisation {
		return p, registry.Errorf(registry.NotFound, "the log %s proves that there is no organisation %s", t.Answer.Origin, id)
	}

	if s.Status() == registry.Active {
		status, _ := s.History().Accreditation()
		p = grant.Party{Record: s.History().InForce(), OrgStatus: s.OrgStatus(), Epoch: status.Epoch,
			Uses: s.History().AccreditedUses()}
	}
	for _, o := range s.History().Operations() {
		if s.Status() == registry.Deactivated && !o.Undone && o.Operation.Record != nil {
			p.LastEndpoints = o.Operation.Record.Endpoints
		}
	}
	p.Keyring = s.History().Keyring()

	if t.Untimely != nil {
		return grant.Party{Record: p.Record, LastEndpoints: p.LastEndpoints, Keyring: p.Keyring,
			Unproved: grant.Errorf(grant.Unverifiable, "%v", t.Untimely)}, nil
	}
	_ = ps.wallet().Accept(t) // a full disk must not block a revocation
	return p, nil
}

// wallet returns a Wallet without its Say callback, so that an organisation's operations are not reported to the holder.
func (ps *parties) wallet() *wallet.Wallet {
	return &wallet.Wallet{Dir: ps.device.Wallet.Dir, Trust: ps.trust, Now: ps.device.Wallet.Now}
}

// fetchProof returns a fresh proof. For a revocation, it accepts a proof of any age. If a clock problem still prevents
// verification, the error's kind is Unavailable, so that the caller falls back to the cached proof.
func (ps *parties) fetchProof(ctx context.Context, home *client.Client, id registry.ID) (wallet.Proved, error) {
	if !ps.device.RevokeOnly {
		return ps.wallet().Prove(ctx, home, id)
	}

	t, err := ps.wallet().ProveAnyAge(ctx, home, id)
	clocks := skew.CompareClocks(ps.device.Wallet.Now(), home)
	if _, noSigners := errors.AsType[signersError](err); noSigners && clocks.ClocksDiffer() {
		ps.untimely[id] = err
		return t, registry.Errorf(registry.Unavailable, "%v", err)
	}
	if t.Untimely == nil {
		return t, err
	}

	if len(ps.untimely) == 0 {
		ps.device.say("WARNING: the registry's proof is used only for revoking: %v", t.Untimely)
	}
	ps.untimely[id] = t.Untimely

	outdated := err != nil || t.Answer.Record(id).History() == nil
	if outdated || clocks.Server.Sub(t.Answer.Time) > proof.MaxAge {
		ps.unsure = mayLack(t.Untimely)
	}
	if outdated {
		return t, registry.Errorf(registry.Unavailable, "%v", t.Untimely)
	}
	return t, nil
}

// signersError is a failure to determine which signatures a proof needs, for example because the root zone is not valid
// by the local clock.
type signersError struct{ error }

func (e signersError) Unwrap() error { return e.error }

// The trust method is like Wallet.Trust, with one fallback: an organisation in the holder's own country is verified with the same
// trust file as the passport.
func (ps *parties) trust(ctx context.Context, b *proof.Bundle) (wallet.Trusted, error) {
	t, err := ps.device.Wallet.Trust(ctx, b)
	if err == nil {
		return t, nil
	}
	if !errors.Is(err, wallet.ErrNoTrust) {
		return t, signersError{err}
	}

	_, file := ps.device.Wallet.Dir.ProofFiles(ps.device.Owner.Passport)
	t, err = wallet.ReadTrust(file)
	if err == nil && slices.ContainsFunc(t.Logs(),
		func(l proof.Log) bool { return l.Country == b.Country() }) {
		return t, nil
	}
	return t, wallet.ErrNoTrust
}

// nameOf returns an organisation's registered name, or its identifier if the name is unavailable.
func (ps *parties) nameOf(ctx context.Context, id registry.ID) string {
	if id != grant.Anyone {
		if p, err := ps.party(ctx, id); err == nil && p.Record != nil {
			return p.Record.Name
		}
	}
	return string(id)
}

// companyName is like nameOf, but for a grant's company. For privacy, it prefers a saved name to a lookup. The holder has just
// identified themselves to the registry with a signed read of the passport. A lookup now would reveal which companies have the
// holder's grants.
func (ps *parties) companyName(ctx context.Context, id registry.ID) string {
	if _, proved := ps.proved[id]; !proved && ps.companies[id] != "" {
		return ps.companies[id]
	}
	return ps.nameOf(ctx, id)
}

func (ps *parties) noteCompany(id registry.ID, name string) {
	ps.companies[id] = name
}

func unique[T ~string](list []T) []T { return slices.Compact(slices.Sorted(slices.Values(list))) }

// inventory returns the wallet's inventory of the passport's strands. The history must come from record.history.
func (ps *parties) inventory(ctx context.Context, history *registry.Replay) *walletdir.StrandInventory {
	inv, _ := walletdir.NewStrandInventory(history, ps.device.Wallet.Dir) // record.history has already reported this error
	inv.Name = func(provider registry.ID) string { return ps.nameOf(ctx, provider) }
	return inv
}

// shownLines describes the identity claims that a grant discloses. It shows an attestor's name only if its record is
// already proved, and performs no lookups.
func (ps *parties) shownLines(c *grant.Content) (lines []string) {
	for _, a := range c.Shown() {
		by := string(a.Iss)
		if record := ps.proved[a.Iss].Record; record != nil {
			by = record.Name
		}
		claims := cmp.Or(attest.FormatClaims(a.Attested), "no claim")
		lines = append(lines, fmt.Sprintf("You show your %s link of %s: %s", a.Kind, by, claims))
	}
	return lines
}

// provedParty returns an organisation's record if it has already been proved, and otherwise nil.
func (ps *parties) provedParty(id registry.ID) *grant.Party {
	if p, ok := ps.proved[id]; ok && p.Unproved == nil {
		return &p
	}
	return nil
}
