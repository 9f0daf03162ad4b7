package customers_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// Behaviour that needs a vault or a registry is tested in the "updates" package.

func newRows(t *testing.T) storage.Rows {
	rows := rogue.Must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
	t.Cleanup(func() { rows.Close() })
	return rows
}

func did(n int) registry.ID { return registry.ID(fmt.Sprintf("did:dcann:xz:%052d", n)) }

// newStore returns a store and its clock. The shop has the customers did(1) to did(3), with the grants "1" to "3" at the vault
// did(0). Adding them raised three events: 3, 2 and 1 hours ago.
func newStore(t *testing.T) (*customers.Store, *time.Time) {
	now := new(time.Now())
	s := rogue.Must(customers.Open(t.Context(), newRows(t), nil, customers.Options{
		Now:          func() time.Time { return *now },
		Applications: []customers.Application{{ID: "shop"}, {ID: "shop-2"}},
	}))
	for n := 1; n <= 3; n++ {
		g := &grant.Grant{Name: grant.Name(fmt.Sprint(n)), Content: grant.Content{Iss: did(n), Aud: did(0), Exp: now.Unix() + 1e7}}
		rogue.Must(s.AddCustomer(t.Context(), customers.AddCustomerParams{Application: "shop", Passport: g.Iss, Grant: g, Subscribe: true}))
		*now = now.Add(time.Hour)
	}
	return s, now
}

func TestOpenRejectsForeignNewerOrDamagedStore(t *testing.T) {
	// Each store has one row: a key and its value.
	tests := map[string][2]string{
		"not a connector's": {"gate", "x"},
		"upgrade dcann":     {"connector", `{"format":2,"more":true}`},
		"belongs to":        {"connector", `{"format":1,"company":"` + string(did(2)) + `"}`},
		"damaged":           {"connector", `{"format`},
	}
	for wantErr, row := range tests {
		rows := newRows(t)
		rogue.Must(0, rows.Update(t.Context(), func(tx storage.Tx) error { return tx.Put(row[0], []byte(row[1])) }))
		_, err := customers.Open(t.Context(), rows, nil, customers.Options{Company: did(1)})
		if !strings.Contains(fmt.Sprint(err), wantErr) {
			t.Errorf("got %v, want %q", err, wantErr)
		}
	}
}

func TestApplicationSeesOnlyItsOwnCustomers(t *testing.T) {
	s, _ := newStore(t)
	if got := rogue.Must(s.ListCustomers(t.Context(), "shop", did(1), 1)); len(got) != 1 || got[0].Passport != did(2) {
		t.Errorf("the second page is %v, want only the second customer", got)
	}
	if _, err := s.Customer(t.Context(), "shop-2", did(1)); !errors.Is(err, customers.ErrNotFound) {
		t.Errorf("Customer of another application: got %v, want ErrNotFound", err)
	}
	if got := rogue.Must(s.ListCustomers(t.Context(), "shop-2", "", 9)); len(got) > 0 {
		t.Errorf("ListCustomers of another application: got %v, want none", got)
	}
	if got := rogue.Must(s.ListEvents(t.Context(), "shop-2", "", 9)); len(got) > 0 {
		t.Errorf("Events of another application: got %v, want none", got)
	}
	if err := s.RemoveCustomer(t.Context(), "shop-2", did(1)); !errors.Is(err, customers.ErrNotFound) {
		t.Errorf("Forget by another application: got %v, want ErrNotFound", err)
	}
}

// A cursor is too old if an event after it has been pruned, because the reader would miss that event.
func TestCursorExpiresWhenUnreadEventsArePruned(t *testing.T) {
	s, now := newStore(t)
	all := rogue.Must(s.ListEvents(t.Context(), "shop", "", 9))
	*now = now.Add(customers.DefaultEventRetention - 90*time.Minute) // the first two events have expired
	rogue.Must(0, s.PruneEvents(t.Context()))
	for after, want := range map[string]error{
		"":        nil,
		all[0].ID: customers.ErrCursorExpired,
		all[1].ID: nil,
		"7":       customers.ErrBadCursor,
	} {
		got, err := s.ListEvents(t.Context(), "shop", after, 9)
		if err != want || err == nil && (len(got) != 1 || got[0].ID != all[2].ID) {
			t.Errorf("Events after %q = %v, %v, want the error %v, and without one only the third event", after, got, err, want)
		}
	}
}

