package lookup

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/limit"
)

// The pause is the product of the work's duration, the number of other requests in flight (at most 20), and the scheduler lag in
// whole lagUnits. It is capped at maxPause.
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
		s := Throttle{InFlight: func() int64 { return c.inFlight }}
		s.lag.Store(int64(c.lag))
		if got := s.pauseFor(c.work); got != c.wantPause {
			t.Errorf("%d in flight, lag %v: pauseFor(%v) = %v, want %v", c.inFlight, c.lag, c.work, got, c.wantPause)
		}
	}
}

// A page must hold its token while it pauses. Otherwise the next page would start at once, and the CPU would stay just as
// overloaded.
func TestThrottledPageHoldsSemaphoreWhilePausing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const work = time.Millisecond
		s := newPageLimiter()
		s.Throttle.InFlight = func() int64 { return 3 }
		s.Throttle.lag.Store(int64(lagUnit))
		began := time.Now()
		var pages sync.WaitGroup
		for range 2 {
			pages.Go(func() {
				err := s.renderPage(t.Context(), new(ThrottledPage), func(context.Context, *ThrottledPage) error {
					time.Sleep(work)
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			})
		}
		pages.Wait()

		// The pages run one after the other. Each page does one step of work. It then pauses for twice as long, because two other
		// requests are in flight.
		if took := time.Since(began); took != 2*3*work {
			t.Errorf("two pages took %v, want each to work for %v and pause for twice as long", took, work)
		}
	})
}

func TestCompressionIsThrottled(t *testing.T) {
	t.Parallel()
	s := NewResources(Config{}, slog.New(slog.DiscardHandler))
	consulted := false
	s.Throttle.InFlight = func() int64 {
		consulted = true
		return 1
	}

	p := s.newChunkCompressor("gzip", limit.ClientSource{})
	defer p.memory.Release()
	if _, err := p.compress(func(to compressor) error { return to.Close() }); err != nil || !consulted {
		t.Errorf("compression did not consult the throttle, or failed: %v", err)
	}
}
