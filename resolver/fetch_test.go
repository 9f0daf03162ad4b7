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
	"slices"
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
	"github.com/dcann/dcann/resolver/internal/rollback"
	"github.com/dcann/dcann/resolver/internal/transport"
)

// inProcess is a transport without a network, so that synctest can run the clock.
type inProcess func(*http.Request) http.Handler

func (f inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	h := f(r)
	out := httptest.NewRecorder()
	if h == nil || r.Context().Err() != nil {
		return nil, io.EOF
	}
	h.ServeHTTP(out, r)
	return out.Result(), nil
}

// withServerOptions runs a test on synctest's clock, with backoff and stale answers enabled as in a server. Country xz is served
// by *node, and is down if *node is nil. Country xa hangs. The "requests" counter covers both countries. The counter omits the
// hedged requests to xa, because their number depends on the order of timers that fire at the same instant.
func withServerOptions(t *testing.T, test func(f *fixture, node *http.Handler, requests *atomic.Int64)) {
	t.Parallel()

	// Use the shared encoder once outside synctest, so that its channels belong to no bubble.
	encoder, _ := coders()
	encoder.EncodeAll([]byte("its channels must not belong to one bubble"), nil)
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{T: t, Registry: rogue.New()}
		other := rogue.New()
		node := http.Handler(f.SealAndSnapshot())
		requests := new(atomic.Int64)
		other.Origin = "other.example/xa"
		trust := rogue.Must(Pinned(fmt.Appendf(nil, "log %s http://xz\nlog %s http://xa\nquorum none", f.VerifierKey(), other.VerifierKey())))

		var hung sync.Map // URLs already requested from xa
		f.resolver = New(trust, Options{
			Cache:    NewMemory(10),
			Backoff:  true,
			MaxStale: LongestStale,
			Transport: inProcess(func(r *http.Request) http.Handler {
				if r.URL.Host == "xa" {
					_, isHedge := hung.LoadOrStore(r.URL.String(), true)
					if !isHedge {
						requests.Add(1)
					}
					<-r.Context().Done()
					return nil
				}

				requests.Add(1)
				time.Sleep(time.Millisecond)
				return node
			}),
		})
		defer f.resolver.Close()
		test(f, &node, requests)
	})
}

// unknownID returns a valid identifier, different for each i, that no registry has.
func unknownID(c registry.Country, i int) registry.ID {
	return registry.NewID(c, registry.OpIDOf(keyOf(strconv.Itoa(i))))
}

func TestConcurrentCallersShareOneFetch(t *testing.T) {
	withServerOptions(t, func(f *fixture, _ *http.Handler, requests *atomic.Int64) {
		shortCtx, cancel := context.WithTimeout(f.Context(), time.Microsecond)
		defer cancel()
		if _, err := f.resolver.Resolve(shortCtx, string(f.Alice)); !errors.Is(err, Unreachable) {
			f.Errorf("caller with a short deadline: got %v, want %v", err, Unreachable)
		}

		// The fetch continues for the other callers. Each gets its own copy of the result, which it may modify.
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() { f.mustResolve(f.Alice).Strands[0].Endpoint[0] = "each has its own" })
		}
		all.Wait()
		f.wantEndpoint(endpoint)
		if requests.Load() != 2 {
			f.Errorf("%d requests, want one for the passport, and one for its provider", requests.Load())
		}
	})
}

