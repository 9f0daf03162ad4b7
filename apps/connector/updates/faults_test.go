package updates_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// A notice makes the connector fetch a vault's grant feed. Anyone can send a notice, so it must name an active provider.
func TestNoticesFromNonProvidersAreIgnored(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		long := fmt.Sprintf(`%2000s{"provider":%q}`, "", s.vault.ID)

		// Malformed notices, and one above the limit of 1 KiB, are refused.
		for _, body := range []string{"", "{}", `{"provider":"http://localhost/"}`, `{"provider":7}`, long} {
			if got := s.serve("POST", "/.well-known/dcann-notices", body).Code; got != http.StatusBadRequest {
				t.Errorf("notice %.40q: got status %d, want 400", body, got)
			}
		}

		suspended := s.NewVault(nil)
		suspended.PublishAccreditation(registry.OrgSuspended, 1)

		// A notice that names a passport, a company, a suspended provider or an unknown identifier gets a 202, but nothing is
		// stored.
		for _, id := range []registry.ID{s.NewPassport().ID, s.shop.ID, suspended.ID, rogue.New().Alice} {
			if got := s.notify(id); got != http.StatusAccepted || strings.Contains(s.dump(), "vault/") {
				t.Errorf("notice for %s: got status %d, want 202 and no stored vault; the store has:\n%s", id, got, s.dump())
			}
		}

		s.World.SetLookupFault(s.vault.ID, gatetest.RespondUnavailable)
		if got := s.notify(s.vault.ID); got != http.StatusServiceUnavailable {
			t.Errorf("notice while the registry is down: got status %d, want 503 so that the gate retries", got)
		}
	})
}

func TestNoticeCannotTriggerConnectionToPrivateAddress(t *testing.T) {
	t.Parallel()
	s := newFixtureIn(gatetest.New(t))
	s.start()
	var reached atomic.Bool
	private := httptest.NewUnstartedServer(nil)
	private.Config.ConnState = func(net.Conn, http.ConnState) { reached.Store(true) }
	private.StartTLS()
	defer private.Close()

	s.notify(s.NewProvider(private.URL + "/").ID)
	testkit.Eventually(t, "the fetch fails", func() bool { return s.updater.Stats().FetchFailures > 0 })
	if reached.Load() {
		t.Error("the connector has connected to a private address")
	}
}

func TestNoticeFloodIsRateLimited(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)
		stranger := s.NewPassport().ID
		s.drain(s.vault)
		time.Sleep(time.Minute) // pending jobs finish, and the rate limits refill
		requests := countRequests(s.vault)
		const seconds = 2
		for range 500 {
			time.Sleep(seconds * time.Second / 500)
			s.notify(stranger)
			if got := s.notify(s.vault.ID); got != http.StatusAccepted {
				t.Fatalf("the notice of a known vault got %d, want 202", got)
			}
		}

		asked := int(requests.Load())
		lookups := s.LookupCount(stranger)

		// Fetches that find nothing are limited to a burst of 10, and then 2 a second. The test allows 2 extra fetches. Registry
		// lookups caused by one sender are limited to a burst of 10, and then 1 a second.
		if asked > 12+2*seconds || lookups > 10+seconds {
			t.Errorf("in %d s the vault got %d requests, and the registry %d, want at most %d and %d", seconds, asked, lookups, 12+2*seconds, 10+seconds)
		}

		// A real notice still gets through.
		s.revoke(h)
		s.notify(s.vault.ID)
		s.expectEvents(h, "granted", "revoked")
	})
}

// No notice is sent here, so only polling can find the revocation. A poll costs one request, even with two customers.
func TestPollingDetectsRevocationWithOneRequest(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newStoppedFixture(t)
		s.poll = 100 * time.Millisecond
		s.start()
		h := s.newCustomer(s.vault)
		s.newCustomer(s.vault)
		s.revoke(h)
		s.expectEvents(h, "granted", "revoked")

		requests := countRequests(s.vault)
		began := time.Now()
		before := s.updater.Stats().Fetches
		testkit.Eventually(t, "ten polls", func() bool { return s.updater.Stats().Fetches >= before+10 })
		s.stop()
		fetches := int64(s.updater.Stats().Fetches - before)
		intervals := int64(time.Since(began) / s.poll)
		if requests.Load() > fetches+1 || fetches > intervals+2 {
			t.Errorf("got %d requests and %d fetches in %d intervals, want about one of each per interval", requests.Load(), fetches, intervals)
		}
	})
}

// Nine customers move to a vault that never responds. Events about customers at other vaults must still arrive.
func TestHangingVaultDoesNotDelayOthers(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		slow, other := s.NewVault(nil), s.NewVault(nil)
		revoked, moved := s.newCustomer(s.vault), s.newCustomer(s.vault)
		var leaving []*holder
		for range 9 { // more jobs than a lane runs concurrently
			leaving = append(leaving, s.newCustomer(s.vault))
		}

		s.stop()
		for _, h := range leaving {
			s.replace(h, slow)
		}

		var hanging, ended atomic.Int64
		slow.SetHandler(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			hanging.Add(1)
			<-r.Context().Done()
			ended.Add(1)
		}))

		s.start()
		s.notify(slow.ID)
		testkit.Eventually(t, "the jobs and the fetch hang", func() bool { return hanging.Load() >= 9 })

		s.revoke(revoked)
		s.replace(moved, other)
		s.notify(s.vault.ID)
		s.expectEvents(revoked, "granted", "revoked")
		s.expectEvents(moved, "granted", "replaced")
		if ended.Load() > 0 {
			t.Error("the events came only after a request to the hanging vault had timed out")
		}
	})
}

