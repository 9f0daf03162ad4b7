package coalition

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// The fixture's table has 2 age ranges and 3 value ranges, so answer(age, value) falls in cell 3*age + value. The nextPeriod
// helper ends the month, and checks how many members had each outcome.
func TestOneValidAnswerIsCountedPerPassport(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.addMember(s.vault, answer(1, 2))

		// Four bad answers: an age out of range, a value out of range, no file, and an oversized file.
		for _, bad := range []string{answer(2, 0), answer(0, -1), "", answer(0, 0) + strings.Repeat(" ", compare.MaxAnswerSize)} {
			s.addMember(s.vault, bad)
		}

		// One passport answers twice, and only its newer grant is counted.
		twice, _ := s.addMember(s.vault, answer(0, 0))
		newer := s.storeAnswer(twice, s.vault, "second", answer(0, 1))
		newer.Iat++
		twice.GiveGrant(s.vault, newer)

		other := s.world.NewPassport()
		terms := s.storeAnswer(other, s.vault, "answer", answer(0, 0))
		terms.Terms = &grant.Terms{URI: terms.Terms.URI, S256: registry.DigestOf([32]byte{})} // not the hash of the coalition's questions
		other.GiveGrant(s.vault, terms)

		deactivated, _ := s.addMember(s.vault, answer(0, 0))
		deactivated.Deactivate()

		s.must(s.PollAndPublish(t.Context()))
		if s.servedTable() != "" {
			t.Fatal("there is a table before the end of the period")
		}

		s.nextPeriod(map[GrantOutcome]int{Counted: 2, BadAnswer: 4, DuplicateGrant: 1, WrongTerms: 1, ReadRefused: 1})
		if got := s.exactCounts(); !slices.Equal(got, []int64{0, 1, 0, 0, 0, 1}) {
			t.Errorf("got the cells %v, want [0 1 0 0 0 1]", got)
		}

		q := rogue.Must(compare.ParseQuestions(s.get(compare.PathQuestions).Body.Bytes()))
		if table, err := q.VerifyTable(s.servedTable(), s.self.ID, &s.self.Record.Record); err != nil || table.Period != "2027-01" {
			t.Errorf("VerifyTable = %+v, %v, want the table of 2027-01", table, err)
		}
		if stored := rogue.Must(os.ReadFile(s.file)); bytes.Contains(stored, []byte(twice.ID)) || bytes.Contains(stored, []byte(`"age"`)) {
			t.Error("the store has a passport or an answer")
		}
	})
}

func TestNoiseIsAddedToEveryTableCell(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		noisy := make([]bool, s.Questions.TableCellCount())
		for i := 0; i < 60 && slices.Contains(noisy, false); i++ { // a cell gets zero noise 60 times with probability 3^-60
			s.nextPeriod(nil)
			for cell, n := range rogue.Must(s.Questions.VerifyTable(s.servedTable(), s.self.ID, &s.self.Record.Record)).Counts {
				noisy[cell] = noisy[cell] || n != 0
			}
		}
		if slices.Contains(noisy, false) {
			t.Errorf("got noise in the cells %v, want it in all", noisy)
		}
	})
}

func TestRevokedGrantIsExcludedFromNextTable(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		alice, first := s.addMember(s.vault, answer(0, 0))
		bob, second := s.addMember(s.vault, answer(0, 1))
		s.nextPeriod(map[GrantOutcome]int{Counted: 2})
		rogue.Must(alice.SessionAt(s.vault).Revoke(t.Context(), first.Name))
		s.nextPeriod(map[GrantOutcome]int{Counted: 1})

		var once sync.Once // Bob revokes just after his answer is read
		s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			s.vault.Gate.ServeHTTP(w, r)
			if strings.HasSuffix(r.URL.Path, compare.AnswerFile) {
				once.Do(func() { rogue.Must(bob.SessionAt(s.vault).Revoke(t.Context(), second.Name)) })
			}
		}))

		s.nextPeriod(map[GrantOutcome]int{GrantEnded: 1})
		if gates := s.Status().Gates; len(gates) != 0 {
			t.Errorf("after both revocations: got the gates %v, want none", gates)
		}

		before := s.Status().Published
		s.now = s.Status().Due
		if err := s.PollGatesNow(t.Context()); err != nil || !s.Status().Polled.Equal(s.now) || s.Status().Published != before {
			t.Errorf("PollNow: got %v and the status %+v, want a poll at %v and no new table", err, s.Status(), s.now)
		}
	})
}

