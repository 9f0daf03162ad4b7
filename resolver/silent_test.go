package resolver

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
)

func TestASilentNodeIsLeftAndASlowOneIsNot(t *testing.T) {
	const s = time.Second
	serving(t, func(w *world, node *http.Handler, _ *atomic.Int64) {
		for _, tt := range []struct{ a, b, first, next time.Duration }{{time.Hour, 0, 2 * s, 0}, {7 * s, 7 * s, 7 * s, 7 * s}} {
			trust := rogue.Must(Pinned(fmt.Appendf(nil, "log %s\nquorum none", w.Key()), "http://a", "http://b"))
			w.resolver = New(trust, Options{Refresh: -1, Transport: inProcess(func(r *http.Request) http.Handler {
				select {
				case <-time.After(map[string]time.Duration{"a": tt.a, "b": tt.b}[r.URL.Host]):
				case <-r.Context().Done():
				}
				return *node
			})})
			for _, want := range []time.Duration{tt.first, tt.next} {
				began := time.Now()
				if r := w.resolves(w.Vault); time.Since(began) != want || len(r.Refused) > 0 {
					w.Errorf("%+v: proved after %s, and refused %v", tt, time.Since(began), r.Refused)
				}
			}
		}
	})
}

func TestAnAbsenceIsAskedForAgainSoon(t *testing.T) {
	serving(t, func(w *world, _ *http.Handler, asked *atomic.Int64) {
		id, stamp := nobody("xz", 0), new(Stamp)
		w.fails(id, Absent, "")
		w.failsWith(Query{Stamp: stamp}, id, Absent, "")
		time.Sleep(2 * time.Second)
		if w.resolver.Current(stamp) {
			w.Error("what was rendered of the absence stays current")
		}
		w.fails(id, Absent, "")
		if asked.Load() != 2 {
			w.Errorf("%d requests: expected 2", asked.Load())
		}
	})
}
