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

// One of two sources never answers. RefreshQuickly, which commands use, gives up on it after 2 seconds. Refresh, which
// servers use, waits for the whole timeout. The clock is synthetic.
func TestRefreshTimeoutsWithUnresponsiveSource(t *testing.T) {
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
