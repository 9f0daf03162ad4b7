package holder

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Grants returns her grants, oldest first: those that her vaults list, and those that the wallet keeps. The error
// tells of vaults that were not reached, whose grants are Unknown.
func (h *Holder) Grants(ctx context.Context) (all []*Grant, unreached error) {
	return h.grantsOf(ctx, h.providers())
}

// grantsOf is Grants for these vaults, and for those where the wallet knows of a grant in force.
func (h *Holder) grantsOf(ctx context.Context, providers []registry.ID) (all []*Grant, unreached error) {
	all, err := h.keptGrants()
	if err != nil {
		return nil, err
	}
	for _, g := range all {
		if g.end() == nil && !g.dropped && h.Wallet.Now().Before(g.Expires) {
			providers = append(providers, g.Provider)
		}
	}
	for _, provider := range unique(providers) {
		if all, err = h.merge(ctx, all, provider); err != nil && !errors.Is(err, vault.WrongGate) {
			unreached = errors.Join(unreached, err)
		} else if err != nil { // a provider need not run a gate
			h.say("%v", err)
		}
		if errors.Is(err, grant.KeyGone) {
			break // all vaults would say so
		}
	}
	return h.describe(ctx, all), unreached
}

// grantsAt is Grants for one vault.
func (h *Holder) grantsAt(ctx context.Context, provider registry.ID) ([]*Grant, error) {
	all, err := h.keptGrants()
	if err == nil {
		all, err = h.merge(ctx, slices.DeleteFunc(all, func(g *Grant) bool { return g.Provider != provider }), provider)
	}
	if err != nil {
		return nil, err
	}
	return h.describe(ctx, all), nil
}

// merge adds what a vault lists to the grants.
func (h *Holder) merge(ctx context.Context, all []*Grant, provider registry.ID) ([]*Grant, error) {
	s, err := h.session(ctx, provider)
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
			g.held, byText[g.Text] = Missing, g
		}
	}
	var unproved []*Grant // that have ended, by the vault's word alone
	for _, held := range listed.Grants {
		g := byText[held.Grant]
		if g == nil {
			if g, err = h.parseGrant(held.Grant); err != nil || g.Provider != provider {
				h.say("WARNING: %s lists a grant that you have not given there: it is left out", provider)
				continue
			}
			all, byText[g.Text] = append(all, g), g
			h.keep(g)
		}
		if g.held = held.Status; g.atGate() && g.end() != nil {
			h.say("WARNING: %s has signed that grant %s was %s, and lists it as %s: type dcann grant revoke %[2]s",
				provider, g.Name, g.end().Event, g.held)
		}
		if g.held != vault.Live && g.held != string(grant.Paused) {
			if g.held = heldEnded; g.end() == nil && (held.Status != string(grant.Expired) || h.Wallet.Now().Before(g.Expires)) {
				unproved = append(unproved, g)
			}
		}
	}
	h.confirmEnds(ctx, provider, unproved)
	return all, nil
}

// heldEnded stands for every status that a vault states beside live and paused.
const heldEnded = "ended"

// confirmEnds looks for the receipts that have ended grants, as when a company or another device has done that.
func (h *Holder) confirmEnds(ctx context.Context, provider registry.ID, grants []*Grant) {
	if grants == nil {
		return
	}
	if err := h.fetchReceipts(ctx, provider, grants); err != nil {
		h.say("WARNING: %v", err)
	}
	for _, g := range grants {
		if g.end() == nil && h.Wallet.Now().Before(g.Expires) {
			g.held = Unconfirmed
		}
	}
}

// CheckCompanies proves the companies of grants that have not ended, so that each status also tells if a company was
// suspended or sold. The registry sees which companies are looked up.
func (h *Holder) CheckCompanies(ctx context.Context, grants []*Grant) (failed error) {
	for _, g := range grants {
		if !g.Ended() && !g.grant.Open() {
			_, err := h.party(ctx, g.Grantee)
			g.Status, failed = h.status(g), errors.Join(failed, err)
		}
	}
	return failed
}

// describe completes and sorts grants.
func (h *Holder) describe(ctx context.Context, list []*Grant) []*Grant {
	for _, g := range list {
		if g.Company == "" {
			if g.Company = h.companyName(ctx, g.Grantee); g.Company != string(g.Grantee) {
				h.keep(g)
			}
		}
		g.Vault, g.Status, g.Strands = h.nameOf(ctx, g.Provider), h.status(g), nil
		for _, path := range g.grant.Paths {
			g.Strands = append(g.Strands, h.strandAt(g.Provider, path))
		}
		if g.Shows = h.shownLines(&g.grant.Content); g.grant.LinksAlone() {
			g.Strands = []string{LinksStrand}
		}
	}
	slices.SortStableFunc(list, func(a, b *Grant) int { return cmp.Compare(a.grant.Iat, b.grant.Iat) })
	return list
}

// strandAt returns the name of the strand at a path, or else the path.
func (h *Holder) strandAt(provider registry.ID, path string) string {
	for _, d := range h.known {
		if d.Strand.Provider == provider && d.Strand.Path == path {
			return d.Strand.ID
		}
	}
	return path
}

