package coalition

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// A marker file beside the store records the last published period, so that the period is not published again after an old store
// is restored. The fixture starts in January 2027, with monthly tables.
func TestRestoredStoreDoesNotRepublishPeriod(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		backup := rogue.Must(os.ReadFile(s.file))
		restore := func() {
			s.must(s.config.Rows.Close())
			s.must(os.WriteFile(s.file, backup, 0o600))
			s.must(s.restart(nil))
		}

		s.nextPeriod(nil)
		restore()
		s.must(s.PollAndPublish(t.Context()))
		if s.servedTable() != "" || s.Status().Next != "2027-02" {
			t.Fatalf("after the restore: got the status %+v, want no second table for January and 2027-02 next", s.Status())
		}

		// If both the store and the marker file are lost, only the operator may publish the period.
		s.now = s.now.AddDate(0, 0, 10)
		rogue.Must(s.PublishTableNow(t.Context(), false)) // publishes February early
		s.must(os.Remove(s.Marker))
		backup = nil
		restore()
		s.now = s.Status().Due

		for range 2 {
			if s.PollAndPublish(t.Context()) == nil || s.servedTable() != "" || !strings.Contains(s.Status().Failure, "dcann coalition publish") {
				t.Fatalf("with an empty directory: got the status %+v, want no table and the advice to publish by hand", s.Status())
			}
			s.now = s.now.Add(s.Wait)
			s.must(s.restart(nil))
		}

		rogue.Must(s.PublishTableNow(t.Context(), false))
		s.nextPeriod(nil)
	})
}

func TestProxyFaultIsTreatedAsTemporaryReadFailure(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		_, g := s.addMember(s.vault, answer(0, 1))
		var proxy faultproxy.Proxy
		s.vault.SetHandler(proxy.WrapHandler(s.vault.Gate))
		for _, fault := range faultproxy.Faults {
			// Inject the fault at the first request, then at the second, and so on, until a read finishes without hitting the
			// fault.
			for at, hit := 0, true; hit; at++ {
				proxy.SetRule(faultproxy.Rule{Fault: fault, Skip: at, Lasting: true})
				got := s.read(t.Context(), &reading{at: member{g.Aud, g.Name}})
				_, hit = proxy.ClearRule()
				want := Counted
				if hit {
					want = Unreadable
				}
				if got != want {
					t.Errorf("%s at request %d: got the outcome %s, want %s", fault.Name, at+1, got, want)
				}
			}
		}
	})
}

func TestTableIsNotServedUntilItsPeriodIsRecorded(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.Marker += "/in no directory"
		if _, err := s.PublishTableNow(t.Context(), false); err == nil || s.servedTable() != "" {
			t.Fatalf("Publish with an unwritable marker: got %v and the table %q, want an error and no table", err, s.servedTable())
		}
		s.must(s.restart(nil))
		if s.servedTable() == "" || s.Status().Published != "2027-01" {
			t.Errorf("after a restart: got the status %+v, want the table of 2027-01 to be served", s.Status())
		}
	})
}

// countReads returns a counter of the requests for answer files at the fixture's vault.
func (s *fixture) countReads() *atomic.Int32 {
	reads := new(atomic.Int32)
	s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, compare.AnswerFile) {
			reads.Add(1)
		}
		s.vault.Gate.ServeHTTP(w, r)
	}))
	return reads
}

// listProviders makes Config.Providers return the fixture's vault and any additional providers, together with err.
func (s *fixture) listProviders(err error, more ...registry.ID) {
	s.Providers = func(context.Context) ([]registry.ID, error) {
		return slices.Concat(more, []registry.ID{s.vault.ID}), err
	}
}

// If the members cannot all be listed, the coalition waits for s.Wait before it publishes, however overdue the table is.
func TestTableIsDelayedIfMembersCannotBeListed(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.addMember(s.vault, answer(0, 0))
		unreachable := s.world.NewVault(nil)
		unreachable.SetHandler(http.HandlerFunc(gatetest.RespondUnavailable))
		gateDown := func() { s.listProviders(nil, unreachable.ID) }
		registryDown := func() { s.listProviders(errors.New("no node answers")) }

		for _, fault := range []func(){gateDown, registryDown} {
			fault()
			reads := s.countReads()
			s.now = s.Status().Due.Add(3 * s.Wait)
			_, err := s.PublishTableNow(t.Context(), false)
			if !errors.Is(err, registry.Unavailable) || s.PollAndPublish(t.Context()) == nil || reads.Load() != 0 {
				t.Fatalf("Publish: got %v after %d reads, want Unavailable, no read, and Step to fail too; status: %+v", err, reads.Load(), s.Status())
			}
			s.now = s.now.Add(s.Wait)
			s.must(s.PollAndPublish(t.Context()))
			s.expectPublished(map[GrantOutcome]int{Counted: 1})
		}
	})
}

