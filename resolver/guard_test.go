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

// serving runs a test with the settings of a server. Country xz answers with *node, or not at all; xa hangs.
func serving(t *testing.T, test func(w *world, node *http.Handler, asked *atomic.Int64)) {
	t.Parallel()
	encoder, _ := coders()
	encoder.EncodeAll([]byte("its channels must not belong to one bubble"), nil)
	synctest.Test(t, func(t *testing.T) {
		w, other := &world{T: t, Registry: rogue.New()}, rogue.New()
		node, asked := http.Handler(w.Seal()), new(atomic.Int64)
		other.Origin = "other.example/xa"
		trust := rogue.Must(Pinned(fmt.Appendf(nil, "log %s http://xz\nlog %s http://xa\nquorum none", w.Key(), other.Key())))
		w.resolver = New(trust, Options{Cache: NewMemory(10), Backoff: true, MaxStale: LongestStale,
			Transport: inProcess(func(r *http.Request) http.Handler {
				asked.Add(1)
				if r.URL.Host == "xa" {
					<-r.Context().Done()
					return nil
				}
				time.Sleep(time.Millisecond)
				return node
			})})
		defer w.resolver.Close()
		test(w, &node, asked)
	})
}

func nobody(c registry.Country, i int) registry.ID {
	return registry.NewID(c, registry.OpIDOf(keyOf(strconv.Itoa(i))))
}

func TestCallersShareOneFetch(t *testing.T) {
	serving(t, func(w *world, _ *http.Handler, asked *atomic.Int64) {
		hasty, cancel := context.WithTimeout(w.Context(), time.Microsecond)
		defer cancel()
		if _, err := w.resolver.Resolve(hasty, string(w.Alice)); !errors.Is(err, Unreachable) {
			w.Errorf("the first caller gives up: %v", err)
		}
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() { w.resolves(w.Alice).Strands[0].Endpoint[0] = "each has its own" })
		}
		all.Wait()
		w.leadsTo(endpoint)
		if asked.Load() != 2 {
			w.Errorf("%d requests: expected one for the passport, and one for its provider", asked.Load())
		}
	})
}

func TestACountryThatHangsHoldsUpNoOther(t *testing.T) {
	serving(t, func(w *world, _ *http.Handler, asked *atomic.Int64) {
		var all sync.WaitGroup
		for i := range fetchesQueued {
			all.Go(func() { w.fails(nobody("xa", i), Unreachable, "") })
		}
		synctest.Wait()
		began := time.Now()
		w.fails(nobody("xa", -1), Unreachable, "requests are waiting")
		w.leadsTo(endpoint)
		if asked.Load() != fetchesAtOnce+2 || time.Since(began) > time.Second {
			w.Errorf("%d requests, after %s", asked.Load(), time.Since(began))
		}
		all.Wait()
		if asked.Load() > fetchesAtOnce+2+breakAfter {
			w.Errorf("%d requests: the breaker has not opened", asked.Load())
		}
	})
}

func TestADayWithoutACountry(t *testing.T) {
	serving(t, func(w *world, node *http.Handler, asked *atomic.Int64) {
		w.leadsTo(endpoint)
		w.fails(nobody("xz", 0), Absent, "")
		*node = nil
		for i := range int(LongestStale/time.Minute) - 1 {
			time.Sleep(time.Minute)
			if !w.resolves(w.Alice).Proof.Stale {
				w.Fatalf("minute %d: the answer is not marked", i)
			}
			w.fails(nobody("xz", i), Unreachable, "")
		}
		if n := asked.Load(); n > 1450 || n < 1400 {
			w.Errorf("%d requests: expected about one for the two lookups of each minute", n)
		}
		if _, err := w.resolver.Find(w.Context(), string(w.Alice),
			Query{Miss: func(registry.Country) error { return io.EOF }}); err != nil {
			w.Errorf("nobody is asked, and that counts as a miss: %v", err)
		}
		time.Sleep(time.Minute)
		w.fails(w.Alice, Unreachable, "")
		time.Sleep(longestPause)
		*node = w.Seal()
		if w.resolves(w.Alice).Proof.Stale {
			w.Error("the country is back, and the answer is stale")
		}
	})
}

func TestALongOutageEndsWithinHalfAMinute(t *testing.T) {
	serving(t, func(w *world, node *http.Handler, asked *atomic.Int64) {
		*node = nil
		for i := range 600 {
			time.Sleep(time.Second)
			if e := w.fails(nobody("xz", i), Unreachable, ""); e.RetryAfter > 30*time.Second {
				w.Fatalf("second %d: the failure is kept for %s", i, e.RetryAfter)
			}
		}
		if n := asked.Load(); n > 60 {
			w.Errorf("%d requests in ten minutes: expected a backoff", n)
		}

		*node = w.Seal()
		time.Sleep(30 * time.Second)
		w.leadsTo(endpoint)
	})
}

func TestAWrongAnswerIsRememberedForItsRecordOnly(t *testing.T) {
	serving(t, func(w *world, node *http.Handler, asked *atomic.Int64) {
		*node = says(wire.TypeJSON, `{"v":1}`)
		w.fails(w.Alice, Unverifiable, "")
		*node = w.Seal()
		if e := w.fails(w.Alice, Unverifiable, ""); asked.Load() != 1 || e.RetryAfter != shortestPause {
			w.Errorf("%d requests; %+v", asked.Load(), e)
		}
		w.resolves(w.Vault)
		time.Sleep(shortestPause)
		w.leadsTo(endpoint)
	})
}

