package api

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// entitlement is what an application may do under one grant. The grant itself may allow more, because a login can reuse any
// earlier grant that covers the request. The wallet may even reuse a grant that was given for another application.
type entitlement struct {
	*customers.Permission
	// scopes holds the application's scopes, each limited to what the grant allows. They are not merged, so that one scope's
	// actions never apply to another scope's shapes.
	scopes []grant.Ask
}

func (c *call) entitlementOf(p *customers.Permission) entitlement {
	r := entitlement{Permission: p}
	g := p.Content.Permission
	if p.Offer != "" { // a grant for an offer allows exactly what the application asked for
		whole := grant.Ask{Permission: g}
		for _, kind := range p.Links {
			whole.Links = append(whole.Links, grant.LinkAsk{Kind: kind})
		}
		r.scopes = append(r.scopes, whole)
	}

	for _, name := range common(p.Scopes, c.application.Scopes) {
		s, err := c.ScopeRequest([]string{name}, p.Granted)
		if err != nil { // the scope was removed from the settings
			continue
		}

		s.Actions = common(s.Actions, g.Actions)
		s.Class = common(s.Class, g.Class)
		s.Since = max(s.Since, g.Since)
		switch {
		case len(g.Shapes) == 0:
		case len(s.Shapes) == 0:
			s.Shapes = g.Shapes
		default:
			s.Shapes = common(s.Shapes, g.Shapes)
			// The scope and the grant have no shape in common. Allow nothing, because an empty list of shapes would mean all
			// files.
			if len(s.Shapes) == 0 {
				s.Actions = nil
				s.Class = nil
			}
		}

		s.Links = slices.DeleteFunc(slices.Clone(s.Links), func(l grant.LinkAsk) bool { return !slices.Contains(p.Links, l.Kind) })
		r.scopes = append(r.scopes, s)
	}
	return r
}

func common[T comparable](a, b []T) []T {
	return slices.DeleteFunc(slices.Clone(a), func(v T) bool { return !slices.Contains(b, v) })
}

// The method "since" returns the earliest month that any scope covers, or "" for all months.
func (r entitlement) since() string {
	return slices.MinFunc(r.scopes, func(a, b grant.Ask) int { return cmp.Compare(a.Since, b.Since) }).Since
}

// A need is a predicate on scopes. It reports whether a scope allows the access that a request requires.
type need func(grant.Ask) bool

func toRecords(action grant.Action, sh shape.Shape) need {
	return func(s grant.Ask) bool {
		named := slices.Contains(s.Shapes, sh.Name) || len(s.Shapes) == 0 && action == grant.Read
		return named && s.Allows(action) && slices.Contains(s.Class, sh.Class)
	}
}

// entitlements returns an entitlement for each grant under which at least one scope satisfies the predicate "met". Each
// entitlement holds only those scopes. If no grant matches, entitlements returns an error.
//
// Active grants come first. Among grants in the same state, those that cover more months come first, and ties go to the newest.
// Ended grants are omitted. If all matching grants have ended, only the newest is returned.
func (c *call) entitlements(customer *customers.Customer, what string, met need) (found []entitlement, _ error) {
	only := c.query.Get("permission")
	for i, p := range slices.Backward(customer.Permissions) {
		r := c.entitlementOf(&customer.Permissions[i])
		r.scopes = slices.DeleteFunc(r.scopes, func(s grant.Ask) bool { return !met(s) })
		if len(r.scopes) > 0 && (only == "" || only == p.ID) {
			found = append(found, r)
		}
	}
	if found == nil {
		return nil, grant.Errorf(NoPermission, "the customer has not granted any scope that lets the application %s: "+
			"request such a scope in a login", what)
	}

	newest := found[0]
	found = slices.DeleteFunc(found, func(r entitlement) bool { return r.State.IsRevokedOrExpired() })
	if len(found) == 0 {
		return []entitlement{newest}, nil
	}

	slices.SortStableFunc(found, func(a, b entitlement) int { // "active" sorts before "suspended"
		return cmp.Or(cmp.Compare(a.State, b.State), cmp.Compare(a.since(), b.since()))
	})
	return found, nil
}

// usableEntitlement is an entitlement with an open session at the vault.
type usableEntitlement struct {
	entitlement
	access *company.Access
}

// The method access opens vault sessions for the entitlements that satisfy the predicate "met". On success, it returns at least
// one entitlement, and no more than the given limit. It skips a grant that the vault rejects permanently. An outage at an active
// grant's vault fails the call, because skipping that grant would leave the response silently incomplete.
func (c *call) access(customer *customers.Customer, limit int, what string, met need) (usable []usableEntitlement, _ error) {
	found, err := c.entitlements(customer, what, met)
	if err != nil {
		return nil, err
	}

	var refusal error
	for _, r := range found {
		var a *company.Access
		err := c.withRetries(c.ctx(), func() (err error) {
			a, err = c.Store.VaultAccess(c.ctx(), c.application.ID, customer.Passport, r.ID)
			return err
		})
		switch {
		case customers.IsOutage(err) && (usable == nil || r.State == customers.Active), errors.Is(err, customers.ErrNotFound):
			return nil, err
		case err != nil:
			refusal = cmp.Or(refusal, err)
		default:
			usable = append(usable, usableEntitlement{r, a})
			if len(usable) == limit {
				return usable, nil
			}
		}
	}

	if usable == nil {
		return nil, refusal
	}
	return usable, nil
}

// checkProvider requires a fresh proof that the provider is active. It is called before new data is sent to the provider, because
// the vault session may have been opened with a stale proof.
func (c *call) checkProvider(ctx context.Context, a usableEntitlement) error {
	provider := a.access.Grant().Aud
	p := resolver.Party(c.Resolver.Find(ctx, string(provider), resolver.Query{RecordOnly: true}))
	if p.Unproved != nil {
		return p.Unproved
	}
	if !p.ActiveProvider() {
		return grant.Errorf(grant.ProviderInactive, "%s is not an active, accredited provider", provider)
	}
	return nil
}
