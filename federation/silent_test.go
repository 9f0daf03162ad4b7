package federation_test

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

func TestRefreshTimeoutsWithUnresponsiveSource(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	synctest.Test(t, func(t *testing.T) {
		silent := memnet.Serve(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })).URL
		for _, sources := range [][]string{{silent, string(w.dir)}, {string(w.dir), silent}} {
			f := rogue.Must(federation.NewFollower(federation.Config{Root: w.root, Dir: federation.Dir(t.TempDir()),
				Sources: sources, Now: w.clock}))
			f.SetTransport(memnet.Transport())
			takes := func(refresh func(context.Context) error, want time.Duration) {
				began := time.Now()
				if err := refresh(t.Context()); err != nil || time.Since(began) != want {
					t.Errorf("%v: %v after %s: expected a zone after %s", sources, err, time.Since(began), want)
				}
			}
			takes(f.RefreshQuickly, 2*time.Second)
			takes(f.Refresh, federation.DefaultTimeout)
		}
	})
}
