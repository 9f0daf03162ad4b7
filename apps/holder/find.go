package holder

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Find returns the grants that match the search words. Each word is a prefix of a grant ID, or a company's identifier or name. A
// company matches all its grants that have not ended. If a company may have more grants at an unreachable vault, Find returns
// both the grants and an error that names the vault.
func (gr *Grants) Find(ctx context.Context, searchWords ...string) ([]*Grant, error) {
	all, unreached := gr.List(ctx)
	return find(all, unreached, searchWords, (*Grant).toRevoke)
}

// FindRevocable is like Find, but also matches grants that this device has started to revoke, so that repeating a command selects
// the same grants. It also matches grants that have expired only by the local clock.
func (gr *Grants) FindRevocable(ctx context.Context, searchWords ...string) ([]*Grant, error) {
	all, unreached := gr.List(ctx)
	return find(all, unreached, searchWords, func(g *Grant) bool { return g.toRevoke() || g.revoking || gr.expiryUnconfirmed(g) })
}

// expiryUnconfirmed reports whether only the local clock says that a grant has expired. That is the case if the vault has not
// listed the grant, and no registry has reported the time. The local clock may be fast, so such a grant must still be revoked.
func (gr *Grants) expiryUnconfirmed(g *Grant) bool {
	_, timeKnown := gr.device.Client.Now()
	return g.Status == string(grant.Expired) && g.held == lifecycle.Unknown && !timeKnown
}

// FindIncludingEnded is like Find, but includes a company's ended grants. Without searchWords, it returns all grants. It also
// queries the holder's former vaults, since another device may have issued grants there.
func (gr *Grants) FindIncludingEnded(ctx context.Context, searchWords ...string) ([]*Grant, error) {
	return gr.historyAt(ctx, gr.record.providers(), searchWords)
}

// FindIncludingEndedAtAllVaults is like FindIncludingEnded, but also returns an error if the vault of a former strand does not
// respond. Callers need that error when they add up the holder's earnings, because the holder is still owed the money from grants
// at that vault.
func (gr *Grants) FindIncludingEndedAtAllVaults(ctx context.Context, searchWords ...string) ([]*Grant, error) {
	return gr.historyAt(ctx, gr.record.everyProvider(), searchWords)
}

func (gr *Grants) historyAt(ctx context.Context, providers []registry.ID, words []string) ([]*Grant, error) {
	if err := gr.store.open(); err != nil {
		return nil, err
	}
	asked, unreached := gr.mergeAll(ctx, providers)
	gr.mergeFormer(ctx, asked)
	if len(words) == 0 {
		return gr.all(ctx), unreached
	}
	found, err := find(gr.all(ctx), unreached, words, func(*Grant) bool { return true })
	if slices.ContainsFunc(found, func(g *Grant) bool { return g.held == lifecycle.Unknown }) {
		err = unreached
	}
	return found, err
}

// Limits for mergeFormer. It follows each vault's report of where a folder was moved from. The wallet cannot verify those
// reports, so a dishonest vault could make the chain endless.
const (
	maxFormer          = 32
	formerVaultTimeout = 10 * time.Second
)

// mergeFormer fetches the grants from the holder's former vaults, skipping the providers in the "asked" list. A vault is a former
// vault if it held a past strand, or if a folder has moved away from it. Such a vault may be permanently gone, so a failure is
// only a warning.
func (gr *Grants) mergeFormer(ctx context.Context, asked []registry.ID) {
	for range maxFormer {
		left := slices.DeleteFunc(slices.Concat(gr.record.everyProvider(), gr.movedFrom),
			func(id registry.ID) bool { return slices.Contains(asked, id) })
		if len(left) == 0 {
			return
		}

		asked = append(asked, left[0])
		brief, cancel := context.WithTimeout(ctx, formerVaultTimeout)
		if err := gr.merge(brief, left[0]); vault.Temporary(err) {
			gr.device.say("WARNING: a vault that you have left is unavailable, "+
				"so your grants there are shown as this wallet last saved them: %v", err)
		}
		cancel()
	}
}

func find(all []*Grant, unreached error, words []string, counts func(*Grant) bool) (found []*Grant, incomplete error) {
	byCompany := false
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
			return nil, cmp.Or(unreached, checkCompaniesKnown(all, nil),
				advice.NoGrant.Wrap(registry.Errorf(registry.NotFound, "you have no grant %.80q", word)))
		case !company && slices.ContainsFunc(named, func(g *Grant) bool { return g.Name != named[0].Name }):
			return nil, invalid("the names of %d grants begin with %s: type more of the name", len(named), word)
		case company:
			byCompany = true
		}

		found = append(found, slices.DeleteFunc(named, func(g *Grant) bool { return slices.Contains(found, g) })...)
	}

	if byCompany {
		return found, errors.Join(unreached, checkCompaniesKnown(all, found))
	}
	return found, nil
}

// companiesNamed returns the companies whose name is the given word. It returns nil if the word also matches a company's
// identifier or a grant ID. This rule keeps a company from misleading the holder by using such an ID as its name.
func companiesNamed(all []*Grant, word string) (ids []registry.ID) {
	for _, g := range all {
		if word == string(g.Grantee) || len(word) >= minName && strings.HasPrefix(string(g.Name), word) {
			return nil
		}
		if !g.opaque() && strings.EqualFold(g.Company, strings.TrimSpace(word)) {
			ids = append(ids, g.Grantee)
		}
	}
	return unique(ids)
}

// minName is the minimum length of a grant ID prefix. All grant IDs start with the same four characters.
const minName = 6
