package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/internal/holder/lifecycle"
	"github.com/dcann/dcann/internal/plumbing/fact"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Grants lists and finds her grants, and tells how each stands.
type Grants struct {
	device   *Device
	record   *record
	parties  *parties
	gates    *gates
	store    *grantStore
	receipts *Receipts
}

// List returns her grants, oldest first: those that her vaults list, and those that the wallet keeps. The error
// tells of vaults that were not reached, whose grants are Unknown.
func (gr *Grants) List(ctx context.Context) (all []*Grant, unreached error) {
	return gr.listOf(ctx, gr.record.providers())
}

// listOf is List for these vaults, and for those where the wallet knows of a grant in force.
func (gr *Grants) listOf(ctx context.Context, providers []registry.ID) (all []*Grant, unreached error) {
	all, err := gr.store.all()
	if err != nil {
		return nil, err
	}
	for _, g := range all {
		if g.end() == nil && !g.dropped && gr.device.Wallet.Now().Before(g.Expires) {
			providers = append(providers, g.Provider)
		}
	}
	for _, provider := range unique(providers) {
		if all, err = gr.merge(ctx, all, provider); err != nil && !errors.Is(err, vault.WrongGate) {
			unreached = errors.Join(unreached, err)
		} else if err != nil { // a provider need not run a gate
			gr.device.say("%v", err)
		}
		if errors.Is(err, grant.KeyGone) {
			break // all vaults would say so
		}
	}
	byName := map[grant.Name]*Grant{}
	for _, g := range all {
		byName[g.Name] = g
	}
	for _, g := range all {
		g.replaced = byName[g.Replaces]
	}
	return gr.describe(ctx, all), unreached
}

// at is List for one vault.
func (gr *Grants) at(ctx context.Context, provider registry.ID) ([]*Grant, error) {
	all, err := gr.store.all()
	if err == nil {
		all, err = gr.merge(ctx, slices.DeleteFunc(all, func(g *Grant) bool { return g.Provider != provider }), provider)
	}
	if err != nil {
		return nil, err
	}
	return gr.describe(ctx, all), nil
}

// merge adds what a vault lists to the grants.
func (gr *Grants) merge(ctx context.Context, all []*Grant, provider registry.ID) ([]*Grant, error) {
	s, err := gr.gates.session(ctx, provider)
	if err != nil {
		return all, err
	}
	listed, err := s.Holder(ctx)
	if err != nil {
		return all, err
	}
	byText := map[string]*Grant{}
	for _, g := range all {
		if g.Provider == provider {
			g.held, byText[g.Text] = lifecycle.Missing, g
		}
	}
	var unproved []*Grant // that have ended, by the vault's word alone
	for _, held := range listed.Grants {
		g := byText[held.Grant]
		if g == nil {
			if g, err = gr.store.parse(held.Grant); err != nil || g.Provider != provider {
				gr.device.say("WARNING: %s lists a grant that you have not given there: it is left out", provider)
				continue
			}
			all, byText[g.Text] = append(all, g), g
			gr.store.keep(g)
		}
		if g.held = held.Status; g.atGate() && g.end() != nil {
			err := fmt.Errorf("%s has signed that grant %s was %s, and lists it as %s", provider, g.Name, g.end().Event, g.held)
			gr.device.say("WARNING: %v", fact.GrantDisputed.Of(err, g.Name))
		}
		if g.held != vault.Live && g.held != string(grant.Paused) {
			g.held = heldEnded
			expired := held.Status == string(grant.Expired) && !gr.device.Wallet.Now().Before(g.Expires)
			if g.end() == nil && !expired {
				unproved = append(unproved, g)
			}
		}
	}
	gr.confirmEnds(ctx, provider, unproved)
	return all, nil
}

// heldEnded stands for every status that a vault states beside live and paused.
const heldEnded = "ended"

// confirmEnds looks for the receipts that have ended grants, as when a company or another device has done that.
func (gr *Grants) confirmEnds(ctx context.Context, provider registry.ID, grants []*Grant) {
	if grants == nil {
		return
	}
	if err := gr.receipts.fetch(ctx, provider, grants); err != nil {
		gr.device.say("WARNING: %v", err)
	}
	for _, g := range grants {
		if g.end() == nil && gr.device.Wallet.Now().Before(g.Expires) {
			g.held = lifecycle.Unconfirmed
		}
	}
}

// CheckCompanies proves the companies of grants that have not ended, so that each status also tells if a company was
// suspended or sold. The registry sees which companies are looked up.
func (gr *Grants) CheckCompanies(ctx context.Context, grants []*Grant) (failed error) {
	for _, g := range grants {
		if !g.Ended() && !g.grant.Open() {
			_, err := gr.parties.party(ctx, g.Grantee)
			failed = errors.Join(failed, err)
			gr.assess(g)
		}
	}
	return failed
}

// describe completes and sorts grants.
func (gr *Grants) describe(ctx context.Context, list []*Grant) []*Grant {
	for _, g := range list {
		if g.Company == "" {
			if g.Company = gr.parties.companyName(ctx, g.Grantee); g.Company != string(g.Grantee) {
				gr.store.keep(g)
			}
		}
		g.Vault, g.Strands = gr.parties.nameOf(ctx, g.Provider), nil
		gr.assess(g)
		for _, path := range g.grant.Paths {
			g.Strands = append(g.Strands, gr.record.strandAt(g.Provider, path))
		}
		if g.Shows = gr.parties.shownLines(&g.grant.Content); g.grant.LinksAlone() {
			g.Strands = []string{LinksStrand}
		}
	}
	slices.SortStableFunc(list, func(a, b *Grant) int { return cmp.Compare(a.grant.Iat, b.grant.Iat) })
	return list
}

// assess sets the status of a grant. It judges the company only if that has been proved.
func (gr *Grants) assess(g *Grant) {
	f := lifecycle.Facts{Now: gr.device.Wallet.Now(), Held: g.held, Dropped: g.dropped, Key: g.key, Passport: gr.record.current,
		Strands: gr.record.strands(), Offline: gr.parties.proved[g.Provider].Unproved != nil,
		Provider: gr.parties.judged(g.Provider), Company: gr.parties.judged(g.Grantee)}
	if end := g.end(); end != nil {
		f.End = end.Event
	}
	standing := lifecycle.Judge(&g.grant.Content, f)
	g.Status, g.movable = standing.Status, standing.Movable
}

// send deposits a grant, and keeps it with its receipt.
func (gr *Grants) send(ctx context.Context, g *Grant) error {
	s, err := gr.gates.session(ctx, g.Provider)
	if err != nil {
		return err
	}
	r, err := s.Deposit(ctx, g.grant)
	if err != nil {
		return err
	}
	return gr.answered(ctx, g, vault.Live, r)
}

// answered notes what a gate has done with a grant.
func (gr *Grants) answered(ctx context.Context, g *Grant, status string, r *grant.Receipt) error {
	_, err := gr.receipts.add(g, r)
	if err == nil || status == vault.Live { // only a verified receipt ends a grant
		g.held = status
	}
	gr.describe(ctx, []*Grant{g})
	gr.store.keep(g)
	return err
}
