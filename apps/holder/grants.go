package holder

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Grants lists and searches the holder's grants, and determines their status.
type Grants struct {
	device   *Device
	record   *record
	parties  *parties
	gates    *gates
	store    *grantStore
	receipts *Receipts
	former   *formerFolders

	listed    map[registry.ID]bool // the vaults that have listed their grants during this command
	movedFrom []registry.ID        // the vaults that the listed folders were moved from
	latest    listing
}

// A listing records which vault's grants were fetched, and when.
type listing struct {
	provider registry.ID
	at       time.Time
}

// listingLife is the TTL of a vault's grant listing. It is short, because another device may issue the same grant while the user
// considers a prompt.
const listingLife = 2 * time.Second

// List returns the holder's grants, oldest first, from the vaults' listings and the wallet directory. The error reports
// unreachable vaults, whose grants have the status Unknown. It is also non-nil if the registry could not supply the full list of
// the holder's vaults.
func (gr *Grants) List(ctx context.Context) (all []*Grant, unreachableErr error) {
	if err := gr.store.open(); err != nil {
		return nil, err
	}
	_, unreachableErr = gr.mergeAll(ctx, gr.record.providers())
	return gr.all(ctx), unreachableErr
}

// mergeAll fetches the grants from these providers, and from any other vault at which a saved grant may still be in force. It
// returns the providers that it queried, and an error like List's. The caller must have called gr.store.open.
func (gr *Grants) mergeAll(ctx context.Context, providers []registry.ID) (asked []registry.ID, unreached error) {
	if err := gr.former.open(); err != nil {
		gr.device.say("WARNING: %v", err)
	}

	ask := func(providers []registry.ID) {
		for _, provider := range unique(providers) {
			if slices.Contains(asked, provider) {
				continue
			}
			asked = append(asked, provider)
			if errors.Is(unreached, grant.KeyGone) { // this device's key was removed, so every vault would return the same error
				continue
			}
			if err := gr.merge(ctx, provider); gr.runsNoGate(provider, err) {
				gr.device.say("%s runs no gate (the server that enforces grants), so it has no grants of yours",
					gr.parties.nameOf(ctx, provider))
			} else {
				unreached = errors.Join(unreached, err)
			}
		}
	}

	ask(providers) // query these vaults first, since their listings show which moves have finished

	var others, left []registry.ID
	for _, g := range gr.store.list {
		switch {
		case g.end() != nil || g.expired(gr.device.now()):
		case gr.former.behind(g):
			left = append(left, g.Provider)
		case !g.dropped:
			others = append(others, g.Provider)
		}
	}
	ask(others)

	for _, s := range gr.former.undone { // another device may have issued or moved grants to this strand's vault
		left = append(left, s.Provider)
	}
	left = slices.DeleteFunc(unique(left), func(id registry.ID) bool { return slices.Contains(asked, id) })
	gr.mergeLeft(ctx, left)
	gr.endLeft(ctx)
	return append(asked, left...), errors.Join(unreached, cmp.Or(gr.record.unsure, gr.parties.unsure))
}

// runsNoGate reports whether err means that the provider runs no gate. The strands at such a provider were added manually. If
// there is any evidence that the holder has used a gate at this provider, runsNoGate returns false, so that the caller reports
// the gate as unreachable.
func (gr *Grants) runsNoGate(provider registry.ID, err error) bool {
	return (errors.Is(err, vault.ErrNoGate) || errors.Is(err, vault.WrongGate)) && !gr.gates.knownToRunGate(provider) &&
		len(onlyAt(provider, gr.store.list)) == 0 && gr.parties.untimely[provider] == nil
}

// The method "all" returns the grants in the store with their display fields set, oldest first.
func (gr *Grants) all(ctx context.Context) []*Grant {
	return gr.describe(ctx, slices.Clone(gr.store.list))
}

