package transport

import (
	"context"
	"io"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func unreached() FetchFailure {
	return FetchFailure{Record: io.EOF, Country: io.EOF, Began: time.Now()}
}

// halfOpen returns a breaker whose backoff has just ended, so that the next fetch is the probe.
func halfOpen(t *testing.T) *Breaker {
	b := NewCountryState(time.Now).Breaker
	for i := range BreakerThreshold {
		b.Admit(t.Context(), "keys", strconv.Itoa(i))
		b.ReportFetchResult("keys", strconv.Itoa(i), unreached())
	}
	time.Sleep(MinBackoff)
	return b
}

func TestHalfOpenBreakerBlocksCallersUntilProbeEnds(t *testing.T) {
	for name, c := range map[string]struct {
		ends               func(*Breaker)
		admitted, rejected int64
	}{
		"it succeeds":        {func(b *Breaker) { b.ReportFetchResult("keys", "0", FetchFailure{}) }, 5, 0},
		"it fails":           {func(b *Breaker) { b.ReportFetchResult("keys", "0", unreached()) }, 0, 5},
		"it is cancelled":    {func(*Breaker) {}, 1, 0},
		"the keys are newer": {func(b *Breaker) { b.enterScope("new keys") }, 5, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := halfOpen(t)
			done, err := b.Admit(t.Context(), "keys", "0")
			if err != nil {
				t.Fatal(err)
			}

			var admitted, rejected atomic.Int64
			for range 5 {
				go func() {
					if _, err := b.Admit(t.Context(), "keys", "other"); err == nil {
						admitted.Add(1)
					} else {
						rejected.Add(1)
					}
				}()
			}
			time.Sleep(5 * time.Second)
			if n := admitted.Load() + rejected.Load(); n > 0 {
				t.Errorf("%s: %d callers did not wait", name, n)
			}

			c.ends(b)
			done()
			synctest.Wait()
			if admitted.Load() != c.admitted || rejected.Load() != c.rejected {
				t.Errorf("%s: got %d admitted and %d rejected, want %d and %d", name, admitted.Load(), rejected.Load(), c.admitted, c.rejected)
			}
		})
	}
}

func TestOneFailingRecordDoesNotOpenBreaker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewCountryState(time.Now).Breaker
		var pause time.Duration
		for range 50 {
			if _, err := b.Admit(t.Context(), "keys", "bad"); err != nil || !b.IsClosed() {
				t.Fatalf("got %v, closed: %t; want a closed breaker", err, b.IsClosed())
			}
			pause = b.ReportFetchResult("keys", "bad", unreached())
			time.Sleep(pause)
		}
		if pause != MaxBackoff {
			t.Errorf("got a pause of %s, want %s", pause, MaxBackoff)
		}

		for range BreakerThreshold {
			time.Sleep(time.Hour)
			b.ReportFetchResult("keys", "bad", unreached())
		}
		if !b.IsClosed() {
			t.Error("rare lookups of the record have opened the breaker")
		}
	})
}

func TestWaitForHungProbeIsShorterUnderSteadyTraffic(t *testing.T) {
	const deadline = 5 * time.Second
	for name, c := range map[string]struct {
		quiet     time.Duration // between the last rejection and the probe
		meanwhile func(*CountryState)
		waits     time.Duration
	}{
		"steady traffic":     {MinBackoff, func(*CountryState) {}, SilentProbeTimeout},
		"after a quiet time": {5 * time.Second, func(*CountryState) {}, deadline},
		"the node responds":  {MinBackoff, func(c *CountryState) { c.Node("a").received(Ordinary) }, deadline},
		"the breaker closes": {MinBackoff, func(c *CountryState) { c.Breaker.ReportSuccess("keys") }, deadline},
	} {
		synctest.Test(t, func(t *testing.T) {
			country := NewCountryState(time.Now)
			for i := range BreakerThreshold {
				country.Breaker.Admit(t.Context(), "keys", strconv.Itoa(i))
				country.Breaker.ReportFetchResult("keys", strconv.Itoa(i), unreached())
			}
			country.Breaker.Admit(t.Context(), "keys", "rejected")
			time.Sleep(c.quiet)
			country.Breaker.Admit(t.Context(), "keys", "probe")

			began := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), deadline)
			defer cancel()
			ctx, stop := country.WithProbeTimeout(ctx, "keys", []string{"a"})
			defer stop()

			time.Sleep(time.Second)
			c.meanwhile(country)
			<-ctx.Done()
			if got := time.Since(began); got != c.waits {
				t.Errorf("%s: the caller waited %s, want %s", name, got, c.waits)
			}
		})
	}
}

func TestBreakerStillExpectsFailureAfterInconclusiveProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		breaker := NewCountryState(time.Now).Breaker
		for i := range BreakerThreshold {
			breaker.Admit(t.Context(), "keys", strconv.Itoa(i))
			breaker.ReportFetchResult("keys", strconv.Itoa(i), unreached())
		}
		breaker.Admit(t.Context(), "keys", "rejected")
		time.Sleep(MinBackoff)

		done, _ := breaker.Admit(t.Context(), "keys", "first probe")
		time.Sleep(2 * steadyGap)
		done()
		breaker.Admit(t.Context(), "keys", "second probe")

		if !breaker.expectsFailure("keys") {
			t.Error("callers wait for the second probe as after a quiet time")
		}
	})
}