// A fetch can end long after it has verified its answer, for example when it waits for a hedged attempt at another node. A caller
// that joins the fetch during that wait must get a record that is at least as new as any that an earlier call returned.
func TestSharedFetchNeverReturnsOlderRecord(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, _ *atomic.Int64) {
		var delayed atomic.Bool
		f.resolver.fetcher.options.OnFetch = func(registry.Country, *Error) {
			if !delayed.Swap(true) {
				time.Sleep(DefaultRefresh + 5*time.Second)
			}
		}
		go func() { _, _ = f.resolver.Resolve(f.Context(), string(f.Alice)) }()
		time.Sleep(time.Second) // virtual time
		synctest.Wait()

		f.UpdateAlice()
		*node = f.SealAndSnapshot()
		shown := rogue.Must(f.resolver.Find(f.Context(), string(f.Alice), Query{Fresh: true})).Seq

		// The newer answer expires, so the next caller joins the first fetch.
		time.Sleep(DefaultRefresh + time.Second)
		misses := 0
		counted := Query{Miss: func(registry.Country) error {
			misses++
			return nil
		}}
		if got := rogue.Must(f.resolver.Find(f.Context(), string(f.Alice), counted)).Seq; got != shown {
			f.Errorf("got seq %d, want %d, which an earlier call has returned", got, shown)
		}
		if misses != 1 {
			f.Errorf("the lookup has counted as %d misses, want 1", misses)
		}
	})
}

// Each country has its own queue of fetches.
func TestHangingCountryDoesNotBlockOthers(t *testing.T) {
	withServerOptions(t, func(f *fixture, _ *http.Handler, requests *atomic.Int64) {
		var all sync.WaitGroup
		for i := range transport.MaxQueued {
			all.Go(func() { f.wantError(unknownID("xa", i), Unreachable, "") })
		}
		synctest.Wait()

		// Country xa's queue is full, so another lookup in xa fails at once. A lookup in xz succeeds.
		began := time.Now()
		f.wantError(unknownID("xa", -1), Unreachable, "requests are waiting")
		f.wantEndpoint(endpoint)

		// The two additional requests are for Alice and her provider in xz.
		if requests.Load() != transport.MaxRunning+2 || time.Since(began) > time.Second {
			f.Errorf("got %d requests in %s, want %d within a second", requests.Load(), time.Since(began), transport.MaxRunning+2)
		}
		all.Wait()

		if most := int64(transport.MaxRunning + 2 + transport.BreakerThreshold); requests.Load() > most {
			f.Errorf("got %d requests, want the circuit breaker to open by %d", requests.Load(), most)
		}
	})
}

// During an outage, a cached record is served as stale for a day. A cached proof of absence is not served as stale.
func TestStaleAnswerIsServedForOneDayOfOutage(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, requests *atomic.Int64) {
		f.wantEndpoint(endpoint)
		f.wantError(unknownID("xz", 0), Absent, "")
		*node = nil
		for i := range int(LongestStale/time.Minute) - 1 {
			time.Sleep(time.Minute)
			if !f.mustResolve(f.Alice).Proof.Stale {
				f.Fatalf("minute %d: got a fresh answer, want a stale one", i)
			}
			f.wantError(unknownID("xz", i), Unreachable, "")
		}

		// Expect about one request per minute, and a day has 1,440 minutes.
		if n := requests.Load(); n > 1450 || n < 1400 {
			f.Errorf("%d requests, want about one for the two lookups of each minute", n)
		}
		refuseMisses := Query{Miss: func(registry.Country) error { return io.EOF }}
		if _, err := f.resolver.Find(f.Context(), string(f.Alice), refuseMisses); err != nil {
			f.Errorf("lookup while the breaker is open: got %v, want the stale answer without a cache miss", err)
		}

		// After a day, the stale answer expires.
		time.Sleep(time.Minute)
		f.wantError(f.Alice, Unreachable, "")
		time.Sleep(transport.MaxBackoff)
		*node = f.SealAndSnapshot()
		if f.mustResolve(f.Alice).Proof.Stale {
			f.Error("after the outage: got a stale answer, want a fresh one")
		}
	})
}

func TestBackoffIsCapped(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, requests *atomic.Int64) {
		*node = nil
		for i := range 600 {
			time.Sleep(time.Second)
			if e := f.wantError(unknownID("xz", i), Unreachable, ""); e.RetryAfter > transport.MaxBackoff {
				f.Fatalf("second %d: RetryAfter = %s, want at most %s", i, e.RetryAfter, transport.MaxBackoff)
			}
		}

		if n := requests.Load(); n > 60 {
			f.Errorf("%d requests in ten minutes, want a backoff", n)
		}

		*node = f.SealAndSnapshot()
		time.Sleep(30 * time.Second)
		f.wantEndpoint(endpoint)
	})
}

