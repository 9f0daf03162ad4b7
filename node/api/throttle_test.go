package api

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// After long work, a request pauses for: the work's duration × the number of other requests in flight (at most 20) × the
// whole lagUnits of scheduler lag. The pause is at most maxPause.
func TestThrottlePauseGrowsWithSchedulerLag(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		inFlight             int64
		lag, work, wantPause time.Duration
	}{
		{100, 0, time.Second, 0},
		{100, lagUnit - 1, time.Second, 0}, // too little lag to pause
		{100, lagUnit, time.Millisecond, 20 * time.Millisecond},
		{100, 3 * lagUnit, time.Millisecond, 60 * time.Millisecond},
		{100, time.Minute, time.Millisecond, maxPause},
		{3, lagUnit, time.Millisecond, 2 * time.Millisecond}, // only two other requests
		{1, time.Minute, time.Second, 0},                     // no other request
		{0, time.Minute, time.Second, 0},
	} {
		s := throttle{inFlight: func() int64 { return c.inFlight }}
		s.lag.Store(int64(c.lag))
		if got := s.pauseFor(c.work); got != c.wantPause {
			t.Errorf("%d in flight, lag %v: pauseFor(%v) = %v, want %v", c.inFlight, c.lag, c.work, got, c.wantPause)
		}
	}
}

// TestThrottledPageKeepsItsToken checks that a page pauses before it gives up its token. Otherwise the next page
// would begin at once, and the processors would stay as overloaded as before.
func TestThrottledPageKeepsItsToken(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const work = time.Millisecond
		s := newPageLimiter()
		s.throttle.inFlight = func() int64 { return 3 }
		s.throttle.lag.Store(int64(lagUnit))
		began := time.Now()
		var pages sync.WaitGroup
		for range 2 {
			pages.Go(func() {
				err := s.renderPage(t.Context(), new(page), func(context.Context, *page) error {
					time.Sleep(work)
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			})
		}
		pages.Wait()

		// The pages run one after the other. Each works once, and pauses once for each of the two other requests.
		if took := time.Since(began); took != 2*3*work {
			t.Errorf("two pages took %v, want each to work for %v and pause for twice as long", took, work)
		}
	})
}

// TestLongWorkIsThrottled checks that each kind of work that can wait asks the throttle whether it must pause.
func TestLongWorkIsThrottled(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})

		// The throttle calls inFlight whenever it is consulted, so the test counts these calls.
		var throttleCalls atomic.Int64
		f.throttle.inFlight = func() int64 {
			throttleCalls.Add(1)
			return 1
		}

		eventsPath := wire.EventsPath(wire.Cursor{}, 0, false)
		for _, c := range []struct{ work, method, path, body string }{
			{"a page of organisations", "GET", wire.PathOrganisations, ""},
			{"events", "GET", eventsPath, ""},
			{"a batch of identifiers", "POST", wire.PathResolve, `["did:example:1"]`},
		} {
			before := throttleCalls.Load()
			f.doUnchecked(c.method, c.path, []byte(c.body), "Content-Type", "application/json", "Accept-Encoding", "identity").want(t, http.StatusOK)
			if throttleCalls.Load() == before {
				t.Errorf("rendering %s did not consult the throttle", c.work)
			}
		}

		p := f.newChunkCompressor("gzip", limit.Source{})
		defer p.memory.Release()
		before := throttleCalls.Load()
		_, err := p.compress(func(to compressor) error { return to.Close() })
		if err != nil || throttleCalls.Load() == before {
			t.Errorf("compression did not consult the throttle, or failed: %v", err)
		}
	})
}
