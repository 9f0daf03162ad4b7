package customers

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// VaultAccess returns the vault access for a permission, with a token that is not about to expire. It follows and stores
// successor grants, and records any revocation, expiry or suspension that it finds.
//
// The error is ErrNotFound, or has one of the reasons of company.Resume. For an ended permission, VaultAccess sends no request.
func (s *Store) VaultAccess(ctx context.Context, application string, passport registry.ID, permissionID string) (*company.Access, error) {
	c, err := s.Customer(ctx, application, passport)
	if err != nil {
		return nil, err
	}

	switch p := c.Permission(permissionID); {
	case p == nil:
		return nil, ErrNotFound
	case p.State == Revoked && (p.Reason == grant.EpochChanged || p.Reason == grant.GranteeInactive):
		return nil, grant.Errorf(grant.Revoked, "the permission ended at %s, because the company was sold or lost its "+
			"accreditation (%s)", p.Ended.Format(time.RFC3339), p.Reason)
	case p.State == Revoked:
		return nil, grant.Errorf(grant.Revoked, "the permission was revoked at %s: ask the customer again",
			p.Ended.Format(time.RFC3339))
	case p.State == Expired:
		return nil, grant.Errorf(grant.Expired, "the permission expired at %s: ask the customer again", p.Ended.Format(time.RFC3339))
	case p.State == Suspended:
		return s.connect(ctx, p, nil)
	default:
		cached, _ := s.accesses.GetIfPresent(p.Grant)
		return s.connect(ctx, p, cached)
	}
}

// The method connect renews the token of the vault session "a", or opens a new session if "a" is nil. In both cases, it then
// updates the permission from the vault's response.
func (s *Store) connect(ctx context.Context, p *Permission, a *company.Access) (*company.Access, error) {
	var refusal error
	if a == nil {
		a, refusal = s.company.Resume(ctx, p.stored())
	} else {
		_, refusal = a.TokenSource(ctx).Token()
	}

	if refusal == nil {
		s.accesses.Set(a.Grant().Name, a)
	}
	if err := s.applyVaultResponse(ctx, p, a, refusal); err != nil {
		return nil, err
	}
	return a, nil
}

// The method recheck queries the vault about p's grant, as Store.connect does, but is meant for scans of all customers. It adds
// no cache entries, so that a scan does not evict the sessions of active customers. For an active permission, it skips the
// holder's registry lookup, because the event stream already reports the holder's changes.
func (s *Store) recheck(ctx context.Context, p *Permission) error {
	g := p.stored()
	cached, _ := s.accesses.GetIfPresent(p.Grant)
	if cached != nil {
		g = cached.Grant() // p.stored() may be partial, and reads need the full grant
	}

	resume := s.company.Resume
	if p.State == Active && !p.lacksText() {
		resume = s.company.ResumeVerified
	}
	a, refusal := resume(ctx, g)

	// Drop the cached session, because the vault may allow less than before. During an outage, keep the cached session, because a
	// read would be unable to open a new one.
	if !IsOutage(refusal) {
		s.accesses.Invalidate(p.Grant)
	}
	if refusal == nil && cached != nil {
		s.accesses.Set(a.Grant().Name, a)
	}
	return s.applyVaultResponse(ctx, p, a, refusal)
}

// applyVaultResponse updates a permission after a token request. The "refusal" argument is that request's error, or nil. The
// method returns the store's error if the update fails, and otherwise returns that argument unchanged.
func (s *Store) applyVaultResponse(ctx context.Context, p *Permission, a *company.Access, refusal error) error {
	var note func(*account, *Permission)
	switch why := grant.ReasonOf(refusal); {
	case refusal == nil:
		g := a.Grant()
		if g.Name == p.Grant && p.State == Active && !p.lacksText() {
			return nil
		}
		note = func(c *account, p *Permission) { c.applyWorkingGrant(p, g) }
	case why == grant.Revoked:
		note = func(c *account, p *Permission) { c.end(p, Revoked, "", c.t.now) }
	case why == grant.Expired:
		return cmp.Or(s.checkExpiry(ctx, p), refusal)
	case IsOutage(refusal):
		return refusal
	default:
		if voided, err := s.endIfVoided(ctx, p); voided {
			return cmp.Or(err, refusal)
		}
		note = func(c *account, p *Permission) { c.suspend(p, why) }
	}

	if err := s.db.update(ctx, func(t *tx) { t.editGrant(p.ref(), note) }); err != nil {
		return err
	}
	return refusal
}

