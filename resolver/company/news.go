package company

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This file reads the change feed of a provider's gate, the server in front of its vaults. The feed has receipts, which are
// the provider's signed records of what happened to each grant, and it names the grants whose data has changed.

// News is one page of a provider's change feed for the company's grants.
type News struct {
	Receipts []Receipt    // oldest first, verified as by Company.Receipts
	Changed  []grant.Name // grants with the action subscribe whose data has changed

	// Origins covers this case: a holder moves to this provider, replaces her old grant with a new one here, and revokes the
	// new one before the company has fetched it. A gate shows no revoked grant, so an Origin tells which old grant it had
	// replaced. The holder has not signed that claim. Trust it only together with the receipt of the revocation, and only if
	// the old vault no longer honours the old grant.
	Origins []vault.Origin

	Next string // the cursor for what follows; store it together with what you have done about the page
	More bool   // call again at once

	// Reset says that the gate has lost part of what was read before, as in a restore. The page then starts from the
	// beginning, except with ChangesWithShortRewind. Check all grants at this provider again, and take those with subscribe as
	// changed.
	Reset bool

	// Forged is not nil if the page had a line that no key of the provider has signed. Such lines are left out.
	Forged error
}

// Changes returns the page after a cursor, which is "" at first. Call it when a vault.Notice comes, and every few
// minutes in case one was lost. It costs one request apart from tokens, and does not count as an access. A gate without
// vault.FeatureNews returns only receipts.
//
// A "granted" receipt may announce a grant that replaces one whose vault is gone. To find out, call Resume with a Grant that
// has only the receipt's grant as Name and the provider as Aud. Then grant.Grant.Succeeds tells whether the verified grant
// replaces a stored one.
func (c *Company) Changes(ctx context.Context, provider registry.ID, after string) (News, error) {
	const shortRewind = false
	return c.changes(ctx, provider, after, shortRewind)
}

// ChangesWithShortRewind is Changes for a caller that keeps its receipts after a Reset. A gate with vault.FeatureRewind then
// goes back only to the span that it may have lost, so a new revocation does not wait behind all old receipts. Some receipts,
// or all, may still come again.
func (c *Company) ChangesWithShortRewind(ctx context.Context, provider registry.ID, after string) (News, error) {
	const shortRewind = true
	return c.changes(ctx, provider, after, shortRewind)
}

func (c *Company) changes(ctx context.Context, provider registry.ID, after string, shortRewind bool) (News, error) {
	life := func(g *vault.Gate) time.Duration {
		if g.Has(vault.FeatureNews) {
			return 24 * time.Hour // cache the gate's metadata for long, so that polling costs no extra requests
		}
		return discoveryTTL
	}

	var page vault.News
	err := c.atGate(ctx, provider, life, func(d discovered) (err error) {
		if shortRewind {
			page, err = d.grantee.NewsWithShortRewind(ctx, after)
		} else {
			page, err = d.grantee.News(ctx, after)
		}
		if err != nil {
			c.gates.CompareAndDelete(provider, d) // its clock or its features may have changed
		}
		return err
	})
	if err != nil {
		return News{}, err
	}

	n := News{Next: page.Next, More: page.More, Reset: page.Reset, Origins: page.Origins}
	for _, change := range page.Changed {
		n.Changed = append(n.Changed, change.Grant)
	}

	resumed := after != "" && !page.Reset // the page may then begin in the middle of a grant's receipts
	list := c.newReceiptList(provider, resumed)
	for _, line := range page.Receipts {
		switch r, err := list.check(ctx, line); {
		case errors.Is(err, vault.WrongGate):
			n.Forged = cmp.Or(n.Forged, err)
		case err != nil:
			return News{}, err
		default:
			n.Receipts = append(n.Receipts, r)
		}
	}
	return n, nil
}