// A restored gate pauses the grants that are in its backup, and does not know the grants made after the backup. The connector
// suspends both kinds. A grant that was revoked after the backup stays revoked.
func TestGrantsAreSuspendedAfterGateIsRestored(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		paused := s.newCustomer(s.vault, subscribe)
		revoked := s.newCustomer(s.vault)
		var backup bytes.Buffer
		rogue.Must(0, s.vault.Gate.WriteBackup(s.Context(), &backup, true))
		lost := s.newCustomer(s.vault)
		s.revoke(revoked)
		s.drain(s.vault)

		// Restore the backup into empty stores. The Sibling method starts a new gate on them.
		s.vault.Config.Rows, s.vault.Config.Blobs = nil, nil
		s.CreateMissingStores(&s.vault.Config)
		rogue.Must(gate.Restore(s.Context(), &backup, s.vault.Config.Rows, s.vault.Config.Blobs, gate.RestoreOptions{}))
		s.vault.SetHandler(s.vault.StartAnotherGate())
		s.notify(s.vault.ID)
		if got := s.expectEvents(paused, "granted", "changed", "suspended"); got.Reason != grant.Paused {
			t.Errorf("a grant in the backup is suspended as %q, want %q", got.Reason, grant.Paused)
		}
		if got := s.expectEvents(lost, "granted", "suspended"); got.Reason != vault.Unauthorised {
			t.Errorf("a grant that the gate has lost is suspended as %q, want %q", got.Reason, vault.Unauthorised)
		}

		s.drain(s.vault)
		s.expectEvents(revoked, "granted", "revoked")
	})
}

// After a gate is restored, its grant feed repeats earlier entries. With the parameter rewind=short, it goes back only as far as
// entries may have been lost. The connector must send that parameter, or a new revocation would queue behind all the old
// receipts.
func TestGrantFeedRequestIncludesRewindParameter(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newStoppedFixture(t)
		var requests atomic.Int32
		s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, vault.PathNews) {
				requests.Add(1)
				if r.URL.Query().Get("rewind") != "short" {
					t.Errorf("the connector requested %s, want rewind=short", r.URL)
				}
			}
			s.vault.Gate.ServeHTTP(w, r)
		}))

		s.start()
		s.newCustomer(s.vault)
		s.drain(s.vault)
		if requests.Load() == 0 {
			t.Error("the connector has not read the news")
		}
	})
}

// crashingRows simulates a crash right after the second write has committed. The first write is made by customers.Open.
type crashingRows struct {
	storage.Rows
	writes atomic.Int64
}

func (*crashingRows) Exclusive() {}

func (d *crashingRows) Update(ctx context.Context, fn func(storage.Tx) error) error {
	killed := errors.New("killed")
	last := false
	err := d.Rows.Update(ctx, func(tx storage.Tx) error {
		if d.writes.Load() == 2 {
			return killed
		}
		spy := &spyTx{Tx: tx}
		err := fn(spy)
		if err == nil && (spy.wrote || d.writes.Load() == 0) {
			last = d.writes.Add(1) == 2
		}
		return err
	})

	if last {
		return killed
	}
	return err
}

// spyTx records whether a transaction has changed anything.
type spyTx struct {
	storage.Tx
	wrote bool
}

func (s *spyTx) Put(key string, value []byte) error {
	s.wrote = true
	return s.Tx.Put(key, value)
}
func (s *spyTx) Delete(key string) error {
	s.wrote = true
	return s.Tx.Delete(key)
}

func TestRepeatedCrashesDoNotLoseEvents(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		revoked, moved := s.newCustomer(s.vault), s.newCustomer(s.vault)
		s.stop()
		s.revoke(revoked)
		moved = s.replace(moved, s.NewVault(nil))
		accepted := s.acceptOffer(s.vault)

		// Restart the connector after each commit, until all five events are stored and delivered.
		crashes := 0
		for finished := false; !finished; crashes++ {
			if crashes == 100 {
				t.Fatal("a job repeats a write, and never gets further")
			}
			rows := &crashingRows{Rows: s.rows}
			c := s.startOn(rows)
			testkit.Eventually(t, "a crash, or the end", func() bool {
				finished = len(rogue.Must(c.store.ListEvents(s.Context(), "shop", "", 10))) >= 5 && !strings.Contains(s.dump(), "outbox/")
				return finished || rows.writes.Load() == 2
			})
			c.stop()
		}

		if crashes < 6 {
			t.Errorf("got %d crashes, want at least 6", crashes)
		}
		s.expectEvents(revoked, "granted", "revoked")
		s.expectEvents(moved, "granted", "replaced")
		s.expectEvents(accepted, "granted")
	})
}
