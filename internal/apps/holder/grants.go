package holder

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/apps/holder/lifecycle"
	"github.com/dcann/dcann/internal/plumbing/elapsed"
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
	former   *formerPlaces

	listed    map[registry.ID]bool // the vaults that have listed their grants during this command
	movedFrom []registry.ID        // the vaults that their places have come from
	latest    listing
}

// listing says which vault has listed its grants, and when.
type listing struct {
	provider registry.ID
	at       time.Time
}

// listingLife is how long a vault's list counts as current. If she takes longer to answer a question, another device may have
// given the same grant meanwhile.
const listingLife = 2 * time.Second

// List returns her grants, oldest first: those that her vaults list, and those that the wallet keeps. The error
// tells of vaults that were not reached, whose grants are Unknown, and of a registry that could not name all her vaults.
func (gr *Grants) List(ctx context.Context) (all []*Grant, unreached error) {
	if err := gr.store.open(); err != nil {
		return nil, err
	}
	_, unreached = gr.mergeAll(ctx, gr.record.providers())
	return gr.all(ctx), unreached
}

// mergeAll lists these vaults, and those where the open store has a grant in force. The error is that of List.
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
			if errors.Is(unreached, grant.KeyGone) { // all vaults would say so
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

	ask(providers) // first, since they tell which moves are finished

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

	left = slices.DeleteFunc(unique(left), func(id registry.ID) bool { return slices.Contains(asked, id) })
	gr.mergeLeft(ctx, left)
	gr.endLeft(ctx)
	return append(asked, left...), errors.Join(unreached, cmp.Or(gr.record.unsure, gr.parties.unsure))
}

// runsNoGate reports whether err is that of a provider who only has strands that were added by hand. If anything shows that
// she has used a gate there, that gate is unreachable instead.
func (gr *Grants) runsNoGate(provider registry.ID, err error) bool {
	return (errors.Is(err, vault.ErrNoGate) || errors.Is(err, vault.WrongGate)) && !gr.gates.met(provider) &&
		len(onlyAt(provider, gr.store.list)) == 0 && gr.parties.untimely[provider] == nil
}

// all returns the grants in the store, described and oldest first.
func (gr *Grants) all(ctx context.Context) []*Grant {
	return gr.describe(ctx, slices.Clone(gr.store.list))
}

// at is List for one vault.
func (gr *Grants) at(ctx context.Context, provider registry.ID) ([]*Grant, error) {
	if err := gr.merge(ctx, provider); err != nil {
		return nil, err
	}
	return gr.describe(ctx, onlyAt(provider, gr.store.list)), nil
}

// currentAt is at, but does not ask a vault that has only just listed its grants.
func (gr *Grants) currentAt(ctx context.Context, provider registry.ID) ([]*Grant, error) {
	if gr.latest.provider != provider || elapsed.Since(gr.latest.at) > listingLife {
		return gr.at(ctx, provider)
	}
	return gr.describe(ctx, onlyAt(provider, gr.store.list)), nil
}

// successorsAt returns the grants at a vault that replace old. It asks the vault once in a command, not for each grant:
// the ending of old decides between devices.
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

// merge adds what a vault lists to the store. It ends each grant again that is alive there after its end, and
// finishes the revocations that got no answer.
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
			gr.former.arrived = append(gr.former.arrived, placed(registry.Strand{ID: place.ID}, place.From))
		}
	}

	known := map[grant.Name]*Grant{}
	for _, g := range onlyAt(provider, gr.store.list) {
		g.held = lifecycle.Missing
		known[g.Name] = g
	}
	var unproved []*Grant // that have ended, by the vault's word alone
	for _, held := range listed.Grants {
		g, ok := gr.takeListed(provider, held, known)
		if !ok {
			gr.device.say("WARNING: %s lists a grant that you have not given there: it is ignored", provider)
			continue
		}
		if first && g.unreadable && held.Status == vault.Live && !gr.device.Revoking {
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

// takeListed returns the grant of an entry in a vault's list, and keeps what is new in the entry. known has the store's grants
// at that vault. ok is as for parseListed.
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

// heldEnded stands for every status that a vault states beside live and paused.
const heldEnded = "ended"

// CheckCompanies proves the companies of grants that have not ended, so that each status also tells if a company was
// suspended or sold. The registry sees which companies are looked up.
func (gr *Grants) CheckCompanies(ctx context.Context, grants []*Grant) (failed error) {
	for _, g := range grants {
		if !g.Ended() && !g.grant.Open() && !g.unreadable {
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

// assess sets the status of a grant. It judges the company only if that has been proved.
func (gr *Grants) assess(g *Grant) {
	if g.unreadable {
		g.Status = g.unreadableStatus(gr.device.now())
		return
	}

	f := lifecycle.Facts{Now: gr.device.now(), Held: g.held, Dropped: g.dropped, Key: g.key, Passport: gr.record.current,
		Strands: gr.record.strands(), Offline: gr.parties.proved[g.Provider].Unproved != nil,
		Provider: gr.parties.judged(g.Provider), Company: gr.parties.judged(g.Grantee)}
	if end := g.end(); end != nil {
		f.End = end.Event
	}
	standing := lifecycle.Judge(&g.grant.Content, f)
	g.Status = standing.Status
	g.movable = standing.Movable
	if g.Status == lifecycle.Unknown && gr.former.behind(g) {
		g.Status = string(grant.StrandGone)
	}
}

// send deposits a grant, and keeps it with its receipt.
func (gr *Grants) send(ctx context.Context, g *Grant) error {
	if err := g.checkReadable(); err != nil {
		return err
	}

	s, err := gr.gates.session(ctx, g.Provider)
	if err != nil {
		return err
	}
	if err := gr.gates.requireFeatures(ctx, g.Provider, g.grant.Permission); err != nil {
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
