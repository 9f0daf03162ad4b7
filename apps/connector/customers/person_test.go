package customers_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
)

// fixture is a store with the applications shop and club, and the customer did(1), whose first vault is did(0).
type fixture struct {
	*testing.T
	*customers.Store
	grants int
}

func newFixture(t *testing.T) *fixture {
	return &fixture{
		T: t,
		Store: rogue.Must(customers.Open(t.Context(), newRows(t), nil,
			customers.Options{Applications: []customers.Application{{ID: "shop"}, {ID: "club"}}})),
	}
}

// withName returns an unsigned grant with content c and the next unused grant ID.
func (h *fixture) withName(c grant.Content) *grant.Grant {
	h.grants++
	return &grant.Grant{Name: grant.Name(fmt.Sprint(h.grants)), Content: c}
}

func (h *fixture) newGrant() *grant.Grant {
	now := time.Now().Unix()
	return h.withName(grant.Content{
		Iss:        did(1),
		Aud:        did(0),
		Iat:        now,
		Exp:        now + 1e7,
		Nonce:      fmt.Sprint(h.grants),
		Permission: grant.Permission{Actions: []grant.Action{grant.Read, grant.Subscribe}, Shapes: []string{"purchase"}},
	})
}

// move returns a successor of g at another vault.
func (h *fixture) move(g *grant.Grant) *grant.Grant {
	c := g.Successor(time.Now())
	c.Aud = did(9)
	return h.withName(c)
}

// The method login signs the customer in, and returns the permission's ID. The scope "news" subscribes to changes.
func (h *fixture) login(application, scope string, g *grant.Grant) (string, error) {
	return h.AddCustomer(h.Context(), customers.AddCustomerParams{
		Application: application,
		Passport:    g.Iss,
		Key:         "key",
		Grant:       g,
		Scopes:      []string{scope},
		Subscribe:   scope == "news",
	})
}

// applyFeedPage applies n as the next page in the grant feed of g's vault.
func (h *fixture) applyFeedPage(g *grant.Grant, n customers.FeedPage) {
	v, _, _ := h.FeedCursorStore().Vault(h.Context(), g.Aud)
	n.After = v.Cursor
	n.Next = v.Cursor + "+"
	rogue.Must(0, h.FeedCursorStore().ApplyFeedPage(h.Context(), g.Aud, n))
}

func (h *fixture) revoke(g *grant.Grant) {
	receipt := &grant.Receipt{ReceiptContent: grant.ReceiptContent{Grant: g.Name, Event: grant.EventRevoked}}
	h.applyFeedPage(g, customers.FeedPage{Receipts: []*grant.Receipt{receipt}})
}

func (h *fixture) change(g *grant.Grant) {
	h.applyFeedPage(g, customers.FeedPage{Changed: []grant.Name{g.Name}})
}

// expectEvents checks the types of an application's events against a space-separated list.
func (h *fixture) expectEvents(application, want string) {
	h.Helper()
	var got []string
	for _, e := range rogue.Must(h.ListEvents(h.Context(), application, "", 99)) {
		got = append(got, strings.TrimPrefix(string(e.Type), "permission."))
	}
	if strings.Join(got, " ") != want {
		h.Errorf("%s has the events %v, want %s", application, got, want)
	}
}

func (h *fixture) permissions(application string) []customers.Permission {
	return rogue.Must(h.Customer(h.Context(), application, did(1))).Permissions
}

// A successor grant may cover fewer months than the original. It still replaces the original, so the shop is told when the
// successor is revoked.
func TestSuccessorGrantCanCoverFewerMonths(t *testing.T) {
	h := newFixture(t)
	g := h.newGrant()
	rogue.Must(h.login("shop", "purchases", g))

	g = h.move(g)
	g.Since = "2026-06"
	rogue.Must(h.JobQueue().SaveSuccessorGrant(t.Context(), g))
	h.revoke(g)
	h.expectEvents("shop", "granted replaced revoked")
}

func TestLoginWithSuccessorGrantUpdatesAllApplications(t *testing.T) {
	h := newFixture(t)
	g := h.newGrant()
	rogue.Must(h.login("shop", "purchases", g))

	g = h.move(g)
	rogue.Must(h.login("club", "purchases", g))
	h.revoke(g)
	h.expectEvents("shop", "granted replaced revoked")
	h.expectEvents("club", "granted revoked")
}

func TestOnlySubscribedApplicationGetsChangeEvents(t *testing.T) {
	h := newFixture(t)
	g := h.newGrant()
	rogue.Must(h.login("shop", "news", g))
	rogue.Must(h.login("shop", "purchases", g))
	rogue.Must(h.login("club", "purchases", g))

	h.change(g)
	h.expectEvents("shop", "granted changed")
	h.expectEvents("club", "granted")
}

// The shop gives up a permission that has an offer and the scope "news", which subscribes to changes. A later login requests only
// "purchases". That login must not restore the offer or "news", so a data change must raise no event.
func TestLoginDoesNotRestoreUnrequestedScopes(t *testing.T) {
	h := newFixture(t)
	g := h.newGrant()
	rogue.Must(h.login("club", "purchases", g)) // keeps the grant alive
	id := rogue.Must(h.AddCustomer(t.Context(), customers.AddCustomerParams{Application: "shop", Passport: g.Iss, Grant: g, Offer: "coffee"}))
	rogue.Must(h.login("shop", "news", g))
	rogue.Must(0, h.EndPermission(t.Context(), "shop", g.Iss, id))

	rogue.Must(h.login("shop", "purchases", g))
	h.change(g)
	h.expectEvents("shop", "granted revoked granted")
	if p := h.permissions("shop")[0]; fmt.Sprint(p.Scopes) != "[purchases]" || p.Offer != "" {
		t.Errorf("the permission has the scopes %v and the offer %q, want only the scope purchases", p.Scopes, p.Offer)
	}
}

// A passport can have at most 50 permissions at an application.
func TestPermissionCountPerPassportIsLimited(t *testing.T) {
	h := newFixture(t)
	var last *grant.Grant
	for range 50 {
		last = h.newGrant()
		rogue.Must(h.login("shop", "purchases", last))
	}

	if _, err := h.login("shop", "purchases", h.newGrant()); err == nil || customers.IsOutage(err) {
		t.Errorf("login for a 51st permission: got %v, want a permanent error", err)
	}

	// At the limit, a login with an existing grant still works. Revoking a grant frees a slot.
	rogue.Must(h.login("shop", "purchases", last))
	h.revoke(last)
	id := rogue.Must(h.login("shop", "purchases", h.newGrant()))
	if all := h.permissions("shop"); len(all) != 50 || all[49].ID != id || all[0].Grant != "1" {
		t.Errorf("got %d permissions, want 50, with the new one in place of the revoked one", len(all))
	}
}