func TestMembersAtUnconfiguredProvidersAreCounted(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		second, third := s.world.NewVault(nil), s.world.NewVault(nil)

		// The coalition learns of the second vault from a member's move.
		alice, old := s.addMember(s.vault, answer(0, 0))
		moved := old.Successor(s.world.Now())
		moved.Aud = second.ID
		moved.Paths = s.storeAnswer(alice, second, "moved", answer(1, 1)).Paths
		rogue.Must(alice.SessionAt(s.vault).Replace(t.Context(), old.Name, alice.GiveGrant(second, moved)))

		// The coalition learns of the third vault from the redirect of a member who joins.
		_, g := s.addMember(third, answer(1, 2))
		link := s.request().Approved(g)
		for address, want := range map[string]int{
			link:                                200,
			link + "x":                          400,
			pathJoined:                          400,
			pathJoined + "?error=access_denied": 200,
		} {
			if got := s.get(address); got.Code != want {
				t.Errorf("GET %s: got %d %s, want %d", address, got.Code, got.Body, want)
			}
		}

		s.nextPeriod(map[GrantOutcome]int{Counted: 2})
		s.nextPeriod(map[GrantOutcome]int{Counted: 2})
		if got, gates := s.exactCounts(), s.Status().Gates; !slices.Equal(got, []int64{0, 0, 0, 0, 1, 1}) || gates[s.vault.ID].Members != 0 {
			t.Errorf("got the cells %v and the gates %v, want [0 0 0 0 1 1] and no member at the first vault", got, gates)
		}

		// After a renewal, the receipts list both grants, but the member is counted only once.
		renewed := alice.GiveGrant(second, moved)
		rogue.Must(alice.SessionAt(second).Replace(t.Context(), renewed.Name, alice.GiveGrant(second, renewed.Successor(s.world.Now()))))
		s.must(s.PollAndPublish(t.Context()))
		if got := s.exactCounts(); !slices.Equal(got, []int64{0, 0, 0, 0, 1, 1}) {
			t.Errorf("after a renewal: got the cells %v, want [0 0 0 0 1 1]", got)
		}
	})
}

// Three members join: one with an identity link from an active attestor (Counted), one with a link from a suspended attestor
// (ReadRefused), and one without a link (WrongTerms).
func TestMemberWithoutValidIdentityLinkIsNotCounted(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t, grant.LinkAsk{Kind: grant.LinkMobile})
		good := s.world.NewAttestor("good.example")
		suspended := s.world.NewAttestor("bad.example")
		for _, attestor := range []*gatetest.Organisation{&good, &suspended, nil} {
			p := s.world.NewPassport()
			c := s.storeAnswer(p, s.vault, "answer", answer(0, 0))
			if attestor != nil {
				jwt, _, _ := strings.Cut(attestor.AttestMobileNumber(p).Text(), "~")
				c.Links = []string{jwt + "~"}
			}
			p.GiveGrant(s.vault, c)
		}

		suspended.PublishAccreditation(registry.OrgSuspended, 1)
		s.nextPeriod(map[GrantOutcome]int{Counted: 1, WrongTerms: 1, ReadRefused: 1})
	})
}

func TestPublishWaitsForUnreachableGate(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		unreachable := s.world.NewVault(nil)
		s.addMember(s.vault, answer(0, 0))
		_, g := s.addMember(unreachable, answer(0, 1))
		s.get(s.request().Approved(g))
		s.nextPeriod(map[GrantOutcome]int{Counted: 2})

		// expectDelayed takes the gate down at the end of a period, and checks that no table appears.
		expectDelayed := func() {
			t.Helper()
			before := s.servedTable()
			unreachable.SetHandler(http.HandlerFunc(gatetest.RespondUnavailable))
			s.now = s.Status().Due
			if err := s.PollAndPublish(t.Context()); err == nil || s.servedTable() != before || s.Status().Gates[unreachable.ID].Problem == "" {
				t.Fatalf("Step with a gate down: got %v and the status %+v, want an error, the gate's problem and no new table", err, s.Status())
			}
			if _, err := s.PublishTableNow(t.Context(), false); !errors.Is(err, registry.Unavailable) || s.servedTable() != before {
				t.Fatalf("Publish with a gate down: got %v, want Unavailable and no new table", err)
			}
		}

		// The gate recovers before Config.Wait has passed.
		expectDelayed()
		unreachable.SetHandler(unreachable.Gate)
		s.now = s.now.Add(recountAfter)
		s.must(s.PollAndPublish(t.Context()))
		s.expectPublished(map[GrantOutcome]int{Counted: 2})

		// The gate stays down for longer than Config.Wait.
		expectDelayed()
		s.now = s.now.Add(s.Wait)
		s.must(s.PollAndPublish(t.Context()))
		s.expectPublished(map[GrantOutcome]int{Counted: 1, Unreadable: 1})
	})
}

func TestReadIsRetriedAtBusyGate(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.addMember(s.vault, answer(0, 0))
		s.addMember(s.vault, answer(0, 1))
		var reads atomic.Int32
		s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, compare.AnswerFile) && reads.Add(1) == 1 {
				gatetest.RespondUnavailable(w, r)
				return
			}
			s.vault.Gate.ServeHTTP(w, r)
		}))
		s.nextPeriod(map[GrantOutcome]int{Counted: 2})
	})
}

