package company

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

func TestWaitForRateLimitIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for asked, want := range map[time.Duration]time.Duration{5 * time.Second: 5 * time.Second, 1e5 * time.Hour: time.Minute} {
			began := time.Now()
			refusals := []error{&grant.Error{Reason: vault.RateLimited, RetryAfter: asked}, nil}
			err := retry.Run(t.Context(), whileRateLimited, func() error {
				next := refusals[0]
				refusals = refusals[1:]
				return next
			})
			if got := time.Since(began); err != nil || got != want {
				t.Errorf("Retry-After %s: got %v after %s, want a retry after %s", asked, err, got, want)
			}
		}
	})
}