func TestAFloodOfUnknownIdentifiers(t *testing.T) {
	serving(t, func(w *world, _ *http.Handler, asked *atomic.Int64) {
		w.resolver.store.absent.room = 20
		w.leadsTo(endpoint)
		stored := maps.Clone(w.resolver.options.Cache.(*Memory).shelves[Counts])
		for i := range 100 {
			w.fails(nobody("xz", i), Absent, "")
			if i < 20 {
				w.fails(nobody("xz", i), Absent, "")
			}
		}
		w.leadsTo(endpoint)
		if asked.Load() != 102 || len(w.resolver.store.absent.shelves[Answers]) > 20 ||
			!reflect.DeepEqual(stored, w.resolver.options.Cache.(*Memory).shelves[Counts]) {
			w.Errorf("%d requests, %d absences kept", asked.Load(), len(w.resolver.store.absent.shelves[Answers]))
		}
	})
}

func TestAnotherCountrysBundleAndAnOlderPolicy(t *testing.T) {
	serving(t, func(w *world, node *http.Handler, _ *atomic.Int64) {
		policy := merkle.PolicyKey("xz")
		rogue.Must(0, w.resolver.store.forCountry("xa", nil).raise(policy, count{Opening: merkle.Opening{Count: 2}, epoch: w.Epoch}))
		w.resolves(w.Vault) // what the log of xa says of that subject is its own affair
		rogue.Must(0, w.resolver.store.forCountry("xz", nil).raise(policy, count{Opening: merkle.Opening{Count: 2}, epoch: w.Epoch}))
		w.fails(w.Alice, Unverifiable, "the policy has 1 entries in the map, and 2 were proved before")
		w.Origin = "other.example/xa"
		*node = w.Seal()
		w.fails(nobody("xz", 1), Unverifiable, "not a log of country xz")
	})
}

func TestAnOldSealLeavesTheStaleAnswer(t *testing.T) {
	serving(t, func(w *world, node *http.Handler, _ *atomic.Int64) {
		w.leadsTo(endpoint)
		time.Sleep(time.Hour)
		w.failsAfresh(w.Alice, Stale, "old")
		w.leadsTo(endpoint)
		time.Sleep(time.Hour)
		*node = nil
		w.leadsTo(endpoint)
	})
}

func TestCallersWithLittleTimeGetPastNodesThatHang(t *testing.T) {
	serving(t, func(w *world, _ *http.Handler, _ *atomic.Int64) {
		w.resolver.answers.trust = rogue.Must(Pinned([]byte("log "+w.Key()+"\nquorum none"), "http://xa/1", "http://xa/2", "http://xz"))
		for _, want := range []error{Unreachable, nil} {
			ctx, cancel := context.WithTimeout(w.Context(), 3*time.Second)
			defer cancel()
			if _, err := w.resolver.Find(ctx, string(w.Alice), Query{Fresh: true}); !errors.Is(err, want) {
				w.Errorf("%v: expected %v", err, want)
			}
			time.Sleep(shortestPause)
		}
	})
}

func TestOnlyOneFetchTakesEndlessPages(t *testing.T) {
	serving(t, func(w *world, node *http.Handler, asked *atomic.Int64) {
		*node = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			from, _ := strconv.ParseUint(r.URL.Query().Get(wire.ParamFrom), 10, 64)
			if from == 3 {
				time.Sleep(2 * DefaultTimeout)
				panic("and a defect ends no process")
			}
			b := proof.Bundle{V: 1,
				Record: &proof.History{ID: registry.ID(path.Base(path.Dir(r.URL.Path))), From: from, More: true,
					Entries: []proof.Entry{{JWS: strings.Repeat("x", proof.MaxBundle*2/3)}}}}
			says(wire.TypeJSON, string(b.JSON()))(out, r)
		})
		var all sync.WaitGroup
		for i := range 4 {
			all.Go(func() { _, _ = w.resolver.Resolve(w.Context(), string(nobody("xz", i))) })
		}
		all.Wait()
		if asked.Load() != 4+3*2 {
			w.Errorf("%d pages: expected four for one fetch, and two for the others", asked.Load())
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
	serving(t, func(w *world, node *http.Handler, asked *atomic.Int64) {
		w.resolver.trust = withoutXA{w.resolver.trust}
		w.resolver.answers.trust, *node = w.resolver.trust, nil
		w.resolver.searches.take(true, time.Now())
		w.resolver.searches.spent = searchRequestsPerMinute
		if e := w.fails(nobody("xa", 1), Unreachable, "too many searches"); e.RetryAfter != time.Minute || asked.Load() > 0 {
			w.Errorf("%+v, after %d requests", e, asked.Load())
		}
		w.failsWith(Query{Hint: "xz"}, nobody("xa", 2), Unreachable, "did not answer")
		time.Sleep(time.Minute)
		w.fails(nobody("xa", 3), Unreachable, "did not answer")
	})
}
