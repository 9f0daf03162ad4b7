package news_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/apps/connector/customers"
	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wire"
)

func TestSignOutIsDetectedAfterRegistryRestore(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t)
		gone, stays := s.customer(s.vault), s.customer(s.vault)
		s.Pass(11 * time.Second) // past the checks that follow a sign-in
		s.settle()

		// A restored registry refuses the connector's cursor, so no event announces the deactivation.
		gone.Deactivate()
		s.feed <- func(w http.ResponseWriter, _ *http.Request) { rogue.Refuse(w, registry.Conflict) }
		s.expect(gone, "granted", "signed-out", "suspended")
		s.announce(stays.ID) // the connector follows the events again
		s.settle()
		s.expect(stays, "granted")
	})
}

func TestDeactivationSetsDeleteByAndRecoveryClearsIt(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t)
		h := s.customer(s.vault)
		s.Pass(11 * time.Second) // past the checks that follow a sign-in
		s.settle()

		kill(s.vault)
		h.Deactivate()
		s.announce(h.ID)
		got := s.expect(h, "granted", "signed-out", "suspended")
		if got.Reason != grant.PassportInactive || got.DeleteBy.Sub(s.Now()).Round(time.Hour) != 30*24*time.Hour {
			t.Errorf("after the deactivation: got the event %+v, want PassportInactive and deletion in 30 days", got)
		}
		s.settle()

		// Run the job with the active record, as after a recovery.
		job := customers.Job{Subject: wire.Subject(h.ID.Subject()).String()}
		rogue.Must(0, s.store.Jobs().SignOut(s.Context(), job, grant.Party{Record: &h.Record.Record}, s.Now()))
		if got := s.expect(h, "granted", "signed-out", "suspended", "resumed"); !got.DeleteBy.IsZero() {
			t.Errorf("after the recovery: got the event %+v, want no DeleteBy", got)
		}
	})
}
