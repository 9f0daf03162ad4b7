package resolver

import (
	"errors"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func (w *world) forget(id registry.ID) {
	w.Helper()
	if err := w.resolver.Forget(id); err != nil {
		w.Fatal(err)
	}
}

func TestForgetDropsTheAnswerAndKeepsWhatWasProved(t *testing.T) {
	withEachCache(t, func(w *world) {
		before, seq := w.publish(), w.resolves(w.Alice).Seq
		w.Update()
		w.publish()
		w.restart() // an earlier process has stored the answer
		if w.resolves(w.Alice).Seq != seq {
			w.Fatal("the answer was not cached")
		}
		w.forget(w.Alice)
		if got := w.resolves(w.Alice).Seq; got != seq+1 {
			w.Errorf("seq %d: expected %d", got, seq+1)
		}
		w.forget(w.Alice)
		w.node.Show(before)
		w.fails(w.Alice, Unverifiable, "this resolver has a checkpoint")
		if err := w.resolver.Forget("alice"); !errors.Is(err, Invalid) {
			w.Errorf("no identifier: %v", err)
		}
	})
}

func TestForgetDropsAnAbsenceAndAFailure(t *testing.T) {
	serving(t, func(w *world, node *http.Handler, asked *atomic.Int64) {
		id, stamp := nobody("xz", 0), new(Stamp)
		w.fails(id, Absent, "")
		_, _ = w.resolver.Find(w.Context(), string(id), Query{Stamp: stamp})
		if !w.resolver.Current(stamp) {
			w.Fatal("the absence was not cached")
		}
		w.forget(id)
		if w.resolver.Current(stamp) {
			w.Error("what was rendered of the absence stays current")
		}
		w.fails(id, Absent, "")
		if asked.Load() != 2 {
			w.Errorf("%d requests: expected one before Forget and one after it", asked.Load())
		}
		*node = says(wire.TypeJSON, `{"v":1}`)
		w.fails(w.Alice, Unverifiable, "")
		*node = w.Seal()
		w.fails(w.Alice, Unverifiable, "")
		w.forget(w.Alice)
		w.leadsTo(endpoint)
	})
}

// TestAFetchFromBeforeForget holds up a fetch until after Forget. Its outcome must reach nobody who asks later.
func TestAFetchFromBeforeForget(t *testing.T) {
	for name, c := range map[string]struct{ fails, overlaps bool }{
		"an answer": {}, "a failure": {fails: true}, "a caller who comes meanwhile": {overlaps: true},
	} {
		t.Run(name, func(t *testing.T) {
			serving(t, func(w *world, node *http.Handler, _ *atomic.Int64) {
				seq, old, release := w.resolves(w.Alice).Seq, *node, make(chan struct{})
				if c.fails {
					old = says(wire.TypeJSON, `{"v":1}`)
				}
				*node = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
					<-release
					old.ServeHTTP(out, r)
				})
				w.forget(w.Alice)
				go func() { _, _ = w.resolver.Resolve(w.Context(), string(w.Alice)) }()
				time.Sleep(time.Second) // the clock is that of synctest
				synctest.Wait()
				w.Update()
				*node = w.Seal()
				w.forget(w.Alice)
				if c.overlaps {
					w.resolves(w.Alice)
				}
				close(release)
				time.Sleep(100 * time.Millisecond)
				if got := w.resolves(w.Alice).Seq; got != seq+1 {
					w.Errorf("seq %d: expected %d", got, seq+1)
				}
			})
		})
	}
}
