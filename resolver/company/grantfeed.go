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

// This file reads the grant feed of a provider's gate, the server in front of its vaults. The feed contains receipts, which are
// the provider's signed records of what happened to each grant. The feed also lists the grants whose data has changed.

// News is one page of a provider's grant feed, which reports the events of the company's grants.
type News struct {
	Receipts []Receipt    // oldest first, and verified in the same way as in Company.Receipts
	Changed  []grant.Name // grants that allow "subscribe" and whose data has changed

	// Origins identifies the predecessors of revoked grants that the company has never seen. Suppose a holder moves to this
	// provider, replaces an old grant with a new one, and revokes the new grant before the company has fetched it. A gate does
	// not return revoked grants, so it sends an Origin, which names the old grant. An Origin is not signed by the holder. Trust
	// it only if you also have the revocation's receipt, and the old vault no longer honours the old grant.
	Origins []vault.Origin

	// Next is the cursor for the next page. Store it in the same transaction as the results of processing this page.
	Next string
	More bool // another page is available now

	// Reset reports that the gate has lost feed entries that the caller has already read, for example in a restore. The feed then
	// restarts at the first entry that may be affected. Earlier entries are not sent again, so keep the receipts that you have.
	// Later entries may be duplicates. Check all grants at this provider again, and treat every grant that allows "subscribe" as
	// changed.
	Reset bool

	// Forged is non-nil if the page had a line that is not signed by any of the provider's keys. Such lines are
	// omitted.
	Forged error
}

// Changes returns the page of the grant feed after a cursor. Pass "" for the first page. Call Changes when a vault.Notice
// arrives, and every few minutes in case a notice was lost. A call costs one request, apart from token requests, and is not
// recorded as an access to the holder's data.
//
// A "granted" receipt may announce the successor of a grant whose vault is gone. To check for that, call Resume with a Grant in
// which only Name (the receipt's grant ID) and Aud (the provider) are set. Then call grant.Grant.Succeeds, which reports whether
// the verified grant replaces a stored one.
func (c *Company) Changes(ctx context.Context, provider registry.ID, afterCursor string) (News, error) {
	life := func(*vault.Gate) time.Duration {
		return 24 * time.Hour // a long TTL for the gate's metadata, so that polling costs no extra requests
	}

	var page vault.News
	err := c.atGate(ctx, provider, life, func(d discovered) (err error) {
		page, err = d.companySession.News(ctx, afterCursor)
		if err != nil {
			c.gates.CompareAndDelete(provider, d) // the gate's clock or features may have changed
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

	resumed := afterCursor != "" && !page.Reset // a resumed page may begin in the middle of a grant's receipt chain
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
