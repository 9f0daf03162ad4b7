package resolver

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
)

// If node "a" has not responded after two seconds, the resolver also queries node "b", and uses the first response. The next
// lookup starts with the node that responded. The clock is virtual, so the durations are exact.
func TestLookupSkipsUnresponsiveNodeButWaitsForSlowNodes(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, _ *atomic.Int64) {
		for _, tt := range []struct {
			name   string
			delays map[string]time.Duration // response delay by node
			want   []time.Duration          // how long the first and the second lookup take
		}{
			{
				name:   "one silent node",
				delays: map[string]time.Duration{"a": time.Hour, "b": 0},
				want:   []time.Duration{2 * time.Second, 0},
			},
			{
				name:   "two slow nodes",
				delays: map[string]time.Duration{"a": 7 * time.Second, "b": 7 * time.Second},
				want:   []time.Duration{7 * time.Second, 7 * time.Second},
			},
		} {
			trust := rogue.Must(Pinned(fmt.Appendf(nil, "log %s\nquorum none", f.VerifierKey()), "http://a", "http://b"))
			f.resolver = New(trust, Options{
				Refresh: -1,
				Transport: inProcess(func(r *http.Request) http.Handler {
					select {
					case <-time.After(tt.delays[r.URL.Host]):
					case <-r.Context().Done():
					}
					return *node
				}),
			})

			for i, want := range tt.want {
				began := time.Now()
				r := f.mustResolve(f.Vault)
				if took := time.Since(began); took != want {
					f.Errorf("%s: lookup %d took %s, want %s", tt.name, i, took, want)
				}
				if len(r.Refused) > 0 {
					f.Errorf("%s: lookup %d refused %v, want no refusal", tt.name, i, r.Refused)
				}
			}
		}
	})
}

// A record may be created at any moment, so its absence is cached only briefly. A caller uses a Stamp to check whether a result
// is still current.
func TestCachedAbsenceExpiresQuickly(t *testing.T) {
	withServerOptions(t, func(f *fixture, _ *http.Handler, requests *atomic.Int64) {
		id := unknownID("xz", 0)
		stamp := new(Stamp)
		f.wantError(id, Absent, "")
		f.wantQueryError(Query{Stamp: stamp}, id, Absent, "")

		// Two seconds later, the cached absence and its stamp have expired.
		time.Sleep(2 * time.Second)
		if f.resolver.Current(stamp) {
			f.Error("Current after 2s = true, want false")
		}
		f.wantError(id, Absent, "")
		if requests.Load() != 2 {
			f.Errorf("got %d requests for three lookups, want 2", requests.Load())
		}
	})
}
