package resolver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// inProcess is a transport without a network, so that synctest can run the clock.
type inProcess func(*http.Request) http.Handler

func (f inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	h, out := f(r), httptest.NewRecorder()
	if h == nil || r.Context().Err() != nil {
		return nil, io.EOF
	}
	h.ServeHTTP(out, r)
	return out.Result(), nil
}

// withServerOptions runs a test with the settings of a server. Country xz answers with *node, or not at all; xa hangs.
func withServerOptions(t *testing.T, test func(f *fixture, node *http.Handler, requests *atomic.Int64)) {
	t.Parallel()
	encoder, _ := coders()
	encoder.EncodeAll([]byte("its channels must not belong to one bubble"), nil)
	synctest.Test(t, func(t *testing.T) {
		f, other := &fixture{T: t, Registry: rogue.New()}, rogue.New()
		node, requests := http.Handler(f.Seal()), new(atomic.Int64)
		other.Origin = "other.example/xa"
		trust := rogue.Must(Pinned(fmt.Appendf(nil, "log %s http://xz\nlog %s http://xa\nquorum none", f.Key(), other.Key())))
		f.resolver = New(trust, Options{Cache: NewMemory(10), Backoff: true, MaxStale: LongestStale,
			Transport: inProcess(func(r *http.Request) http.Handler {
				requests.Add(1)
				if r.URL.Host == "xa" {
					<-r.Context().Done()
					return nil
				}
				time.Sleep(time.Millisecond)
				return node
			})})
		defer f.resolver.Close()
		test(f, &node, requests)
	})
}

func unknownID(c registry.Country, i int) registry.ID {
	return registry.NewID(c, registry.OpIDOf(keyOf(strconv.Itoa(i))))
}

func TestCallersShareOneFetch(t *testing.T) {
	withServerOptions(t, func(f *fixture, _ *http.Handler, requests *atomic.Int64) {
		shortCtx, cancel := context.WithTimeout(f.Context(), time.Microsecond)
		defer cancel()
		if _, err := f.resolver.Resolve(shortCtx, string(f.Alice)); !errors.Is(err, Unreachable) {
			f.Errorf("the first caller gives up: %v", err)
		}
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() { f.mustResolve(f.Alice).Strands[0].Endpoint[0] = "each has its own" })
		}
		all.Wait()
		f.wantEndpoint(endpoint)
		if requests.Load() != 2 {
			f.Errorf("%d requests: expected one for the passport, and one for its provider", requests.Load())
		}
	})
}

func TestHangingCountryDoesNotBlockOthers(t *testing.T) {
	withServerOptions(t, func(f *fixture, _ *http.Handler, requests *atomic.Int64) {
		var all sync.WaitGroup
		for i := range fetchesQueued {
			all.Go(func() { f.wantError(unknownID("xa", i), Unreachable, "") })
		}
		synctest.Wait()
		began := time.Now()
		f.wantError(unknownID("xa", -1), Unreachable, "requests are waiting")
		f.wantEndpoint(endpoint)
		if requests.Load() != fetchesAtOnce+2 || time.Since(began) > time.Second {
			f.Errorf("%d requests, after %s", requests.Load(), time.Since(began))
		}
		all.Wait()
		if requests.Load() > fetchesAtOnce+2+breakAfter {
			f.Errorf("%d requests: the breaker has not opened", requests.Load())
		}
	})
}

func TestStaleAnswerIsServedForOneDayOfOutage(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, requests *atomic.Int64) {
		f.wantEndpoint(endpoint)
		f.wantError(unknownID("xz", 0), Absent, "")
		*node = nil
		for i := range int(LongestStale/time.Minute) - 1 {
			time.Sleep(time.Minute)
			if !f.mustResolve(f.Alice).Proof.Stale {
				f.Fatalf("minute %d: the answer is not marked", i)
			}
			f.wantError(unknownID("xz", i), Unreachable, "")
		}
		if n := requests.Load(); n > 1450 || n < 1400 {
			f.Errorf("%d requests: expected about one for the two lookups of each minute", n)
		}
		if _, err := f.resolver.Find(f.Context(), string(f.Alice),
			Query{Miss: func(registry.Country) error { return io.EOF }}); err != nil {
			f.Errorf("nobody is asked, and that counts as a miss: %v", err)
		}
		time.Sleep(time.Minute)
		f.wantError(f.Alice, Unreachable, "")
		time.Sleep(longestPause)
		*node = f.Seal()
		if f.mustResolve(f.Alice).Proof.Stale {
			f.Error("the country is back, and the answer is stale")
		}
	})
}

func TestBackoffIsCappedAt30Seconds(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, requests *atomic.Int64) {
		*node = nil
		for i := range 600 {
			time.Sleep(time.Second)
			if e := f.wantError(unknownID("xz", i), Unreachable, ""); e.RetryAfter > 30*time.Second {
				f.Fatalf("second %d: the failure is kept for %s", i, e.RetryAfter)
			}
		}
		if n := requests.Load(); n > 60 {
			f.Errorf("%d requests in ten minutes: expected a backoff", n)
		}

		*node = f.Seal()
		time.Sleep(30 * time.Second)
		f.wantEndpoint(endpoint)
	})
}

func TestWrongAnswerIsRememberedForItsRecordOnly(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, requests *atomic.Int64) {
		*node = respondWith(wire.TypeJSON, `{"v":1}`)
		f.wantError(f.Alice, Unverifiable, "")
		*node = f.Seal()
		if e := f.wantError(f.Alice, Unverifiable, ""); requests.Load() != 1 || e.RetryAfter != shortestPause {
			f.Errorf("%d requests; %+v", requests.Load(), e)
		}
		f.mustResolve(f.Vault)
		time.Sleep(shortestPause)
		f.wantEndpoint(endpoint)
	})
}

