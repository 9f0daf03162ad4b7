package updates_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// revokeUnseenSuccessor stops the connector, deposits a successor grant at a new vault, and revokes the successor. It returns the
// new vault. The old vault still honours the original grant, as after an abandoned move.
func (s *fixture) revokeUnseenSuccessor(h *holder) *gatetest.Vault {
	s.expectEvents(h, "granted")
	s.stop()

	next := s.NewVault(nil)
	s.revoke(s.move(h, next))
	s.ExpireCaches() // makes the old gate query the registry again too
	return next
}

// learnFrom starts the connector, and lets it process a vault's grant feed for two minutes of virtual time.
func (s *fixture) learnFrom(v *gatetest.Vault) {
	s.start()
	s.notify(v.ID)
	time.Sleep(2 * time.Minute)
}

func (s *fixture) hasEndGrantJob() bool {
	return strings.Contains(s.dump(), string(customers.EndGrant))
}

func staySilent(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func hangUp(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func limitRate(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTooManyRequests) }

func badGateway(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }

func TestGrantSurvivesAbandonedMoveDuringOutage(t *testing.T) {
	outages := map[string]func(*fixture, *holder){
		"no proof of the holder":   func(s *fixture, h *holder) { s.World.SetLookupFault(h.ID, gatetest.RespondUnavailable) },
		"no proof of the provider": func(s *fixture, h *holder) { s.World.SetLookupFault(h.vault.ID, gatetest.RespondUnavailable) },
		"silent registry":          func(s *fixture, h *holder) { s.World.SetLookupFault(h.ID, staySilent) },
		"lying registry":           func(s *fixture, h *holder) { s.World.SetLookupFault(h.ID, gatetest.RespondNotFoundWithoutProof) },
		"rate limit":               func(_ *fixture, h *holder) { h.vault.SetHandler(http.HandlerFunc(limitRate)) },
		"silent vault":             func(_ *fixture, h *holder) { h.vault.SetHandler(http.HandlerFunc(staySilent)) },
	}

	for name, begin := range outages {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := newFixture(t)
				h := s.newCustomer(s.vault)
				next := s.revokeUnseenSuccessor(h)

				begin(s, h)
				s.learnFrom(next)
				s.expectEvents(h, "granted")
				if !s.hasEndGrantJob() {
					t.Fatal("no job is left to ask the old vault again")
				}

				s.World.SetLookupFault(h.ID, nil)
				s.World.SetLookupFault(h.vault.ID, nil)
				h.vault.SetHandler(h.vault.Gate)
				testkit.RetryUntilOKWithin(t, 2*time.Minute, testkit.ConditionAsErrorFunc("the job has ended", func() bool { return !s.hasEndGrantJob() }))
				s.expectEvents(h, "granted")
				s.expectReadable(h)
			})
		})
	}
}

func TestSuccessorRevocationIsReportedWithoutOldVault(t *testing.T) {
	endings := map[string]func(*fixture){
		"broken connection":       func(s *fixture) { s.vault.SetHandler(http.HandlerFunc(hangUp)) },
		"proxy without a gate":    func(s *fixture) { s.vault.SetHandler(http.HandlerFunc(badGateway)) },
		"another provider's gate": func(s *fixture) { s.vault.SetHandler(s.NewVault(nil).Gate) },
		"inactive provider":       func(s *fixture) { s.vault.PublishAccreditation(registry.OrgSuspended, 1) },
	}

	for name, end := range endings {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := newFixture(t)
				h := s.newCustomer(s.vault)
				next := s.revokeUnseenSuccessor(h)

				end(s)
				s.learnFrom(next)
				if _, err := s.access(h); !errors.Is(err, grant.Revoked) {
					t.Errorf("access: got %v, want the reason revoked", err)
				}
			})
		})
	}
}

// The old vault keeps failing, so the successor's revocation cannot be confirmed there. After about a day of retries, the
// connector must revoke the permission anyway, and date the deletion deadline from the original revocation.
func TestLongOutageDoesNotPostponeDeletionDeadline(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)
		next := s.revokeUnseenSuccessor(h)
		revoked := s.Now()

		h.vault.SetHandler(http.HandlerFunc(limitRate))
		s.AdvanceClock(2 * day) // the connector's downtime does not count towards the wait
		s.learnFrom(next)

		var waited time.Duration
		for s.hasEndGrantJob() && waited < 2*day {
			s.AdvanceClock(30 * time.Minute)
			waited += 30 * time.Minute
			s.awaitJobs()
		}
		if waited < day || waited > 30*time.Hour {
			t.Errorf("the connector has asked the old vault for %s, want about a day", waited)
		}

		got := s.expectEvents(h, "granted", "revoked")
		if got.DeleteBy.Sub(revoked.Add(30*day)).Abs() > time.Hour {
			t.Errorf("delete by %s, want 30 days after %s", got.DeleteBy, revoked)
		}

		s.stop()
		if !strings.Contains(s.log.String(), "on another vault's word") {
			t.Errorf("the log has no warning:\n%s", &s.log)
		}
	})
}
