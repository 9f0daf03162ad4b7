package customers

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver/company"
)

// expiryWarning is how far ahead of a grant's expiry the connector raises EventExpiring. It is capped at half of the grant's
// lifetime.
const expiryWarning = 7 * 24 * time.Hour

// maxPermissions bounds the size of a customer's row, because a holder can issue any number of grants.
const maxPermissions = 50

// person holds one passport's customer rows, from all applications, during a transaction. Applications can share a grant, because
// a wallet reuses an existing grant that allows the same access.
type person struct {
	t        *tx
	passport registry.ID
	accounts []*account
}

// account is a Customer in one application.
type account struct {
	Customer
	t           *tx
	application string
}

func (t *tx) load(passport registry.ID) *person {
	p := &person{t: t, passport: passport}
	for _, id := range slices.Sorted(maps.Keys(t.webhooks())) {
		if c := (&account{t: t, application: id}); t.Get(customerKey(id, passport), &c.Customer) {
			p.accounts = append(p.accounts, c)
		}
	}
	return p
}

// edit is the only function that writes customer rows. It calls fn to change a person, and then updates the indexes and the
// customer's ApplyDeadlines job.
func (t *tx) edit(passport registry.ID, fn func(*person)) {
	p := t.load(passport)
	held := p.held()
	timer := p.timer()
	known := len(p.accounts) > 0

	fn(p)
	for _, c := range p.accounts {
		t.putChanged(customerKey(c.application, passport), &c.Customer)
	}

	holds := p.held()
	for _, ref := range held {
		if !slices.Contains(holds, ref) {
			t.Delete(ref.key())
		}
	}
	for _, ref := range holds {
		if !slices.Contains(held, ref) {
			t.Put(ref.key(), passport)
			t.addVault(ref.Provider)
			// Check the grant again, because it may have been revoked since the caller verified it. The connector ignores
			// receipts for grants that no permission uses, so it would have missed such a revocation.
			t.schedule(grantJob(CheckGrant, ref, t.now))
		}
	}

	if next := p.timer(); !next.Equal(timer) {
		if !timer.IsZero() {
			t.Delete(passportJob(ApplyDeadlines, passport, timer).Key())
		}
		if !next.IsZero() {
			t.schedule(passportJob(ApplyDeadlines, passport, next))
		}
	}

	switch {
	case len(p.accounts) == 0 && known:
		t.Delete(subjects + subjectOf(passport))
	case len(p.accounts) > 0 && !known:
		t.Put(subjects+subjectOf(passport), passport)
		t.schedule(passportJob(CheckPassport, passport, t.now))
	}
}

// editGrant calls fn for each active or suspended permission that uses this grant.
func (t *tx) editGrant(ref GrantRef, fn func(*account, *Permission)) {
	var passport registry.ID
	if !t.Get(ref.key(), &passport) {
		return
	}
	t.edit(passport, func(p *person) {
		for c, permission := range p.live {
			if permission.ref() == ref {
				fn(c, permission)
			}
		}
	})
}

// The iterator live yields the permissions that have not ended.
func (p *person) live(yield func(*account, *Permission) bool) {
	for _, c := range p.accounts {
		for i := range c.Permissions {
			if !c.Permissions[i].State.IsRevokedOrExpired() && !yield(c, &c.Permissions[i]) {
				return
			}
		}
	}
}

// held returns the grants of the permissions that have not ended.
func (p *person) held() (refs []GrantRef) {
	for _, permission := range p.live {
		if !slices.Contains(refs, permission.ref()) {
			refs = append(refs, permission.ref())
		}
	}
	return refs
}

// The method "in" returns the person's account in an application, or nil.
func (p *person) in(application string) *account {
	for _, c := range p.accounts {
		if c.application == application {
			return c
		}
	}
	return nil
}

func (p *person) join(application string) *account {
	if p.in(application) == nil {
		p.accounts = append(p.accounts, &account{Customer{Passport: p.passport, Created: p.t.now}, p.t, application})
	}
	return p.in(application)
}

// timer returns the next time at which account.applyDeadlines has work to do, or zero.
func (p *person) timer() (next time.Time) {
	for _, c := range p.accounts {
		for i := range c.Permissions {
			if due := c.due(&c.Permissions[i]); !due.IsZero() && (next.IsZero() || due.Before(next)) {
				next = due
			}
		}
	}
	return next
}

