package updates_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wire"
)

func TestDeactivationIsDetectedAfterRegistryRestore(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		deactivated, active := s.newCustomer(s.vault), s.newCustomer(s.vault)
		s.AdvanceClock(11 * time.Second) // let the checks scheduled by the sign-in become due
		s.awaitJobs()

		// A restored registry rejects the connector's cursor, so the connector receives no event for the deactivation.
		deactivated.Deactivate()
		s.feed <- func(w http.ResponseWriter, _ *http.Request) { rogue.WriteProblem(w, registry.Conflict) }
		s.expectEvents(deactivated, "granted", "signed-out", "suspended")
		s.announce(active.ID) // returns once the connector has reconnected to the event stream
		s.awaitJobs()
		s.expectEvents(active, "granted")
	})
}

// The fixture's grants let the company keep data for 30 days. That period starts when the registry announces the passport's
// deactivation, even while the vault is down. Each call of expectEvents lists all of a customer's events so far.
func TestFinalDeactivationSetsDeletionDeadline(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)
		s.AdvanceClock(11 * time.Second) // let the checks scheduled by the sign-in become due
		s.awaitJobs()

		takeDown(s.vault)
		h.Deactivate()
		s.announce(h.ID)
		got := s.expectEvents(h, "granted", "signed-out", "suspended")
		if got.Reason != grant.PassportInactive || got.DeleteBy.Sub(s.Now()).Round(time.Hour) != 30*24*time.Hour {
			t.Errorf("after the deactivation: got the event %+v, want PassportInactive and deletion in 30 days", got)
		}
		s.awaitJobs()

		// Simulate a recovery, by applying the passport's record from before the deactivation.
		job := customers.Job{Subject: wire.Subject(h.ID.Subject()).String()}
		rogue.Must(0, s.store.JobQueue().ApplyPassportStatus(s.Context(), job, customers.PassportStatus{Party: grant.Party{Record: &h.Record.Record}}, s.Now()))
		if got := s.expectEvents(h, "granted", "signed-out", "suspended", "resumed"); !got.DeleteBy.IsZero() {
			t.Errorf("after the recovery: got the event %+v, want no DeleteBy", got)
		}
	})
}

func TestDeletionDeadlineIsUnsetUntilDeactivationIsFinal(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)
		weaker := testkit.Key()
		h.Rotation = append(h.Rotation, weaker.Public().Multikey())
		h.PublishChanges()
		s.AdvanceClock(11 * time.Second) // let the checks scheduled by the sign-in become due
		s.awaitJobs()

		h.DeactivateWithKey(weaker)
		s.announce(h.ID)
		if got := s.expectEvents(h, "granted", "signed-out", "suspended"); !got.DeleteBy.IsZero() {
			t.Errorf("after the deactivation: got the event %+v, want no DeleteBy", got)
		}

		s.passAtGates(73 * time.Hour)
		if got := s.expectEvents(h, "granted", "signed-out", "suspended", "suspended"); got.DeleteBy.IsZero() {
			t.Errorf("once it is final: got the event %+v, want a DeleteBy", got)
		}
	})
}
