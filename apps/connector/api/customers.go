package api

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// CustomerPage is one page of the customer list.
type CustomerPage struct {
	Customers []Customer  `json:"customers"`
	Next      registry.ID `json:"next,omitzero"` // the "after" parameter for the next page; empty on the last page
}

// Customer is the API's representation of a customer.
type Customer struct {
	ID          registry.ID  `json:"id"`
	LogID       string       `json:"logId"`
	Created     time.Time    `json:"created"`
	SignedIn    time.Time    `json:"signedIn,omitzero"`
	Permissions []Permission `json:"permissions"` // oldest first
}

// Permission is the API's representation of a grant. It shows only the part that the application's scopes cover.
type Permission struct {
	ID       string                    `json:"id"`
	State    customers.PermissionState `json:"state"`
	Reason   grant.Reason              `json:"reason,omitzero"`
	Scopes   []string                  `json:"scopes"`
	Offer    string                    `json:"offer,omitzero"`
	Provider registry.ID               `json:"provider"`
	Purpose  string                    `json:"purpose"`
	Actions  []grant.Action            `json:"actions"`
	Classes  []string                  `json:"classes"`
	Shapes   []string                  `json:"shapes"`
	Since    string                    `json:"since,omitzero"`
	Links    []grant.LinkKind          `json:"links"`
	Granted  time.Time                 `json:"granted"`
	Expires  time.Time                 `json:"expires"`
	Ended    time.Time                 `json:"ended,omitzero"`
	DeleteBy time.Time                 `json:"deleteBy,omitzero"`
}

func (c *call) show(stored *customers.Customer) Customer {
	shown := Customer{ID: stored.Passport, LogID: logID(stored.Passport), Created: stored.Created}
	if n := len(stored.SignIns); n > 0 {
		shown.SignedIn = stored.SignIns[n-1].Time
	}
	for i := range stored.Permissions {
		shown.Permissions = append(shown.Permissions, c.entitlementOf(&stored.Permissions[i]).show())
	}
	return shown
}

func (r entitlement) show() Permission {
	p := Permission{ID: r.ID, State: r.State, Reason: r.Reason, Scopes: r.Scopes, Offer: r.Offer, Provider: r.Content.Aud,
		Purpose: r.Content.Purpose, Granted: r.Granted, Expires: r.ExpiryTime(), Ended: r.Ended, DeleteBy: r.DataDeletionDeadline()}
	for _, s := range r.scopes {
		p.Actions = union(p.Actions, s.Actions...)
		p.Classes = union(p.Classes, s.Class...)
		p.Shapes = union(p.Shapes, s.Shapes...)
		for _, link := range s.Links {
			p.Links = union(p.Links, link.Kind)
		}
	}

	r.scopes = slices.DeleteFunc(r.scopes, func(s grant.Ask) bool { return !hasMonths(s) })
	if len(r.scopes) > 0 {
		p.Since = r.since()
	}
	return p
}

func union[T cmp.Ordered](a []T, b ...T) []T {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

func listCustomers(c *call) error {
	after, limit, err := c.page()
	if err != nil {
		return err
	}
	if _, err := registry.ParseID(after); err != nil && after != "" {
		return grant.Errorf(vault.Invalid, "the query parameter 'after' is invalid: "+
			"expected the value of the field 'next' from the previous page")
	}

	some, err := c.Store.ListCustomers(c.ctx(), c.application.ID, registry.ID(after), limit+1)
	if err != nil {
		return err
	}

	var page CustomerPage
	if len(some) > limit {
		page.Next = some[limit-1].Passport
		some = some[:limit]
	}
	for _, customer := range some {
		page.Customers = append(page.Customers, c.show(customer))
	}
	return c.json(http.StatusOK, page)
}

func getCustomer(c *call) error {
	customer, err := c.customer()
	if err != nil {
		return err
	}
	return c.json(http.StatusOK, c.show(customer))
}

func forgetCustomer(c *call) error {
	customer, err := c.customer()
	if err != nil {
		return err
	}
	return c.done(c.Store.RemoveCustomer(c.ctx(), c.application.ID, customer.Passport))
}

func giveUp(c *call) error {
	customer, err := c.customer()
	if err != nil {
		return err
	}
	if customer.Permission(c.r.PathValue("id")) == nil {
		return grant.Errorf(vault.NotFound, "the customer has no permission with this id")
	}
	return c.done(c.Store.EndPermission(c.ctx(), c.application.ID, customer.Passport, c.r.PathValue("id")))
}

func (c *call) done(err error) error {
	if err == nil {
		c.writeHeader(http.StatusNoContent)
	}
	return err
}

func listEvents(c *call) error {
	after, limit, err := c.page()
	if err != nil {
		return err
	}

	events, err := c.Store.ListEvents(c.ctx(), c.application.ID, after, limit)
	if err != nil {
		return err
	}

	if len(events) > 0 {
		after = events[len(events)-1].ID
	}
	return c.json(http.StatusOK, struct {
		Events []customers.Event `json:"events"`
		Next   string            `json:"next"`
	}{events, after})
}