// The method due returns the next time at which applyDeadlines has work to do for p, or zero.
func (c *account) due(p *Permission) time.Time {
	switch {
	case p.State.IsRevokedOrExpired():
		return p.DataDeletionDeadline().Add(c.t.options.Retention)
	case p.Overdue:
		return time.Time{}
	case p.Warned:
		return p.ExpiryTime()
	}
	return p.ExpiryTime().Add(-min(expiryWarning, time.Duration(p.Content.Exp-p.Content.Iat)/2*time.Second))
}

// applyDeadlines applies time-based changes to the customer's permissions. It warns about upcoming expiries, schedules a check of
// overdue permissions (expiry.go), and drops the permissions that ended long ago.
func (c *account) applyDeadlines() {
	for i := range c.Permissions {
		switch p := &c.Permissions[i]; {
		case p.State.IsRevokedOrExpired() || p.Overdue || c.due(p).After(c.t.now):
		case p.ExpiryTime().After(c.t.now):
			p.Warned = true
			c.raise(EventExpiring, p)
		default:
			p.Overdue = true
			c.t.schedule(grantJob(CheckGrant, p.ref(), c.t.now))
		}
	}
	old := func(p Permission) bool { return p.State.IsRevokedOrExpired() && !c.due(&p).After(c.t.now) }
	c.Permissions = slices.DeleteFunc(c.Permissions, old)
}

func (c *account) signIn(key jws.Multikey) {
	// Check a new key again shortly, because the holder may already have removed it. A login accepts a removed key until the
	// registry publishes the removal. If the event stream reported the removal before this sign-in was stored, nothing else would
	// end the sign-in.
	if !c.IsSignedInWith(key) {
		c.t.schedule(passportJob(CheckPassport, c.Passport, c.t.now.Add(10*time.Second)))
	}
	c.SignIns = append(slices.DeleteFunc(c.SignIns, func(s SignIn) bool { return s.Key == key }), SignIn{key, c.t.now})
}

func (c *account) admit(a AddCustomerParams) (id string) {
	p := c.permissionOf(a.Grant)
	switch {
	case p == nil, p.State == Revoked && p.Grant != a.Grant.Name && a.Key != "": // a login with a revoked grant's successor is new consent
		c.makeRoom()
		sum := sha256.Sum256([]byte(a.Grant.Name))
		id = "prm_" + hex.EncodeToString(sum[:12])
		c.Permissions = append(c.Permissions, Permission{ID: id, Granted: c.t.now})
		p = &c.Permissions[len(c.Permissions)-1]
		fallthrough
	case p.Reason == ReasonEndedByApplication && a.Key != "": // another application kept the grant alive, and the holder consents again
		p.setGrant(a.Grant)
		p.Scopes = nil
		p.Offer = a.Offer
		p.Subscribed = false
		defer c.raise(EventGranted, p) // deferred, so that the event includes the scopes
	case p.State == Revoked:
		c.t.RecordError(grant.Errorf(grant.Revoked, "the grant was revoked; ask the holder for a new one"))
	default:
		c.applyWorkingGrant(p, a.Grant)
	}

	p.Scopes = slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.Scopes, a.Scopes))))
	p.Subscribed = p.Subscribed || a.Subscribe
	return p.ID
}

// makeRoom drops the oldest ended permission of a customer who has maxPermissions. It fails if none has ended.
func (c *account) makeRoom() {
	if len(c.Permissions) < maxPermissions {
		return
	}
	if i := slices.IndexFunc(c.Permissions, func(p Permission) bool { return p.State.IsRevokedOrExpired() }); i >= 0 {
		c.Permissions = slices.Delete(c.Permissions, i, i+1)
	} else {
		c.t.RecordError(grant.Errorf(company.WrongAnswer, "the application has %d permissions from this customer, which is the limit: "+
			"the customer must revoke one first",
			maxPermissions))
	}
}

// storeSuccessor stores the verified grant g in the permission whose grant it replaces. It reports whether g belongs to any
// permission.
func (c *account) storeSuccessor(g *grant.Grant) bool {
	p := c.permissionOf(g)
	if p != nil {
		c.applyWorkingGrant(p, g)
	}
	return p != nil
}