// status says whether a grant allows anything, and why not. It judges the company only if that has been proved.
func (h *Holder) status(g *Grant) string {
	switch {
	case g.end() != nil:
		return string(g.end().Event)
	case g.dropped && !g.atGate():
		return Dropped
	case !h.Wallet.Now().Before(g.Expires):
		return string(grant.Expired)
	case g.held == Unknown || g.held == Unconfirmed:
		return g.held
	case !slices.ContainsFunc(h.record.Keys, func(k registry.Key) bool { return k.Key == g.key }):
		return string(grant.KeyGone)
	case g.held != vault.Live:
		return g.held
	}
	f := grant.Facts{Now: h.Wallet.Now(), Deposit: grant.Deposit{Time: g.grant.Iat, Key: g.key},
		Provider: h.parties[g.Provider], Grantee: h.parties[g.Grantee], Holder: grant.Party{Record: h.record}}
	if f.Provider.Unproved != nil {
		return vault.Live // as far as the wallet can tell
	}
	content := g.grant.Content
	_, proved := h.parties[g.Grantee]
	unjudged := !content.Open() && (!proved || f.Grantee.Unproved != nil)
	if unjudged { // an open grant for public strands passes the same checks, but for those of the company
		content.Grantee, f.Grantee = grant.Grantee{ID: grant.Anyone}, grant.Party{}
	}
	var refusal error
	paths := content.Paths
	if content.LinksAlone() {
		paths = []string{""}
	}
	for _, f.Path = range paths {
		f.Strands = nil
		for _, d := range h.strands() {
			if s := d.Strand; s.Provider == g.Provider && (s.Path == f.Path || content.LinksAlone()) {
				f.Strands = append(f.Strands,
					grant.Strand{Digest: d.Digest, Public: unjudged || s.Visibility == registry.Public, Class: s.Class})
			}
		}
		if refusal = grant.Check(&content, &f); refusal == nil {
			return vault.Live
		}
	}
	return string(grant.ReasonOf(refusal))
}

// Find returns the grants that words name. A word is the beginning of a grant's name, or the identifier or name of a
// company for its grants that have not ended. The result may be good in part: the error then tells of a vault that
// was not reached, where a company may have more.
func (h *Holder) Find(ctx context.Context, words ...string) ([]*Grant, error) {
	return h.find(ctx, h.providers(), words, (*Grant).toRevoke)
}

// History is Find with a company's ended grants. Without words, it returns all.
func (h *Holder) History(ctx context.Context, words ...string) ([]*Grant, error) {
	return h.historyAt(ctx, h.providers(), words)
}

// WholeHistory is History that also asks the vaults that she has left. What she has earned there is still owed.
func (h *Holder) WholeHistory(ctx context.Context, words ...string) ([]*Grant, error) {
	var providers []registry.ID
	for _, d := range h.known {
		providers = append(providers, d.Strand.Provider)
	}
	return h.historyAt(ctx, append(providers, h.providers()...), words)
}

func (h *Holder) historyAt(ctx context.Context, providers []registry.ID, words []string) ([]*Grant, error) {
	if len(words) == 0 {
		return h.grantsOf(ctx, providers)
	}
	return h.find(ctx, providers, words, func(*Grant) bool { return true })
}

func (h *Holder) find(ctx context.Context, providers []registry.ID, words []string,
	counts func(*Grant) bool) (found []*Grant, incomplete error) {
	all, unreached := h.grantsOf(ctx, providers)
	for _, word := range words {
		switch ids := companiesNamed(all, word); {
		case len(ids) > 1:
			return nil, invalid("%d companies are called %.80q: type one of %v", len(ids), word, ids)
		case len(ids) == 1:
			word = string(ids[0])
		}
		company := word == string(grant.Anyone) || strings.HasPrefix(word, "did:")
		named := slices.DeleteFunc(slices.Clone(all), func(g *Grant) bool {
			if company {
				return word != string(g.Grantee) || !counts(g)
			}
			return len(word) < minName || !strings.HasPrefix(string(g.Name), word)
		})
		switch {
		case len(named) == 0:
			return nil, cmp.Or(unreached,
				registry.Errorf(registry.NotFound, "you have no grant %.80q: see dcann grant list", word))
		case len(named) > 1 && !company:
			return nil, invalid("the names of %d grants begin with %s: type more of it", len(named), word)
		case company:
			incomplete = unreached
		}
		found = append(found, slices.DeleteFunc(named, func(g *Grant) bool { return slices.Contains(found, g) })...)
	}
	return found, incomplete
}

// companiesNamed returns the grantees with this name. No company can take over a word that means something else.
func companiesNamed(all []*Grant, word string) (ids []registry.ID) {
	for _, g := range all {
		if word == string(g.Grantee) || len(word) >= minName && strings.HasPrefix(string(g.Name), word) {
			return nil
		}
		if strings.EqualFold(g.Company, strings.TrimSpace(word)) {
			ids = append(ids, g.Grantee)
		}
	}
	return unique(ids)
}

// minName is how much of a grant's name must be typed. The first four characters of all names are the same.
const minName = 6
