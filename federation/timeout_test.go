package federation_test

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// One of two sources never responds. RefreshQuickly, which commands use, gives up on it after 2 seconds. Refresh, which servers
// use, waits for the whole timeout. The test uses a fake clock.
func TestRefreshGivesUpOnUnresponsiveSource(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	synctest.Test(t, func(t *testing.T) {
		hang := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
		silent := memnet.Serve(t, http.HandlerFunc(hang)).URL
		for _, sources := range [][]string{{silent, string(fx.dir)}, {string(fx.dir), silent}} {
			f := rogue.Must(federation.NewFollower(federation.Config{
				Root:    fx.root,
				Dir:     federation.Dir(t.TempDir()),
				Sources: sources,
				Now:     fx.clock,
			}))

			f.SetTransport(memnet.Transport())
			wantDuration := func(refresh func(context.Context) error, want time.Duration) {
				began := time.Now()
				if err := refresh(t.Context()); err != nil || time.Since(began) != want {
					t.Errorf("sources %v: got error %v after %s, want success after %s", sources, err, time.Since(began), want)
				}
			}

			wantDuration(f.RefreshQuickly, 2*time.Second)
			wantDuration(f.Refresh, federation.DefaultTimeout)
		}
	})
}

func TestFollowerBacksOffOnlyAfter429(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	for status, want := range map[int]int64{http.StatusTooManyRequests: 3, http.StatusBadGateway: 12} {
		synctest.Test(t, func(t *testing.T) {
			var requests atomic.Int64
			host := memnet.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				requests.Add(1)
				w.WriteHeader(status)
			}))
			f := rogue.Must(federation.NewFollower(federation.Config{
				Root:    fx.root,
				Dir:     federation.Dir(t.TempDir()),
				Sources: []string{host.URL, string(fx.dir)},
				Now:     fx.clock,
			}))
			f.SetTransport(memnet.Transport())

			ctx, cancel := context.WithTimeout(t.Context(), 59*time.Second)
			defer cancel()
			refreshes := 0
			f.Run(ctx, 5*time.Second, func(error) { refreshes++ })
			if got := requests.Load(); got != want || refreshes != 12 {
				t.Errorf("status %d: got %d requests and %d refreshes in a minute, want %d and 12", status, got, refreshes, want)
			}
		})
	}
}

func TestFollowerWithoutZoneBacksOffAfter429(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	synctest.Test(t, func(t *testing.T) {
		var requests atomic.Int64
		host := memnet.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.WriteHeader(http.StatusTooManyRequests)
		}))
		f := rogue.Must(federation.NewFollower(federation.Config{Root: fx.root, Dir: federation.Dir(t.TempDir()), Sources: []string{host.URL}}))
		f.SetTransport(memnet.Transport())

		ctx, cancel := context.WithTimeout(t.Context(), 59*time.Second)
		defer cancel()
		f.Run(ctx, time.Minute, func(error) {})
		if got := requests.Load(); got != 3 {
			t.Errorf("got %d requests in a minute, want 3", got)
		}
	})
}
