package resolver

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
)

func TestLookupSkipsSilentNodeButWaitsForSlowOne(t *testing.T) {
	const s = time.Second
	withServerOptions(t, func(f *fixture, node *http.Handler, _ *atomic.Int64) {
		for _, tt := range []struct{ a, b, first, next time.Duration }{{time.Hour, 0, 2 * s, 0}, {7 * s, 7 * s, 7 * s, 7 * s}} {
			trust := rogue.Must(Pinned(fmt.Appendf(nil, "log %s\nquorum none", f.Key()), "http://a", "http://b"))
			f.resolver = New(trust, Options{Refresh: -1, Transport: inProcess(func(r *http.Request) http.Handler {
				select {
				case <-time.After(map[string]time.Duration{"a": tt.a, "b": tt.b}[r.URL.Host]):
				case <-r.Context().Done():
				}
				return *node
			})})
			for _, want := range []time.Duration{tt.first, tt.next} {
				began := time.Now()
				if r := f.mustResolve(f.Vault); time.Since(began) != want || len(r.Refused) > 0 {
					f.Errorf("%+v: proved after %s, and refused %v", tt, time.Since(began), r.Refused)
				}
			}
		}
	})
}

func TestCachedAbsenceExpiresQuickly(t *testing.T) {
	withServerOptions(t, func(f *fixture, _ *http.Handler, requests *atomic.Int64) {
		id, stamp := unknownID("xz", 0), new(Stamp)
		f.wantError(id, Absent, "")
		f.wantQueryError(Query{Stamp: stamp}, id, Absent, "")
		time.Sleep(2 * time.Second)
		if f.resolver.Current(stamp) {
			f.Error("what was rendered of the absence stays current")
		}
		f.wantError(id, Absent, "")
		if requests.Load() != 2 {
			f.Errorf("%d requests: expected 2", requests.Load())
		}
	})
}
