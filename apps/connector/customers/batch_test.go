package customers_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
)

// meteredRows counts the statements of each update. On PostgreSQL, each is a round trip under the writers' lock.
type meteredRows struct {
	storage.Rows
	longest int
	before  func() error // if not nil, called before each update
}

func (m *meteredRows) Update(ctx context.Context, fn func(storage.Tx) error) error {
	if m.before != nil {
		if err := m.before(); err != nil {
			return err
		}
	}

	tx := new(meteredTx)
	err := m.Rows.Update(ctx, func(inner storage.Tx) error {
		tx.Tx = inner
		return fn(tx)
	})
	m.longest = max(m.longest, tx.statements)
	return err
}

type meteredTx struct {
	storage.Tx
	statements int
}

func (t *meteredTx) Get(key string) ([]byte, error) {
	t.statements++
	return t.Tx.Get(key)
}

func (t *meteredTx) Put(key string, value []byte) error {
	t.statements++
	return t.Tx.Put(key, value)
}

func (t *meteredTx) Delete(key string) error {
	t.statements++
	return t.Tx.Delete(key)
}

const subscribers = 120

// newSubscribers returns a store, its clock, and a grant feed page that reports changed files for all of the store's customers.
func newSubscribers(t *testing.T, rows storage.Rows) (*customers.Store, *time.Time, customers.FeedPage) {
	now := new(time.Now())
	s := rogue.Must(customers.Open(t.Context(), rows, nil, customers.Options{
		Now:          func() time.Time { return *now },
		Applications: []customers.Application{{ID: "shop"}},
	}))

	page := customers.FeedPage{Next: "a"}
	for n := 1; n <= subscribers; n++ {
		g := &grant.Grant{Name: grant.Name(fmt.Sprint(n)), Content: grant.Content{Iss: did(n), Aud: did(0), Exp: now.Unix() + 1e7}}
		rogue.Must(s.AddCustomer(t.Context(), customers.AddCustomerParams{Application: "shop", Passport: g.Iss, Grant: g, Subscribe: true}))
		page.Changed = append(page.Changed, g.Name)
	}
	return s, now, page
}

func TestBulkWritesAreSplitIntoShortTransactions(t *testing.T) {
	ctx := t.Context()
	rows := &meteredRows{Rows: newRows(t)}
	s, now, page := newSubscribers(t, rows)

	check := func(work string, err error, wantEvents int) {
		t.Helper()
		events := len(rogue.Must(s.ListEvents(ctx, "shop", "", 1000)))
		if err != nil || rows.longest > 300 || events != wantEvents {
			t.Errorf("%s: got the error %v, %d statements in one update, and %d events; want at most 300 statements, and %d events",
				work, err, rows.longest, events, wantEvents)
		}
		rows.longest = 0
	}

	check("a page of news", s.FeedCursorStore().ApplyFeedPage(ctx, did(0), page), 2*subscribers)
	reset := customers.Job{Kind: customers.ResetVault, Provider: did(0)}
	check("a page of the check after a restore", s.JobQueue().RunJob(ctx, reset), 2*subscribers+100)

	*now = now.Add(2 * customers.DefaultEventRetention)
	check("the removal of old events", s.PruneEvents(ctx), 0)
}

func TestInterruptedFeedPageDoesNotDuplicateEvents(t *testing.T) {
	ctx := t.Context()
	rows := &meteredRows{Rows: newRows(t)}
	s, _, page := newSubscribers(t, rows)

	crash := errors.New("crash")
	updates := 0
	rows.before = func() error {
		updates++
		if updates == 3 {
			return crash
		}
		return nil
	}
	if err := s.FeedCursorStore().ApplyFeedPage(ctx, did(0), page); err != crash {
		t.Fatalf("got %v, want the crash", err)
	}
	if v, _, _ := s.FeedCursorStore().Vault(ctx, did(0)); v.Cursor != "" {
		t.Errorf("the cursor has moved to %q before the page was stored", v.Cursor)
	}

	rogue.Must(0, s.FeedCursorStore().ApplyFeedPage(ctx, did(0), page))
	if got := len(rogue.Must(s.ListEvents(ctx, "shop", "", 1000))) - subscribers; got != subscribers {
		t.Errorf("got %d events of changes, want %d", got, subscribers)
	}
	if v, _, _ := s.FeedCursorStore().Vault(ctx, did(0)); v != (customers.VaultState{Cursor: "a"}) {
		t.Errorf("the vault's row is %+v, want only the next cursor", v)
	}
}
