package company_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/vault"
)

func TestTokenIsRenewedAfterSystemSuspend(t *testing.T) {
	s := newScene(t)
	a := s.newAccess()
	var requests atomic.Int64
	editResponses(s.vault, vault.PathToken, func(status int, body []byte) (int, []byte) {
		requests.Add(1)
		return status, body
	})

	renewal := a.RenewalTime()
	*renewal = testkit.TimeAfterSuspend(t, *renewal, -72*time.Hour)
	rogue.Must(a.TokenSource(t.Context()).Token())
	if got := requests.Load(); got != 1 {
		t.Errorf("after a suspend: got %d token requests, want 1", got)
	}
}
