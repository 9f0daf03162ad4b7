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

func (f *fixture) forget(id registry.ID) {
	f.Helper()
	if err := f.resolver.Forget(id); err != nil {
		f.Fatal(err)
	}
}

// Forget drops a record's cached answer, but keeps what is needed to detect a rollback. f.UpdateAlice changes Alice's record,
// which raises its seq by one.
func TestRollbackIsDetectedAfterRecordIsForgotten(t *testing.T) {
	withEachCache(t, func(f *fixture) {
		before := f.publish()
		seq := f.mustResolve(f.Alice).Seq
		f.UpdateAlice()
		f.publish()
		f.restart() // simulates an answer stored by an earlier process
		if f.mustResolve(f.Alice).Seq != seq {
			f.Fatal("the answer was not cached")
		}

		f.forget(f.Alice)
		if got := f.mustResolve(f.Alice).Seq; got != seq+1 {
			f.Errorf("after Forget: got seq %d, want %d", got, seq+1)
		}

		// A rollback of the registry is still detected.
		f.forget(f.Alice)
		f.node.SetHandler(before)
		f.wantError(f.Alice, Stale, "older than one that was proved")
		f.restart() // discards the in-memory proof that the old checkpoint belongs to the same log
		f.wantError(f.Alice, Unverifiable, "this resolver has a checkpoint")
		if err := f.resolver.Forget("alice"); !errors.Is(err, Invalid) {
			f.Errorf("Forget of a malformed identifier: got %v, want %v", err, Invalid)
		}
	})
}

func TestForgettingRecordClearsCachedErrors(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, requests *atomic.Int64) {
		// Forget also drops a cached absence. The stamp tells a caller whether a result that it holds is still current.
		id := unknownID("xz", 0)
		stamp := new(Stamp)
		f.wantError(id, Absent, "")
		_, _ = f.resolver.Find(f.Context(), string(id), Query{Stamp: stamp})
		if !f.resolver.Current(stamp) {
			f.Fatal("the absence was not cached")
		}

		f.forget(id)
		if f.resolver.Current(stamp) {
			f.Error("Current after Forget = true, want false")
		}
		f.wantError(id, Absent, "")
		if requests.Load() != 2 {
			f.Errorf("%d requests, want one before Forget and one after it", requests.Load())
		}

		// A cached failure is still returned after the node has recovered, until Forget is called. The body {"v":1} is a response
		// without any proof.
		*node = respondWith(wire.TypeJSON, `{"v":1}`)
		f.wantError(f.Alice, Unverifiable, "")
		*node = f.SealAndSnapshot()
		f.wantError(f.Alice, Unverifiable, "")
		f.forget(f.Alice)
		f.wantEndpoint(endpoint)
	})
}

// A fetch begins before Forget, and ends after it. No later lookup may get that fetch's result.
func TestFetchResultIsDiscardedIfRecordWasForgotten(t *testing.T) {
	for name, c := range map[string]struct{ fails, overlaps bool }{
		"an answer":                    {},
		"a failure":                    {fails: true},
		"a caller who comes meanwhile": {overlaps: true},
	} {
		t.Run(name, func(t *testing.T) {
			withServerOptions(t, func(f *fixture, node *http.Handler, _ *atomic.Int64) {
				seq := f.mustResolve(f.Alice).Seq
				old := *node
				release := make(chan struct{})
				if c.fails {
					old = respondWith(wire.TypeJSON, `{"v":1}`)
				}

				*node = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
					<-release
					old.ServeHTTP(out, r)
				})

				f.forget(f.Alice)
				go func() { _, _ = f.resolver.Resolve(f.Context(), string(f.Alice)) }()
				time.Sleep(100 * time.Millisecond) // virtual time; shorter than the 1 s after which the request would be hedged
				synctest.Wait()

				// The record changes while the fetch is blocked.
				f.UpdateAlice()
				*node = f.SealAndSnapshot()
				f.forget(f.Alice)
				if c.overlaps {
					f.mustResolve(f.Alice)
				}

				close(release)
				time.Sleep(100 * time.Millisecond)
				if got := f.mustResolve(f.Alice).Seq; got != seq+1 {
					f.Errorf("after the old fetch has ended: got seq %d, want %d", got, seq+1)
				}
			})
		})
	}
}
