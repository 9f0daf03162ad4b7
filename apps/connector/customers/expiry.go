package customers

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/company"
)

// This file decides whether a permission has expired. Applications delete data when a permission expires, so the decision must
// not rest on the connector's clock alone, or on a vault's clock alone. company.Status implements the rule.

const (
	// proofLag is how long after a grant's expiry the registry may still serve proofs dated before the expiry.
	proofLag = proof.MaxAge + time.Minute

	// expiryTimeout limits the wait for an unresponsive vault, so that the job still has time to store the result.
	expiryTimeout = 20 * time.Second
)

// checkExpiry is called when the connector's or the vault's clock says that a permission has expired. It confirms the
// permission's status, and returns an error only if the store fails.
func (s *Store) checkExpiry(ctx context.Context, held *Permission) error {
	asking, cancel := context.WithTimeout(ctx, expiryTimeout)
	defer cancel()
	status, err := s.company.Status(asking, held.stored())
	if err != nil {
		s.db.options.Log.Debug("the expiry of a permission cannot be checked", "reason", grant.ReasonOf(err))
	}

	return s.db.update(ctx, func(t *tx) {
		t.editGrant(held.ref(), func(c *account, p *Permission) { c.applyStatus(p, status) })
	})
}

// applyStatus updates p from the result of an expiry check. If the check failed, the status is the zero value.
func (c *account) applyStatus(p *Permission, status company.Status) {
	switch {
	case status.State == company.Ended && status.Reason == grant.Revoked:
		c.end(p, Revoked, "", c.t.now)
		return
	case status.State == company.Ended && (status.Reason == grant.EpochChanged || status.Reason == grant.GranteeInactive):
		c.end(p, Revoked, status.Reason, p.ExpiryTime())
		return
	case status.State == company.Ended:
		c.end(p, Expired, "", p.ExpiryTime())
		return
	case status.State == company.Active:
		c.applyWorkingGrant(p, status.Grant)
	}

	overdue := c.t.now.Sub(p.ExpiryTime())
	p.Overdue = overdue >= 0
	if p.Overdue && overdue < proofLag {
		c.recheckWithin(p, 30*time.Second)
		return
	}

	if status.State == company.Paused {
		c.suspend(p, grant.Expired)
	}
	if p.Overdue {
		c.recheckWithin(p, min(overdue, time.Hour))
	} else if status.State == "" {
		c.recheckWithin(p, time.Hour)
	}
}