// The method "at" is like List, but for one vault.
func (gr *Grants) at(ctx context.Context, provider registry.ID) ([]*Grant, error) {
	if err := gr.merge(ctx, provider); err != nil {
		return nil, err
	}
	return gr.describe(ctx, onlyAt(provider, gr.store.list)), nil
}

// currentAt is like Grants.at, but reuses the vault's listing if it is at most listingLife old.
func (gr *Grants) currentAt(ctx context.Context, provider registry.ID) ([]*Grant, error) {
	if gr.latest.provider != provider || timeutil.Since(gr.latest.at) > listingLife {
		return gr.at(ctx, provider)
	}
	return gr.describe(ctx, onlyAt(provider, gr.store.list)), nil
}

// successorsAt returns the old grant's successors at a vault. It queries the vault only once per command. That is safe, because
// the old grant's ending receipt settles any race between devices.
func (gr *Grants) successorsAt(ctx context.Context, provider registry.ID, old *Grant) ([]*Grant, error) {
	if !gr.listed[provider] {
		if err := gr.merge(ctx, provider); err != nil {
			return nil, err
		}
	}
	return gr.describe(ctx, onlyAt(provider, gr.store.successors[old.Name])), nil
}

func onlyAt(provider registry.ID, grants []*Grant) []*Grant {
	return slices.DeleteFunc(slices.Clone(grants), func(g *Grant) bool { return g.Provider != provider })
}

// The merge method fetches a vault's grant listing, and adds the grants to the store. If the wallet knows that a grant has ended
// but the vault lists it as live, the method ends the grant again. The method also completes unconfirmed revocations.
func (gr *Grants) merge(ctx context.Context, provider registry.ID) error {
	if err := gr.store.open(); err != nil {
		return err
	}

	listed, err := gr.gates.holder(ctx, provider)
	if err != nil {
		return err
	}

	listedAt := time.Now()
	first := !gr.listed[provider]
	gr.listed[provider] = true
	for _, place := range listed.Places {
		if _, err := registry.ParseID(string(place.From.Provider)); err == nil {
			gr.movedFrom = append(gr.movedFrom, place.From.Provider)
		}
		if place.Arrived {
			gr.former.arrived = append(gr.former.arrived, withLocation(registry.Strand{ID: place.ID}, place.From))
		}
	}

	known := map[grant.Name]*Grant{}
	for _, g := range onlyAt(provider, gr.store.list) {
		g.held = lifecycle.Missing
		known[g.Name] = g
	}
	var unproved []*Grant // grants that the vault lists as ended, without a receipt
	for _, held := range listed.Grants {
		g, ok := gr.takeListed(provider, held, known)
		if !ok {
			gr.device.say("WARNING: %s lists a grant that you have not given there: it is ignored", provider)
			continue
		}
		if first && g.unreadable && held.Status == vault.Live && !gr.device.RevokeOnly {
			gr.device.say("WARNING: %v", g.checkReadable())
		}

		unexpired := !g.expired(gr.device.now())
		g.held = held.Status
		switch {
		case g.held != vault.Live && g.held != string(grant.Paused):
			g.held = heldEnded
			if g.end() == nil && (unexpired || held.Status != string(grant.Expired)) {
				unproved = append(unproved, g)
			}
		case unexpired && (g.end() != nil || g.dropped):
			gr.endAgain(ctx, g)
		}
	}

	gr.confirmEnds(ctx, provider, unproved)
	if err := gr.settle(ctx, provider); err != nil {
		return err
	}

	gr.latest = listing{provider, listedAt}
	return nil
}

// takeListed converts an entry in a vault's listing to a Grant. It saves the grant and its ending receipt if they are new. The
// "known" map holds the saved grants for that vault. ok is false if the grant is forged or belongs to another vault.
func (gr *Grants) takeListed(provider registry.ID, held vault.Held, known map[grant.Name]*Grant) (g *Grant, ok bool) {
	g = known[held.Name]
	if g == nil || g.Text != held.Grant {
		g, ok = gr.store.parseListed(provider, held)
		if !ok {
			return nil, false
		}
	}

	if kept := known[g.Name]; kept != nil {
		if gr.takeEnding(kept, held.Receipt) {
			gr.store.keep(kept)
		}
		return kept, true
	}

	gr.takeEnding(g, held.Receipt)
	gr.store.add(g)
	known[g.Name] = g
	return g, true
}

