package lookup

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/registry"
)

// newPageLimiter returns the minimal Resources that renderPage needs, with a single page token.
func newPageLimiter() *Resources {
	return &Resources{PageTokens: make(chan struct{}, 1), Limits: newLimits(Config{}, newMetrics(prometheus.NewRegistry()))}
}

// If a client disconnects while it waits for the semaphore, its page must not be rendered.
func TestCancelledPageRequestStopsWaitingForSemaphore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newPageLimiter()
		s.PageTokens <- struct{}{}
		ctx, hangUp := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- s.renderPage(ctx, new(ThrottledPage), nil) }()
		synctest.Wait()
		hangUp()
		if err := <-ended; !errors.Is(err, context.Canceled) || s.Limits.Pages.Used() != 0 {
			t.Errorf("got %v with %d pages waiting, want context.Canceled and 0", err, s.Limits.Pages.Used())
		}
	})
}

// A request that cannot acquire the page semaphore within 10 s fails with 503.
func TestQueuedPageRequestFailsAfterTenSeconds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newPageLimiter()
		s.PageTokens <- struct{}{}
		began := time.Now()
		err := s.renderPage(t.Context(), new(ThrottledPage), nil)
		if took := time.Since(began); took != 10*time.Second || registry.KindOf(err) != registry.Unavailable {
			t.Errorf("%v after %s, want a refusal as unavailable after 10 s", err, took)
		}
	})
}
