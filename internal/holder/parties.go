package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/internal/holder/inventory"
	"github.com/dcann/dcann/internal/protocols/attest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
)

// parties proves providers, companies and attestors, each at most once.
type parties struct {
	device    *Device
	proved    map[registry.ID]grant.Party
	companies map[registry.ID]string // the names that are kept with her grants
}

// party returns what is proved of an organisation. If its registry cannot be reached, the result has the record of
// the kept proof and no standing: that is enough to find a vault, and not enough to grant anything.
func (ps *parties) party(ctx context.Context, id registry.ID) (grant.Party, error) {
	if p, ok := ps.proved[id]; ok {
		return p, nil
	}

	p, err := ps.prove(ctx, id)
	if err != nil {
		kept := ps.device.keptOperations(id, err)
		records := inventory.Records(kept)
		if records == nil {
			return p, err
		}
		p = grant.Party{Record: records[len(records)-1], Keyring: registry.KeyringOf(kept),
			Unproved: grant.Errorf(grant.CountryUnreachable, "%s cannot be verified with its registry now: %v", id, err)}
	}

	ps.proved[id] = p
	return p, nil
}

func (ps *parties) prove(ctx context.Context, id registry.ID) (p grant.Party, err error) {
	home, err := ps.device.Client.Home(ctx, id)
	if err != nil {
		return p, err
	}

	// This wallet has no Say: the operations of an organisation are no news to her.
	w := wallet.Wallet{Dir: ps.device.Wallet.Dir, Trust: ps.trust, Now: ps.device.Wallet.Now}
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
	for _, o := range s.History().Operations() {
		if s.Status() == registry.Deactivated && !o.Undone && o.Operation.Record != nil {
			p.LastEndpoints = o.Operation.Record.Endpoints
		}
	}
	p.Keyring = s.History().Keyring()

	_ = w.Accept(t) // a full disk must not keep her from revoking
	return p, nil
}

// trust adds one rule to the wallet's: an organisation of her own country is proved by the log that proves her passport.
func (ps *parties) trust(ctx context.Context, b *proof.Bundle) (wallet.Trusted, error) {
	t, err := ps.device.Wallet.Trust(ctx, b)
	if !errors.Is(err, wallet.ErrNoTrust) {
		return t, err
	}
	_, file := ps.device.Wallet.Dir.ProofFiles(ps.device.Owner.Passport)
	t, err = wallet.ReadTrust(file)
	if err == nil && slices.ContainsFunc(t.Logs(),
		func(l proof.Log) bool { return l.Country == b.Country() }) {
		return t, nil
	}
	return t, wallet.ErrNoTrust
}

// nameOf returns the name that the registry has for an organisation, or else its identifier.
func (ps *parties) nameOf(ctx context.Context, id registry.ID) string {
	if id != grant.Anyone {
		if p, err := ps.party(ctx, id); err == nil && p.Record != nil {
			return p.Record.Name
		}
	}
	return string(id)
}

// companyName is nameOf for a grantee. It prefers a kept name, because a look-up that follows her signed read of the
// passport tells the registry whom she grants to.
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

// inventory returns what the wallet knows of the strands of a history that record.history has returned.
func (ps *parties) inventory(ctx context.Context, history *registry.Replay) *inventory.Inventory {
	inv, _ := inventory.New(history, ps.device.Wallet.Dir) // record.history has reported that error
	inv.Name = func(provider registry.ID) string { return ps.nameOf(ctx, provider) }
	return inv
}

// shownLines says which values a grant shows. It names the attestors that are proved already, and looks none up.
func (ps *parties) shownLines(c *grant.Content) (lines []string) {
	for _, a := range c.Shown() {
		by := string(a.Iss)
		if record := ps.proved[a.Iss].Record; record != nil {
			by = record.Name
		}
		claims := cmp.Or(attest.InWords(a.Attested), "no claim")
		lines = append(lines, fmt.Sprintf("You show your %s link of %s: %s", a.Kind, by, claims))
	}
	return lines
}

// judged returns an organisation if it is proved already, or else nil.
func (ps *parties) judged(id registry.ID) *grant.Party {
	if p, ok := ps.proved[id]; ok && p.Unproved == nil {
		return &p
	}
	return nil
}