func TestSuspendedCoalitionPublishesNothing(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.self.PublishAccreditation(registry.OrgSuspended, 1)
		s.now = s.now.AddDate(0, 1, 0)
		if err := s.PollAndPublish(t.Context()); !errors.Is(err, grant.GranteeInactive) || s.servedTable() != "" || s.Status().Problem == "" {
			t.Errorf("Step: got %v and the status %+v, want GranteeInactive, a problem and no table", err, s.Status())
		}
	})
}

// No period gets a second table, whatever happens to the clock or the questions. The fixture starts on 20 January 2027, with
// monthly tables.
func TestPeriodIsNeverPublishedTwice(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		rogue.Must(s.PublishTableNow(t.Context(), false))
		first := s.servedTable()
		for _, at := range []time.Time{s.now, s.now.AddDate(-1, 0, 0), s.now} { // the clock jumps back a year
			s.now = at
			s.must(s.restart(nil))
			if _, err := s.PublishTableNow(t.Context(), true); !errors.Is(err, registry.Conflict) {
				t.Fatalf("second Publish at %s: got %v, want Conflict", at, err)
			}
		}

		s.now = s.now.AddDate(0, 0, 15)
		s.must(s.PollAndPublish(t.Context()))
		if s.servedTable() != first {
			t.Error("the end of a period that was published early has a table of its own")
		}

		s.now = s.now.AddDate(0, 3, 0) // three months of downtime
		s.must(s.PollAndPublish(t.Context()))
		s.must(s.PollAndPublish(t.Context()))
		if got := s.Status(); got.Published != "2027-04" || got.Next != "2027-05" {
			t.Errorf("after three months of downtime: got the status %+v, want 2027-04 published and 2027-05 next", got)
		}

		s.config.Questions.Every = "quarter" // Q2 overlaps April, which is already published
		s.must(s.restart(nil))
		if got := s.Status(); got.Next != "2027-Q3" || s.servedTable() != "" {
			t.Errorf("with other questions: got %+v, and the table %q, want 2027-Q3 next and no table", got, s.servedTable())
		}
	})
}

// crashingRows simulates a crash just before or just after a commit. All later updates fail.
type crashingRows struct {
	storage.Rows
	// The field "left" is the number of crash points to pass before crashing. Each commit has two crash points.
	left    *int
	observe func() // called at each crash point
	ended   bool
}

var errCrashed = errors.New("the process has ended")

func (d *crashingRows) Update(ctx context.Context, fn func(storage.Tx) error) error {
	crashesNow := func() bool {
		d.observe()
		*d.left--
		d.ended = d.ended || *d.left < 0
		return d.ended
	}

	err := d.Rows.Update(ctx, func(t storage.Tx) error {
		if err := fn(t); err != nil || !crashesNow() {
			return err
		}
		return errCrashed
	})

	if err == nil && crashesNow() {
		return errCrashed
	}
	return err
}

// Each iteration uses a new period, and crashes the coalition at the next crash point: just before or just after one of the
// period's commits.
func TestCrashCannotPublishTwoTablesForOnePeriod(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.addMember(s.vault, answer(0, 0))
		for point, crashed := 0, true; crashed; point++ {
			s.now = s.Status().Due
			s.addMember(s.vault, "") // gives each poll something to commit
			before := s.servedTable()
			seen := map[string]bool{}
			left := point
			observe := func() { seen[s.servedTable()] = true }
			s.must(s.restart(func(rows storage.Rows) storage.Rows { return &crashingRows{Rows: rows, left: &left, observe: observe} }))
			period := s.Status().Next
			crashed = errors.Is(s.PollAndPublish(t.Context()), errCrashed)

			for range 2 {
				observe()
				s.must(s.restart(nil))
				observe()
				s.must(s.PollAndPublish(t.Context()))
			}

			observe()
			delete(seen, before)
			if len(seen) != 1 || s.Status().Published != period {
				t.Fatalf("crash at point %d: %d tables of %s were served, want 1; status: %+v", point, len(seen), period, s.Status())
			}
			if !crashed && point < 4 {
				t.Fatalf("a period has only %d points to crash at, want at least 4", point)
			}
			s.now = s.Status().Due.Add(-time.Hour)
		}
	})
}

func TestStatusShowsGateWithTooManyMembers(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.MaxMembers = 1
		s.addMember(s.vault, answer(0, 0))
		s.addMember(s.vault, answer(0, 0))
		s.must(s.PollAndPublish(t.Context()))
		if got := s.Status().Gates[s.vault.ID]; got.Members != 1 || !strings.Contains(got.Problem, "--max-members") {
			t.Errorf("got the gate's status %+v, want 1 member and a problem that names --max-members", got)
		}
	})
}

func TestCoalitionRejectsForeignOrNewerStore(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		for want, h := range map[string]head{"newer release": {V: format + 1}, "another directory": {V: format, Coalition: s.vault.ID}} {
			s.must(s.config.Rows.Update(t.Context(), func(tx storage.Tx) error { return storage.PutJSON(tx, keyHead, h) }))
			if err := s.restart(nil); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	})
}