// endIfVoided revokes a permission if the company's own verified record shows that the company was sold or lost its
// accreditation. It does not trust a vault's report of either event.
func (s *Store) endIfVoided(ctx context.Context, held *Permission) (voided bool, _ error) {
	why := s.company.Voided(ctx, held.stored())
	if why == "" {
		return false, nil
	}
	return true, s.db.update(ctx, func(t *tx) {
		// c.end caps the end time at the current time, so the permission ends now unless its grant has already expired.
		t.editGrant(held.ref(), func(c *account, p *Permission) { c.end(p, Revoked, why, p.ExpiryTime()) })
	})
}

// IsOutage reports whether err is a transient failure, which reveals nothing about a permission's state. TooLarge is treated as
// an outage, because only a proxy would reject a token request as too large.
func IsOutage(err error) bool {
	why := grant.ReasonOf(err)
	if err == nil || why == grant.Paused {
		return false
	}
	return why == "" || why == vault.TooLarge || vault.Temporary(err)
}

// EndPermission ends a permission for an application. It also ends the grant at the vault, unless another application uses the
// same grant. If the vault does not respond, a job retries. EndPermission is idempotent. The error may be ErrNotFound.
func (s *Store) EndPermission(ctx context.Context, application string, passport registry.ID, permissionID string) error {
	return s.release(ctx, application, passport, func(_ *person, c *account) {
		switch p := c.Permission(permissionID); {
		case p == nil:
			c.t.RecordError(ErrNotFound)
		case !p.State.IsRevokedOrExpired():
			c.end(p, Revoked, ReasonEndedByApplication, c.t.now)
		}
	})
}

// RemoveCustomer removes a customer from an application. It deletes all events about that customer, even undelivered ones. It
// gives up the customer's permissions as EndPermission does, but raises no event. The error may be ErrNotFound.
func (s *Store) RemoveCustomer(ctx context.Context, application string, passport registry.ID) error {
	return s.release(ctx, application, passport, func(p *person, c *account) {
		for _, r := range scan[bool](p.t, aboutKey(application, passport), "", all) {
			p.t.dropEvent(application, passport, r.Key)
		}
		p.t.Delete(customerKey(application, passport))
		p.accounts = slices.DeleteFunc(p.accounts, func(other *account) bool { return other == c })
	})
}

// giveUpTime is how long EndPermission and RemoveCustomer wait for vaults.
const giveUpTime = 5 * time.Second

// The method release calls fn to change an account, and then gives up the grants that no application uses any more.
func (s *Store) release(ctx context.Context, application string, passport registry.ID, fn func(*person, *account)) error {
	released := map[GrantRef]*grant.Grant{}
	var now time.Time
	err := s.db.update(ctx, func(t *tx) {
		now = t.now
		t.edit(passport, func(p *person) {
			c := p.in(application)
			if c == nil {
				t.RecordError(ErrNotFound)
				return
			}

			for _, permission := range p.live {
				released[permission.ref()] = permission.stored()
			}
			fn(p, c)
			for _, ref := range p.held() {
				delete(released, ref)
			}
		})
		for ref := range released {
			t.schedule(grantJob(GiveUpGrant, ref, now.Add(2*giveUpTime)))
		}
	})
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, giveUpTime)
	defer cancel()
	// Try to give up the grants now. The GiveUpGrant job is only a fallback: it does not know the passport ID, so it cannot
	// follow a grant to its successor.
	for ref, g := range released {
		s.accesses.Invalidate(g.Name)
		if _, err := s.company.GiveUp(ctx, g); err == nil || errors.Is(err, grant.Expired) {
			// A failure of MarkDone is harmless: the job then ends the grant a second time.
			_ = s.JobQueue().MarkDone(ctx, grantJob(GiveUpGrant, ref, now.Add(2*giveUpTime)))
		}
	}
	return nil
}

// maxAccesses limits the number of cached vault sessions. Each uses a few KiB.
const maxAccesses = 4096