// watchedCache calls onAnswer after each write of an answer.
type watchedCache struct {
	Cache
	onAnswer func()
}

func (c watchedCache) Update(s Shelf, k Key, change func([]byte) []byte) error {
	err := c.Cache.Update(s, k, change)
	if s == Answers {
		c.onAnswer()
	}
	return err
}

// When a gate sees an answer from a restored registry, it immediately repeats the lookup with Query.Since. The circuit breaker
// must not reject that second lookup.
func TestBreakerClosesBeforeAnswerIsCached(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, _ *atomic.Int64) {
		isOpen := func() bool { return f.resolver.answers.fetcher.transportOf("xz").Breaker.RejectsAllFetches() }
		var openAtWrites []bool
		options := f.resolver.options
		options.Cache = watchedCache{NewMemory(10), func() { openAtWrites = append(openAtWrites, isOpen()) }}
		f.resolver = New(f.resolver.trust, options)
		defer f.resolver.Close()

		*node = nil
		for i := range transport.BreakerThreshold {
			f.wantError(unknownID("xz", i), Unreachable, "")
		}
		if !isOpen() {
			f.Fatal("in the outage: got a closed breaker, want an open one")
		}

		*node = f.SealAndSnapshot()
		time.Sleep(transport.MinBackoff)
		f.mustResolve(f.Vault)
		if want := []bool{false}; !slices.Equal(openAtWrites, want) {
			f.Errorf("whether the breaker was open at each write of an answer: got %v, want %v", openAtWrites, want)
		}
	})
}

// After a response without a proof, that record is not fetched again for transport.MinBackoff. Other records are unaffected.
func TestInvalidResponseDoesNotDelayOtherRecords(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, requests *atomic.Int64) {
		*node = respondWith(wire.TypeJSON, `{"v":1}`)
		f.wantError(f.Alice, Unverifiable, "")
		*node = f.SealAndSnapshot()
		if e := f.wantError(f.Alice, Unverifiable, ""); requests.Load() != 1 || e.RetryAfter != transport.MinBackoff {
			f.Errorf("repeated lookup: got %d requests, RetryAfter %s; want 1, %s", requests.Load(), e.RetryAfter, transport.MinBackoff)
		}

		f.mustResolve(f.Vault)
		time.Sleep(transport.MinBackoff)
		f.wantEndpoint(endpoint)
	})
}

// Absences have a cache of their own, limited to 20 here, so that lookups of unknown identifiers evict no real record.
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
		if got := requests.Load(); got != 102 {
			f.Errorf("got %d requests, want 102: Alice, her provider, and each unknown identifier once", got)
		}
		if got := len(f.resolver.store.absent.shelves[Answers]); got > 20 {
			f.Errorf("got %d cached absences, want at most 20", got)
		}
		if got := f.resolver.options.Cache.(*Memory).shelves[Counts]; !reflect.DeepEqual(got, stored) {
			f.Errorf("cached counts: got %v, want them unchanged: %v", got, stored)
		}
	})
}

func TestProofAppliesOnlyToItsOwnCountry(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, _ *atomic.Int64) {
		policy := merkle.PolicyKey("xz")

		// Pretend that the resolver has verified a second version of the policy. That version affects a lookup only if it was
		// proved in the log of the lookup's own country.
		rogue.Must(0, f.resolver.store.forCountry("xa", nil).raise(policy, rollback.HighWaterMark{Opening: merkle.Opening{Count: 2}, TimelineNumber: f.TimelineNumber}))
		f.mustResolve(f.Vault)
		rogue.Must(0, f.resolver.store.forCountry("xz", nil).raise(policy, rollback.HighWaterMark{Opening: merkle.Opening{Count: 2}, TimelineNumber: f.TimelineNumber}))
		f.wantError(f.Alice, Unverifiable, "the policy has 1 entries in the map, and 2 were proved before")

		// The node of xz responds with a proof from xa's log.
		f.Origin = "other.example/xa"
		*node = f.SealAndSnapshot()
		f.wantError(unknownID("xz", 1), Unverifiable, "not a log of country xz")
	})
}