// applyWorkingGrant updates p after a vault has issued a token for the verified grant g. If g is a successor, it becomes p's
// current grant. If g is already the current grant and p is suspended, p resumes. However, p stays suspended if the registry has
// proved the passport inactive.
func (c *account) applyWorkingGrant(p *Permission, g *grant.Grant) {
	if p.Grant == g.Name && !p.State.IsRevokedOrExpired() && p.lacksText() {
		p.keepText(g)
	}

	switch {
	case p.State != Revoked && p.precedes(g):
		p.setGrant(g)
		c.raise(EventReplaced, p)
	case !p.inactiveSince().IsZero(): // the vault accepts a passport that was proved inactive, so ask the registry again
		c.t.schedule(passportJob(CheckPassport, c.Passport, c.t.now))
	case p.State == Suspended && p.Grant == g.Name:
		p.State = Active
		p.Reason = ""
		c.raise(EventResumed, p)
	}
}

func (c *account) changed(p *Permission) {
	if p.Subscribed {
		c.raise(EventChanged, p)
	}
}

// The method suspend records a rejection that may be temporary. The grant is checked again after an hour, and then daily while
// the reason stays the same.
func (c *account) suspend(p *Permission, why grant.Reason) {
	inactive := !p.inactiveSince().IsZero()
	if inactive != (why == grant.PassportInactive) { // the gate disagrees with the stored state, so ask the registry
		c.t.schedule(passportJob(CheckPassport, c.Passport, c.t.now))
	}

	wait := 24 * time.Hour
	if !inactive && (p.State != Suspended || p.Reason != why) {
		p.State = Suspended
		p.Reason = why
		wait = time.Hour
		c.raise(EventSuspended, p)
	}
	if why == grant.Paused { // the vault sends no notice when the holder unpauses, so check hourly
		wait = time.Hour
	}

	c.recheckWithin(p, wait)
}

// recheckWithin schedules a check of p's grant after the given delay, unless an earlier check is already scheduled.
func (c *account) recheckWithin(p *Permission, wait time.Duration) {
	latest := c.t.now.Add(wait)
	if !p.Recheck.After(c.t.now) || p.Recheck.After(latest) {
		p.Recheck = latest
		c.t.schedule(grantJob(CheckGrant, p.ref(), p.Recheck).in(recheckLanes))
	}
}

// applyPassport applies the passport's status. The status must come from a proof that was requested at or after the given time.
//
// If the passport is not active, each live permission is suspended. A permission gets a deletion deadline only once the passport
// has ended permanently. If the passport is active again, the permissions that were suspended for that reason resume, and a job
// checks their grants at the vault.
func (c *account) applyPassport(holder PassportStatus, asked time.Time) {
	active := holder.Record != nil
	for i := range c.Permissions {
		switch p := &c.Permissions[i]; {
		case p.State.IsRevokedOrExpired():
		case holder.Ended && p.Closed.IsZero():
			p.State = Suspended
			p.Reason = grant.PassportInactive
			p.Closed = c.t.now
			c.raise(EventSuspended, p)
		case !active && p.inactiveSince().IsZero():
			p.State = Suspended
			p.Reason = grant.PassportInactive
			p.Inactive = c.t.now
			c.raise(EventSuspended, p)
		case active && !p.inactiveSince().IsZero() && !p.inactiveSince().After(asked):
			p.State = Active
			p.Reason = ""
			p.Closed = time.Time{}
			p.Inactive = time.Time{}
			c.raise(EventResumed, p)
			c.t.schedule(grantJob(CheckGrant, p.ref(), c.t.now.Add(gateCacheTime)))
		}
	}
}

// The method end marks a permission as ended at the given time. The time may come from a vault, so it is clamped between
// p.Granted and the current time.
func (c *account) end(p *Permission, state PermissionState, why grant.Reason, at time.Time) {
	if at.After(c.t.now) {
		at = c.t.now
	}
	if at.Before(p.Granted) {
		at = p.Granted
	}

	p.State = state
	p.Reason = why
	p.Ended = at.UTC()
	p.Text = ""
	if state == Expired {
		c.raise(EventExpired, p)
	} else {
		c.raise(EventRevoked, p)
	}
}
