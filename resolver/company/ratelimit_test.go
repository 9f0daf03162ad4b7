package company

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

func TestWaitForRateLimitIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for asked, want := range map[time.Duration]time.Duration{5 * time.Second: 5 * time.Second, 1e5 * time.Hour: time.Minute} {
			began := time.Now()
			again := waitedForRateLimit(t.Context(), &grant.Error{Reason: vault.RateLimited, RetryAfter: asked})
			if got := time.Since(began); !again || got != want {
				t.Errorf("Retry-After %s: waited %s, and retries: %t; want a retry after %s", asked, got, again, want)
			}
		}
	})
}
