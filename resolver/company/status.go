package company

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
)

// This file decides whether a stored grant has ended (apps/FORMAT.md, "The state of a stored grant").

// State is the state of a stored grant. It determines whether the company may keep the data that it read under the grant.
type State string

// The states of a stored grant.
const (
	Active State = "active" // the grant works
	Paused State = "paused" // the grant does not work now, but may later: keep the data, and check again tomorrow
	Ended  State = "ended"  // the grant will never work again: delete the data
)

// Status is the result of Company.Status.
type Status struct {
	State State
	// Reason says why the grant is not Active. It is meant for logging: base decisions only on State.
	Reason grant.Reason
	// Grant is the stored grant or, if State is Active, possibly its successor. Store a successor in place of the old grant.
	Grant *grant.Grant
}

// expiryGrace is how long after its expiry an unusable grant still counts as Paused instead of Ended. The holder may have renewed
// the grant at a vault that is temporarily unreachable.
const expiryGrace = 7 * 24 * time.Hour

// Status reports whether a stored grant is Active, Paused or Ended. g must have come from Accept or OnReplaced. If Status finds a
// successor, it returns the successor and also calls Options.OnReplaced. Expiry is judged by the registry's clock, so a wrong
// clock on this machine or at a vault cannot end a grant.
//
// Give ctx a deadline. If the deadline passes while Status waits for the vault, Status treats that as a vault outage. Status
// fails only in these cases:
//   - g is not a grant to this company;
//   - the company's own record cannot be resolved, or does not list its signing key;
//   - signing fails, or ctx is cancelled.
func (c *Company) Status(ctx context.Context, g *grant.Grant) (Status, error) {
	if g == nil || g.Exp == 0 || g.Grantee.ID != c.by.ID {
		return Status{}, grant.Errorf(vault.Invalid, "expected a stored grant to the company %s, from grant.Parse", c.by.ID)
	}
	self, err := c.ownRecord(ctx)
	if err != nil {
		return Status{}, err
	}
	if reason := voidedBy(self, g); reason != "" {
		return Status{Ended, reason, g}, nil
	}
	now := self.Proof.AsOf.Millis().Time() // a proof's time is never ahead of the registry's clock

	if err := c.checkOwnKey(ctx); err != nil {
		return Status{}, err
	}

	// Resolve the passport and query the vault concurrently. Otherwise the first request could use up the whole deadline.
	var lookup sync.WaitGroup
	var passportEnded bool
	lookup.Go(func() { passportEnded = c.passportHasEnded(ctx, g.Iss) })

	conn, err := c.reconnect(ctx, g.Aud, g.Name, g, nil)
	replaced := errors.Is(err, grant.Replaced)
	conn, err = c.followFrom(ctx, g, conn, err)
	lookup.Wait()

	if err == nil {
		return Status{State: Active, Grant: conn.grant}, nil
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return Status{}, fmt.Errorf("check the grant %s: %w", g.Name, ctx.Err())
	}
	failure, ok := errors.AsType[*grant.Error](err)
	if !ok {
		return Status{}, err
	}

	end := time.Unix(g.Exp, 0).Add(expiryGrace)
	exp := g.Exp
	if replaced {
		end = end.Add(time.Duration(grant.MaxLife) * 24 * time.Hour)
		exp = cmp.Or(failure.Exp, exp) // only the gate knows the successor's expiry
	}
	expiredAtGate := failure.Reason == grant.Expired && failure.Cause != errStillHonoured

	switch {
	case failure.Reason == grant.Revoked, expiredAtGate && now.Unix() >= exp:
		return Status{Ended, failure.Reason, g}, nil
	case !now.Before(end):
		return Status{Ended, grant.Expired, g}, nil
	case passportEnded:
		return Status{Ended, grant.PassportInactive, g}, nil
	}
	return Status{Paused, failure.Reason, g}, nil
}

// Voided reports whether a change to the company's own record has ended a stored grant. It returns grant.EpochChanged after a
// sale or a merger, and grant.GranteeInactive after the company's accreditation was revoked. It returns "" if no fresh proof
// shows such a change. Voided contacts no vault. Status includes this check.
func (c *Company) Voided(ctx context.Context, g *grant.Grant) grant.Reason {
	self, err := c.findAnyStatus(ctx, c.by.ID)
	if err != nil || g.Grantee.ID != c.by.ID {
		return ""
	}
	return voidedBy(self, g)
}

// voidedBy implements Voided, using only the company's record. A gate's error would not prove that the grant has ended, because a
// gate also returns grant.GranteeInactive or grant.EpochChanged in two temporary situations. One is a suspension of the company.
// The other is a registry restore that has left the company's epoch lower than the grant's epoch.
func voidedBy(self *resolver.Result, g *grant.Grant) grant.Reason {
	switch org := self.Organisation; {
	case org == nil || self.Proof.Stale:
		return ""
	case g.Grantee.Epoch != 0 && org.Epoch > g.Grantee.Epoch: // a Grant built by the caller may lack the epoch
		return grant.EpochChanged
	case org.Status == registry.OrgRevoked:
		return grant.GranteeInactive
	}
	return ""
}

// checkOwnKey fails if the company's record does not list the company's signing key. Gates reject an unlisted key, so Status
// could not learn of a renewal, and would report a renewed grant as Ended after its original expiry. A deactivated company has no
// keys but passes the check, because its grants have really ended.
func (c *Company) checkOwnKey(ctx context.Context) error {
	key := c.by.Key.Public().Multikey()
	isOwn := func(k registry.Key) bool {
		return k.Key == key && k.Has(registry.UseSign) && k.Retired == nil && (c.by.KeyID == "" || c.by.KeyID == k.ID)
	}

	return c.withParty(ctx, c.by.ID, func(self grant.Party) error {
		if self.Record != nil && !slices.ContainsFunc(self.Record.Keys, isOwn) {
			return grant.Errorf(grant.KeyGone, "%s does not list the key %s as its current signing key %q: see dcann org show",
				c.by.ID, key, c.by.KeyID)
		}
		return nil
	})
}

// ownRecord resolves the company's own record, even if it is deactivated.
func (c *Company) ownRecord(ctx context.Context) (*resolver.Result, error) {
	self, err := c.findAnyStatus(ctx, c.by.ID)
	if err != nil {
		if unproved := resolver.Party(nil, err).Unproved; unproved != nil {
			return nil, unproved
		}
		return nil, grant.Errorf(grant.GranteeInactive, "the company %s does not exist", c.by.ID)
	}

	// The resolver returns a cached record even after the deadline. Fail here, or Status would report a vault outage without
	// having queried the vault.
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("resolve the company %s: %w", c.by.ID, err)
	}
	return self, nil
}

// passportHasEnded reports whether a passport is provably erased, or has a deactivation that is final. An absent passport does
// not qualify, because it may return after a registry restore.
func (c *Company) passportHasEnded(ctx context.Context, id registry.ID) bool {
	passport, err := c.findAnyStatus(ctx, id)
	if err != nil {
		return false
	}

	isFinal := passport.FinalAt == 0 && !passport.Proof.Stale
	return passport.Status == registry.Erased || passport.Status == registry.Deactivated && isFinal
}

// findAnyStatus resolves a record, even if it is deactivated or erased.
func (c *Company) findAnyStatus(ctx context.Context, id registry.ID) (*resolver.Result, error) {
	found, err := c.resolver.Find(ctx, string(id), resolver.Query{RecordOnly: true})
	if e, ok := errors.AsType[*resolver.Error](err); ok && e.Kind == resolver.Gone && e.Result != nil {
		return e.Result, nil
	}
	return found, err
}