// The node keeps serving the proof from the start of the test. When the resolver rejects that proof as too old, the cached answer
// must stay usable.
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
		f.resolver.answers.trust = rogue.Must(Pinned([]byte("log "+f.VerifierKey()+"\nquorum none"), "http://xa/1", "http://xa/2", "http://xz"))

		// The first lookup times out at the two hanging nodes. The second lookup continues with the third node.
		for _, want := range []error{Unreachable, nil} {
			ctx, cancel := context.WithTimeout(f.Context(), 3*time.Second)
			defer cancel()
			if _, err := f.resolver.Find(ctx, string(f.Alice), Query{Fresh: true}); !errors.Is(err, want) {
				f.Errorf("lookup with a deadline of 3s: got %v, want %v", err, want)
			}
			time.Sleep(transport.MinBackoff)
		}
	})
}

// To bound memory, only one of four concurrent fetches may continue past its second large page.
func TestOnlyOneLargeHistoryIsFetchedAtATime(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, _ *atomic.Int64) {
		var asked sync.Map // counts a request and its hedged copies as one
		var requests atomic.Int64

		// The node serves large pages, and each announces a further page.
		*node = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			if _, again := asked.LoadOrStore(r.URL.String(), true); !again {
				requests.Add(1)
			}
			from, _ := strconv.ParseUint(r.URL.Query().Get(wire.ParamFrom), 10, 64)
			if from == 3 {
				time.Sleep(2 * DefaultTimeout)
				panic("a panic in a fetch must not end the process")
			}

			b := proof.Bundle{
				V: 1,
				Record: &proof.History{
					ID:      registry.ID(path.Base(path.Dir(r.URL.Path))),
					From:    from,
					More:    true,
					Entries: []proof.Entry{{JWS: strings.Repeat("x", proof.MaxBundle*2/3)}},
				},
			}
			respondWith(wire.TypeJSON, string(b.JSON()))(out, r)
		})

		var all sync.WaitGroup
		for i := range 4 {
			all.Go(func() { _, _ = f.resolver.Resolve(f.Context(), string(unknownID("xz", i))) })
		}
		all.Wait()
		if requests.Load() != 4+3*2 {
			f.Errorf("%d pages, want four for one fetch, and two for the others", requests.Load())
		}
	})
}

// withoutXA is a Trust in which country xa has left the federation.
type withoutXA struct{ Trust }

func (w withoutXA) Registry(ctx context.Context, c registry.Country) (Registry, error) {
	if c == "xa" {
		return Registry{}, errorf(Suspended, "it has left")
	}
	return w.Trust.Registry(ctx, c)
}

func (withoutXA) Remaining(registry.Country) []registry.Country { return []registry.Country{"xz"} }

// If a passport's country has left the federation, the resolver searches the remaining countries. These searches are
// rate-limited.
func TestCrossCountrySearchesAreRateLimited(t *testing.T) {
	withServerOptions(t, func(f *fixture, node *http.Handler, requests *atomic.Int64) {
		f.resolver.trust = withoutXA{f.resolver.trust}
		f.resolver.answers.trust = f.resolver.trust
		*node = nil

		// Use up this minute's budget.
		f.resolver.searches.take(true, time.Now())
		f.resolver.searches.spent = searchRequestsPerMinute
		if e := f.wantError(unknownID("xa", 1), Unreachable, "too many searches"); e.RetryAfter != time.Minute || requests.Load() > 0 {
			f.Errorf("over budget: got RetryAfter %s, %d requests; want 1m, none", e.RetryAfter, requests.Load())
		}

		// A lookup with a hint is exempt from the rate limit, and the budget resets in the next minute.
		f.wantQueryError(Query{Hint: "xz"}, unknownID("xa", 2), Unreachable, "did not answer")
		time.Sleep(time.Minute)
		f.wantError(unknownID("xa", 3), Unreachable, "did not answer")
	})
}
