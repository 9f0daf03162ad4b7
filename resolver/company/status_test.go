package company_test

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// The shared test vectors cover the decision logic of Status. These tests add two things that are specific to Go: contexts, and
// Grant values that lack their signed text.

func silence(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

// wantState calls Status with a deadline of a second.
func (s *scene) wantState(want company.State, g *grant.Grant) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), time.Second)
	defer cancel()
	if got, err := s.company.Status(ctx, g); err != nil || got.State != want {
		s.Errorf("got %q (%s) and the error %v, want %s", got.State, got.Reason, err, want)
	}
}

// waitAnHour advances the clock until all cached records have expired.
func (s *scene) waitAnHour() {
	time.Sleep(time.Hour)
	s.AdvanceClock(0)
}

func TestGrantIsPausedWhileVaultHangs(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := cachingScene(t, memnet.Transport())
		g := s.newAccess().Grant()
		s.wantState(company.Active, g)

		s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_ = r.ParseForm() // the server notices a closed connection only after the body is read
			silence(w, r)
		}))
		s.wantState(company.Paused, g)

		cancelled, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		if _, err := s.company.Status(cancelled, g); !errors.Is(err, context.Canceled) {
			t.Errorf("after a cancellation: got the error %v, want context.Canceled", err)
		}

		passed, cancel := context.WithTimeout(t.Context(), 0)
		defer cancel()
		if got, err := s.company.Status(passed, g); err == nil {
			t.Errorf("with a deadline that has already passed: got %s, want an error", got.State)
		}

		s.alice.Deactivate()
		s.waitAnHour()
		s.wantState(company.Ended, g)
	})
}

func TestRevocationIsDetectedWhilePassportLookupHangs(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := cachingScene(t, memnet.Transport())
		g := s.newAccess().Grant()
		s.noError(errOf(s.alice.SessionAt(s.vault).Revoke(t.Context(), g.Name)))

		s.World.SetLookupFault(s.alice.ID, silence)
		s.waitAnHour()
		s.wantState(company.Ended, g)

		s.World.SetLookupFault(s.shop.ID, gatetest.RespondUnavailable)
		s.waitAnHour()
		s.wantReason(grant.CountryUnreachable, errOf(s.company.Status(t.Context(), g)))
	})
}

func TestStatusRejectsNilOrIncompleteGrant(t *testing.T) {
	s := newScene(t)
	g := s.newAccess().Grant()
	s.wantReason(vault.Invalid, errOf(s.company.Status(t.Context(), nil)))
	s.wantReason(vault.Invalid, errOf(s.company.Status(t.Context(), &grant.Grant{Name: g.Name, Content: grant.Content{Grantee: g.Grantee}})))
	s.wantState(company.Active, &grant.Grant{Name: g.Name, Content: g.Content})
}