// The feed page revokes grant 1, and reports changed data for grants 1 and 2. It must take effect only if it comes from the
// grants' vault, did(0).
func TestGrantFeedAffectsOnlyGrantsAtItsOwnVault(t *testing.T) {
	s, now := newStore(t)
	late := &grant.Receipt{ReceiptContent: grant.ReceiptContent{Grant: "1", Event: grant.EventRevoked, Iat: now.Unix() + 1e9}}
	page := customers.FeedPage{Next: "a", Receipts: []*grant.Receipt{late}, Changed: []grant.Name{"1", "2"}}
	rogue.Must(0, s.FeedCursorStore().ApplyFeedPage(t.Context(), did(9), page))
	if got := rogue.Must(s.ListEvents(t.Context(), "shop", "", 9)); len(got) != 3 {
		t.Fatalf("another vault has raised %v, want no event", got[3:])
	}

	rogue.Must(0, s.FeedCursorStore().ApplyFeedPage(t.Context(), did(0), page))
	if err := s.FeedCursorStore().ApplyFeedPage(t.Context(), did(0), page); err != customers.ErrPageAlreadyApplied {
		t.Errorf("applying the page again: got %v, want ErrPageAlreadyApplied", err)
	}

	got := rogue.Must(s.ListEvents(t.Context(), "shop", "", 9))[3:]
	if len(got) != 2 || got[1].Type != customers.EventChanged {
		t.Fatalf("got the new events %+v, want a revocation and a change", got)
	}
	if deleteBy := got[0].Data.DeleteBy; deleteBy.After(*now) {
		t.Errorf("receipt dated in the future: got DeleteBy %v, want at most %v", deleteBy, *now)
	}
}

func TestWebhookIsQueuedForAppOfAnotherConnector(t *testing.T) {
	rows := newRows(t)
	open := func(a customers.Application) *customers.Store {
		return rogue.Must(customers.Open(t.Context(), rows, nil, customers.Options{Applications: []customers.Application{a}}))
	}

	older := open(customers.Application{ID: "shop"})
	newer := open(customers.Application{ID: "club", WebhookURL: "https://club.example/"})
	g := &grant.Grant{Name: "1", Content: grant.Content{Iss: did(1), Aud: did(0), Exp: time.Now().Unix() + 1e7}}
	rogue.Must(newer.AddCustomer(t.Context(), customers.AddCustomerParams{Application: "club", Passport: g.Iss, Grant: g}))

	// The connector that applies the revocation does not have the application "club" in its settings.
	revoked := &grant.Receipt{ReceiptContent: grant.ReceiptContent{Grant: g.Name, Event: grant.EventRevoked}}
	rogue.Must(0, older.FeedCursorStore().ApplyFeedPage(t.Context(), did(0), customers.FeedPage{Next: "a", Receipts: []*grant.Receipt{revoked}}))
	if got := rogue.Must(newer.WebhookOutbox("club").PendingEventsAfter(t.Context(), "")); len(got) != 2 {
		t.Errorf("%d webhooks wait, want granted and revoked", len(got))
	}
}

// The first event is already delivered, so the outbox and the event list start at different events. The second event is damaged.
func TestDamagedEventDoesNotBlockOutboxListing(t *testing.T) {
	ctx := t.Context()
	rows := newRows(t)
	shop := customers.Application{ID: "shop", WebhookURL: "https://shop.example/"}
	s := rogue.Must(customers.Open(ctx, rows, nil, customers.Options{Applications: []customers.Application{shop}}))
	for n := 1; n <= 3; n++ {
		g := &grant.Grant{Name: grant.Name(fmt.Sprint(n)), Content: grant.Content{Iss: did(n), Aud: did(0), Exp: time.Now().Unix() + 1e7}}
		rogue.Must(s.AddCustomer(ctx, customers.AddCustomerParams{Application: "shop", Passport: g.Iss, Grant: g}))
	}

	all := rogue.Must(s.ListEvents(ctx, "shop", "", 9))
	rogue.Must(0, s.WebhookOutbox("shop").MarkDelivered(ctx, all[0].ID))
	rogue.Must(0, rows.Update(ctx, func(tx storage.Tx) error { return tx.Put("event/shop/"+all[1].ID, []byte(`{"id`)) }))

	got, err := s.WebhookOutbox("shop").PendingEventsAfter(ctx, "")
	if err != nil || len(got) != 2 || got[0].Type != "" || got[1].Type != customers.EventGranted {
		t.Errorf("got %v and the error %v, want an event without a type, and then one of the type granted", got, err)
	}
}

func TestVerifyFindsUnreadableRows(t *testing.T) {
	tests := []struct{ key, value, wantErr string }{
		{"connector", `{"format":2}`, "upgrade dcann"},
		{"customer/shop/a", `{"permissions":7}`, `"customer" is damaged`},
		{"job/local/a", `{"kind`, `"job" is damaged`},
	}
	for _, test := range tests {
		rows := newRows(t)
		rogue.Must(0, rows.Update(t.Context(), func(tx storage.Tx) error { return tx.Put(test.key, []byte(test.value)) }))
		_, err := customers.VerifyAndCountRows(t.Context(), rows)
		if !strings.Contains(fmt.Sprint(err), test.wantErr) {
			t.Errorf("%s: got %v, want %q", test.key, err, test.wantErr)
		}
		if got := cause.Of(err); (got == cause.FileDamaged) != strings.Contains(test.wantErr, "damaged") {
			t.Errorf("%s: got the cause %q for %v", test.key, got, err)
		}
	}
}