func TestOnlyFailedReadsAreRetried(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		other := s.world.NewVault(nil)
		reason := atomic.Value{}
		s.listProviders(nil, other.ID)
		s.addMember(s.vault, answer(0, 0))
		s.addMember(other, answer(0, 0))
		other.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.HasSuffix(r.URL.Path, compare.AnswerFile) {
				other.Gate.ServeHTTP(w, r)
				return
			}
			w.Header().Set(vault.HeaderGate, "1")
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = w.Write([]byte(`{"reason":"` + reason.Load().(grant.Reason) + `"}`))
		}))

		reason.Store(grant.CountryUnreachable)
		reads := s.countReads()
		for range 3 {
			if _, err := s.PublishTableNow(t.Context(), false); !errors.Is(err, registry.Unavailable) || reads.Load() != 1 {
				t.Fatalf("Publish: got %v after %d reads of the other member, want Unavailable and 1 read", err, reads.Load())
			}
		}

		// A paused grant has the outcome ReadRefused, which does not delay the table.
		reason.Store(grant.Paused)
		rogue.Must(s.PublishTableNow(t.Context(), false))
		s.expectPublished(map[GrantOutcome]int{Counted: 1, ReadRefused: 1})
	})
}

// With MaxMembers = 1, only one of the two members can be counted. By joining, one person could displace the other and so change
// two of the table's counts. The noise hides a change in only one count, so the table must not be published.
func TestTableIsWithheldWhenMemberLimitIsExceeded(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.MaxMembers = 1
		s.addMember(s.vault, answer(0, 0))
		s.addMember(s.vault, answer(0, 1))
		s.now = s.Status().Due
		counted := s.now

		for range 3 {
			if err := s.PollAndPublish(t.Context()); err == nil || !strings.Contains(err.Error(), "raise --max-members") || s.Status().Published != "" {
				t.Fatalf("got %v, and the table %q, want none", err, s.Status().Published)
			}
			s.now = s.now.Add(s.Wait)
		}

		if got := s.Status().Count.Ended; !got.Equal(counted) {
			t.Errorf("the members were read again at %s, though no table could come of it", got)
		}
		s.must(s.restart(nil)) // resets MaxMembers to 100
		s.must(s.PollAndPublish(t.Context()))
		s.expectPublished(map[GrantOutcome]int{Counted: 2})
	})
}

// MaxMembers applies per vault. If one vault exceeds it, only a partial table, which omits that vault, can be published.
func TestVaultWithTooManyMembersIsLeftOutOfTable(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.MaxMembers = 1
		other := s.world.NewVault(nil)
		s.listProviders(nil, other.ID)
		s.addMember(s.vault, answer(0, 0))
		s.addMember(s.vault, answer(0, 1))
		s.addMember(other, answer(0, 2))
		if _, err := s.PublishTableNow(t.Context(), false); !errors.Is(err, registry.Unavailable) {
			t.Fatalf("got %v, want no table", err)
		}
		rogue.Must(s.PublishTableNow(t.Context(), true))
		s.expectPublished(map[GrantOutcome]int{Counted: 1, Unreadable: 1})
	})
}

func TestMemberOverLimitIsCountedOnceThereIsRoom(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.MaxMembers = 1
		p := s.world.NewPassport()
		wrong := s.storeAnswer(p, s.vault, "answer", answer(0, 0))
		wrong.Terms = &grant.Terms{URI: wrong.Terms.URI, S256: registry.DigestOf([32]byte{})}
		p.GiveGrant(s.vault, wrong)
		s.addMember(s.vault, answer(0, 2))
		s.now = s.Status().Due
		if err := s.PollAndPublish(t.Context()); err == nil { // this count drops the grant with the wrong terms
			t.Fatal("a table was published while a member had no room")
		}

		s.now = s.now.Add(recountAfter)
		s.must(s.PollAndPublish(t.Context()))
		s.expectPublished(map[GrantOutcome]int{Counted: 1})
		if got, gate := s.exactCounts(), s.Status().Gates[s.vault.ID]; got[2] != 1 || gate.Problem != "" {
			t.Errorf("got the cells %v and the gate's status %+v, want 1 in cell 2 and no problem", got, gate)
		}
	})
}

// answer(age, value) falls in cell 3*age + value, so the two members are in cells 0 and 4.
func TestMemberWhoMovesToFullGateIsNotDropped(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.MaxMembers = 1
		full := s.world.NewVault(nil)
		s.listProviders(nil, full.ID)
		s.addMember(full, answer(0, 0))
		alice, old := s.addMember(s.vault, answer(0, 1))
		moved := old.Successor(s.world.Now())
		moved.Aud = full.ID
		moved.Paths = s.storeAnswer(alice, full, "moved", answer(1, 1)).Paths
		rogue.Must(alice.SessionAt(s.vault).Replace(t.Context(), old.Name, alice.GiveGrant(full, moved)))
		for range 2 {
			if _, err := s.PublishTableNow(t.Context(), false); err == nil || !slices.Equal(s.exactCounts(), []int64{1, 0, 0, 0, 1, 0}) {
				t.Fatalf("got %v, and the cells %v, want no table, and both members", err, s.exactCounts())
			}
		}
	})
}

func TestCoalitionWarnsIfPeriodOutlastsIdentityLinks(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t, grant.LinkAsk{Kind: grant.LinkMobile})
		for every, want := range map[string]bool{"month": false, "quarter": true, "year": true} {
			var log bytes.Buffer
			s.config.Questions.Every = every
			s.config.Log = slog.New(slog.NewTextHandler(&log, nil))
			s.must(s.restart(nil))
			if strings.Contains(log.String(), "identity link") != want {
				t.Errorf("%s: got the log %q, want a warning: %t", every, &log, want)
			}
		}
	})
}