// heldEnded is the value of Grant.held for any status that a vault reports, other than live and paused.
const heldEnded = "ended"

// RefreshCompanyStatus verifies the companies of grants that have not ended, and updates the status of a grant whose company
// was suspended or sold. These lookups reveal the companies to the registry.
func (gr *Grants) RefreshCompanyStatus(ctx context.Context, grants []*Grant) (lookupErrs error) {
	for _, g := range grants {
		if !g.HasEnded() && !g.grant.Open() && !g.unreadable {
			_, err := gr.parties.party(ctx, g.Grantee)
			lookupErrs = errors.Join(lookupErrs, err)
			gr.assess(g)
		}
	}
	return lookupErrs
}

// describe sets the status and the display fields of grants, and sorts them by issue time.
func (gr *Grants) describe(ctx context.Context, list []*Grant) []*Grant {
	for _, g := range list {
		if g.Company == "" {
			g.Company = gr.parties.companyName(ctx, g.Grantee)
			if g.Company != string(g.Grantee) {
				gr.store.keep(g)
			}
		}

		g.Vault = gr.parties.nameOf(ctx, g.Provider)
		g.Strands = nil
		gr.assess(g)
		for _, path := range g.grant.Paths {
			g.Strands = append(g.Strands, gr.record.strandAt(g.Provider, path))
		}
		g.Shows = gr.parties.shownLines(&g.grant.Content)
		if g.grant.LinksAlone() {
			g.Strands = []string{LinksStrand}
		}
	}

	slices.SortStableFunc(list, func(a, b *Grant) int { return cmp.Compare(a.grant.Iat, b.grant.Iat) })
	return list
}

// assess sets the status of a grant. It checks the company only if the company's record has already been proved.
func (gr *Grants) assess(g *Grant) {
	if g.unreadable {
		g.Status = g.unreadableStatus(gr.device.now())
		return
	}

	f := lifecycle.GrantFacts{Now: gr.device.now(), Held: g.held, Dropped: g.dropped, Key: g.key, Passport: gr.record.current,
		Strands: gr.record.strands(), Offline: gr.parties.proved[g.Provider].Unproved != nil,
		Provider: gr.parties.provedParty(g.Provider), Company: gr.parties.provedParty(g.Grantee)}
	if end := g.end(); end != nil {
		f.End = end.Event
	}
	status := lifecycle.EvaluateGrantStatus(&g.grant.Content, f)
	g.Status = status.Status
	g.movable = status.Movable
	if g.Status == lifecycle.Unknown && gr.former.behind(g) {
		g.Status = string(grant.StrandGone)
	}
}

// send uploads a grant to its gate, and saves it with the receipt.
func (gr *Grants) send(ctx context.Context, g *Grant) error {
	if err := g.checkReadable(); err != nil {
		return err
	}

	s, err := gr.gates.session(ctx, g.Provider)
	if err != nil {
		return err
	}
	r, err := s.Deposit(ctx, g.grant)
	if err != nil {
		return err
	}
	return gr.recordReceipt(ctx, g, vault.Live, r)
}

// recordReceipt verifies a gate's receipt for a grant, updates the grant's status, and saves the grant.
func (gr *Grants) recordReceipt(ctx context.Context, g *Grant, status string, r *grant.Receipt) error {
	_, err := gr.receipts.add(g, r)
	if err == nil || status == vault.Live { // only a verified receipt ends a grant
		g.held = status
	}
	gr.describe(ctx, []*Grant{g})
	gr.store.keep(g)
	return err
}