func TestUnknownIdentifiersDoNotFillCache(t *testing.T) {
	withServerOptions(t, func(f *fixture, _ *http.Handler, requests *atomic.Int64) {
		f.resolver.store.absent.room = 20
		f.wantEndpoint(endpoint)
		stored := maps.Clone(f.resolver.options.Cache.(*Memory).shelves[Counts])
		for i := range 100 {
			f.wantError(unknownID("xz", i), Absent, "")
			if i < 20 {
				f.wantError(unknownID("xz", i), Absent, "")
			}
		}
		f.wantEndpoint(endpoint)
		if requests.Load() != 102 || len(f.resolver.store.absent.shelves[Answers]) > 20 ||
			!reflect.DeepEqual(stored, f.resolver.options.Cache.(*Memory).shelves[Counts]) {
			f.Errorf("%d requests, %d absences kept", requests.Load(), len(f.resolver.store.absent.shelves[Answers]))
		}
	})
}

func TestOlderPolicyAndForeignBundleAreRejected(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, _ *atomic.Int64) {
		policy := merkle.PolicyKey("xz")
		rogue.Must(0, f.resolver.store.forCountry("xa", nil).raise(policy, count{Opening: merkle.Opening{Count: 2}, epoch: f.Epoch}))
		f.mustResolve(f.Vault) // what the log of xa says of that subject is its own affair
		rogue.Must(0, f.resolver.store.forCountry("xz", nil).raise(policy, count{Opening: merkle.Opening{Count: 2}, epoch: f.Epoch}))
		f.wantError(f.Alice, Unverifiable, "the policy has 1 entries in the map, and 2 were proved before")
		f.Origin = "other.example/xa"
		*node = f.Seal()
		f.wantError(unknownID("xz", 1), Unverifiable, "not a log of country xz")
	})
}

func TestOutdatedProofDoesNotEvictCachedAnswer(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, _ *atomic.Int64) {
		f.wantEndpoint(endpoint)
		time.Sleep(time.Hour)
		f.wantFreshError(f.Alice, Stale, "old")
		f.wantEndpoint(endpoint)
		time.Sleep(time.Hour)
		*node = nil
		f.wantEndpoint(endpoint)
	})
}

func TestRetryWithShortDeadlineSkipsHangingNodes(t *testing.T) {
	withServerOptions(t, func(f *fixture, _ *http.Handler, _ *atomic.Int64) {
		f.resolver.answers.trust = rogue.Must(Pinned([]byte("log "+f.Key()+"\nquorum none"), "http://xa/1", "http://xa/2", "http://xz"))
		for _, want := range []error{Unreachable, nil} {
			ctx, cancel := context.WithTimeout(f.Context(), 3*time.Second)
			defer cancel()
			if _, err := f.resolver.Find(ctx, string(f.Alice), Query{Fresh: true}); !errors.Is(err, want) {
				f.Errorf("%v: expected %v", err, want)
			}
			time.Sleep(shortestPause)
		}
	})
}

func TestOnlyOneLargeHistoryIsFetchedAtATime(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, requests *atomic.Int64) {
		*node = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			from, _ := strconv.ParseUint(r.URL.Query().Get(wire.ParamFrom), 10, 64)
			if from == 3 {
				time.Sleep(2 * DefaultTimeout)
				panic("and a defect ends no process")
			}
			b := proof.Bundle{V: 1,
				Record: &proof.History{ID: registry.ID(path.Base(path.Dir(r.URL.Path))), From: from, More: true,
					Entries: []proof.Entry{{JWS: strings.Repeat("x", proof.MaxBundle*2/3)}}}}
			respondWith(wire.TypeJSON, string(b.JSON()))(out, r)
		})
		var all sync.WaitGroup
		for i := range 4 {
			all.Go(func() { _, _ = f.resolver.Resolve(f.Context(), string(unknownID("xz", i))) })
		}
		all.Wait()
		if requests.Load() != 4+3*2 {
			f.Errorf("%d pages: expected four for one fetch, and two for the others", requests.Load())
		}
	})
}

// withoutXA is a Trust whose country xa has left.
type withoutXA struct{ Trust }

func (w withoutXA) Registry(ctx context.Context, c registry.Country) (Registry, error) {
	if c == "xa" {
		return Registry{}, errorf(Suspended, "it has left")
	}
	return w.Trust.Registry(ctx, c)
}

func (withoutXA) Remaining(registry.Country) []registry.Country { return []registry.Country{"xz"} }

func TestSearchesHaveABudget(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, requests *atomic.Int64) {
		f.resolver.trust = withoutXA{f.resolver.trust}
		f.resolver.answers.trust, *node = f.resolver.trust, nil
		f.resolver.searches.take(true, time.Now())
		f.resolver.searches.spent = searchRequestsPerMinute
		if e := f.wantError(unknownID("xa", 1), Unreachable, "too many searches"); e.RetryAfter != time.Minute || requests.Load() > 0 {
			f.Errorf("%+v, after %d requests", e, requests.Load())
		}
		f.wantQueryError(Query{Hint: "xz"}, unknownID("xa", 2), Unreachable, "did not answer")
		time.Sleep(time.Minute)
		f.wantError(unknownID("xa", 3), Unreachable, "did not answer")
	})
}
