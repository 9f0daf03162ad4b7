package gate_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// These tests count the rows read and the requests sent when a provider lists all customers or invitations.

// rowCounter counts the rows read in View transactions, and the calls to Update.
type rowCounter struct {
	storage.Rows
	read    atomic.Int64
	updates atomic.Int64
}

func (c *rowCounter) View(ctx context.Context, fn func(storage.Reader) error) error {
	return c.Rows.View(ctx, func(r storage.Reader) error { return fn(rowCountingReader{r, &c.read}) })
}

func (c *rowCounter) Update(ctx context.Context, fn func(storage.Tx) error) error {
	c.updates.Add(1)
	return c.Rows.Update(ctx, fn)
}

func (c *rowCounter) reset() {
	c.read.Store(0)
	c.updates.Store(0)
}

type rowCountingReader struct {
	storage.Reader
	read *atomic.Int64
}

func (r rowCountingReader) Get(key string) ([]byte, error) {
	r.read.Add(1)
	return r.Reader.Get(key)
}

func (r rowCountingReader) Scan(prefix, after string, fn func(string, []byte) bool) error {
	return r.Reader.Scan(prefix, after, func(key string, value []byte) bool {
		r.read.Add(1)
		return fn(key, value)
	})
}

// countedScene returns a scene whose gate does no background work, and the counter of its store.
func countedScene(t *testing.T) (*scene, *rowCounter) {
	w := gatetest.NewForSynctest(t)
	counter := new(rowCounter)
	s := sceneIn(w, func(c *gate.Config) {
		w.CreateMissingStores(c)
		counter.Rows = c.Rows
		c.Rows = counter
	})
	s.noError(s.vault.Gate.StopBackground(t.Context()))
	return s, counter
}

func (s *scene) atMost(what string, got, most int64) {
	s.Helper()
	if got > most {
		s.Errorf("%s: got %d, want at most %d", what, got, most)
	}
}

// Two concurrent listings share one rate limit of 100 lookups a second. They write nothing for customers who have not changed.
func TestConcurrentCustomerListingsShareOneRateLimit(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s, counter := countedScene(t)
		passports := []registry.ID{s.alice.ID}
		for i := range 19 {
			id := s.NewPassport().ID
			s.noError(errOf(s.vault.Gate.AssignFolder(t.Context(), id, "mail", fmt.Sprint("accounts/", i))))
			passports = append(passports, id)
		}

		lookups := func() (n int) {
			for _, id := range passports {
				n += s.LookupCount(id)
			}
			return n
		}
		list := func() {
			s.noError(s.vault.Gate.CustomerManager().ForEachCustomer(t.Context(), "", func(gate.Customer) error { return nil }))
		}

		list()
		s.AdvanceClock(time.Hour) // makes the stored proofs old
		before := lookups()
		counter.reset()
		began := time.Now()
		var both sync.WaitGroup
		both.Go(list)
		both.Go(list)
		both.Wait()

		const burst = 2
		s.equal("lookups", lookups()-before, 40)
		s.atMost("lookups in that time", 40, burst+int64(100*time.Since(began).Seconds()))
		s.equal("updates", counter.updates.Load(), int64(0))
		s.atMost("rows read", counter.read.Load(), 40*12)
	})
}

// CustomerManager.ForEachCustomer delivers the first customer after reading only one page of rows. It does not query an
// unreachable registry again for every customer.
func TestCustomerListingIsPagedAndResumable(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		const n = 2500
		s, counter := countedScene(t)
		customers := s.vault.Gate.CustomerManager()
		s.noError(s.vault.Gate.AddCustomers(t.Context(), n, 0, nil))

		var lookups atomic.Int64
		want := []registry.ID{s.alice.ID}
		for i := range n {
			want = append(want, gate.CustomerID(i))
		}
		for _, id := range want {
			s.World.SetLookupFault(id, func(w http.ResponseWriter, r *http.Request) {
				lookups.Add(1)
				gatetest.RespondUnavailable(w, r)
			})
		}
		slices.Sort(want)

		var got []registry.ID
		enough := errors.New("enough")
		counter.reset()
		s.errorIs(customers.ForEachCustomer(t.Context(), "", func(c gate.Customer) error {
			got = append(got, c.Passport)
			return enough
		}), enough)
		s.atMost("rows read for the first customer", counter.read.Load(), 1010)

		counter.reset()
		s.noError(customers.ForEachCustomer(t.Context(), got[0], func(c gate.Customer) error {
			got = append(got, c.Passport)
			s.equal("unchecked", c.Unchecked, true)
			return nil
		}))
		s.equal("the list has each customer once, in order", slices.Equal(got, want), true)
		s.atMost("rows read", counter.read.Load(), 4*n)
		s.atMost("lookups", lookups.Load(), n/5)
	})
}

// addEarlierInvitations stores n invitations as earlier releases did, without the row that indexes them by id. A third of them
// are redeemed, and another third have only an expiry time.
func (s *scene) addEarlierInvitations(n int) {
	until := s.Now().Add(day).Unix()
	s.noError(s.vault.Config.Rows.Update(s.Context(), func(tx storage.Tx) error {
		for i := range n {
			sum := sha256.Sum256(fmt.Append(nil, i))
			hash := jws.EncodeBase64(sum[:])
			info := map[string]any{"Until": until, "Created": i + 1}
			if i%3 == 0 {
				info["By"] = gate.CustomerID(i)
			} else {
				s.noError(tx.Put("i/"+hash, must(cbor.Marshal(until))))
			}
			if i%3 != 1 {
				s.noError(tx.Put("k/"+hash, must(cbor.Marshal(info))))
			}
		}
		return nil
	}))
}

func TestInvitationListIsPaginated(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		const n = 4500
		s, counter := countedScene(t)
		customers := s.vault.Gate.CustomerManager()
		s.addEarlierInvitations(n)

		counter.reset()
		began := time.Now()
		seen := map[string]bool{}
		statuses := map[string]int{}
		s.noError(customers.EachInvitation(t.Context(), func(i gate.Invitation) error {
			if len(seen) == 0 {
				s.atMost("rows read for the first invitation", counter.read.Load(), 2001)
			}
			seen[i.ID] = true
			statuses[i.Status]++
			return nil
		}))

		s.equal("invitations", len(seen), n)
		s.equal("statuses", fmt.Sprint(statuses), "map[open:3000 redeemed:1500]")
		s.atMost("rows read", counter.read.Load(), 2*n)
		s.equal("it has paused between pages", time.Since(began) >= 200*time.Millisecond, true)
	})
}

func TestCancellingInvitationReadsOnlyOneRow(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s, counter := countedScene(t)
		ctx := t.Context()
		customers := s.vault.Gate.CustomerManager()
		s.addEarlierInvitations(30)
		_, invitation := s.invite(gate.Profile{})

		counter.reset()
		s.noError(customers.CancelInvitation(ctx, " "+strings.ToUpper(invitation.ID)))
		s.wantReason(vault.NotFound, customers.CancelInvitation(ctx, "no id"))
		s.equal("rows read", counter.read.Load(), int64(1))
		s.notContains(rowsWith(counter, "zi/"), invitation.ID)

		// Invitations from earlier releases, which have no index row, are found too.
		for _, i := range s.invitations() {
			if i.Status == "open" {
				s.noError(customers.CancelInvitation(ctx, i.ID))
			} else {
				s.wantReason(vault.Conflict, customers.CancelInvitation(ctx, i.ID))
			}
		}
		s.equal("remaining invitations", len(s.invitations()), 10)
	})
}
