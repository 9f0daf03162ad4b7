package api

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Other clients keep reading a passport, so that its responses stay cached. Meanwhile, the test changes the provider's endpoint.
// As soon as the change is acknowledged, every representation of the passport must show the new endpoint.
func TestProviderChangeInvalidatesCache(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, provider, _ := f.passportWithProvider("https://v0.example/")

		// Each representation is a path and its request headers. The "?" only makes the map key unique.
		paths := map[string][]string{
			wire.RecordPath(holder.id):                               nil,
			wire.PathIdentifiers + string(holder.id):                 nil,
			wire.PathIdentifiers + string(holder.id) + "?":           {"Accept", wire.TypeDIDJSON},
			wire.PathIdentifiers + string(holder.id) + "%23strand-1": nil,
		}

		batch := []byte(`["` + string(holder.id) + `"]`)
		for i := 1; i <= 20; i++ {
			newURL := fmt.Sprintf("https://v%d.example/", i)
			var readers sync.WaitGroup
			for path, header := range paths {
				readers.Go(func() {
					for range 4 {
						if _, err := f.exchange(http.MethodGet, path, nil, headerOf(header)); err != nil {
							t.Error(err)
						}
					}
				})
			}

			provider.update(func(r *registry.Record) { r.Endpoints[0].URL = newURL })
			readers.Wait()
			for path, header := range paths {
				if a := f.get(path, header...); !bytes.Contains(a.body, []byte(newURL)) {
					t.Fatalf("move %d: %s still shows %s", i, path, a.body)
				}
			}

			if a := f.post(wire.PathResolve, wire.TypeJSON, batch); !bytes.Contains(a.body, []byte(newURL)) {
				t.Fatalf("move %d: a batch still shows %s", i, a.body)
			}
		}

		// A change of the provider's status must also show at once.
		for _, c := range []struct {
			status registry.OrgStatus
			shown  bool
		}{{registry.OrgSuspended, false}, {registry.OrgActive, true}, {registry.OrgRevoked, false}} {
			provider.accredit(c.status)
			for path, header := range paths {
				if a := f.get(path, header...); bytes.Contains(a.body, []byte("https://v20.example/")) != c.shown {
					t.Fatalf("provider %s: %s shows %s, want the endpoint shown = %t", c.status, path, a.body, c.shown)
				}
			}
		}
	})
}

func TestConditionalReadReturns304IfUnchanged(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, provider, _ := f.passportWithProvider("https://v.example/")
		for _, path := range []string{wire.RecordPath(holder.id), wire.PathIdentifiers + string(holder.id)} {
			first := f.get(path).want(t, 200)
			tag := first.Header.Get("Etag")
			if tag == "" || !strings.Contains(first.Header.Get("Cache-Control"), "no-cache") ||
				first.Header.Get("Dcann-Index") == "" || first.Header.Get("Access-Control-Allow-Origin") != "*" {
				t.Errorf("%s: got the headers %v, want ETag, no-cache, Dcann-Index and CORS for any origin", path, first.Header)
			}

			for _, match := range []string{tag, "W/" + tag, `"x", ` + tag, "*"} {
				a := f.get(path, "If-None-Match", match).want(t, http.StatusNotModified)
				if len(a.body) != 0 || a.Header.Get("Etag") != tag || a.Header.Get("Dcann-Index") == "" {
					t.Errorf("%s, If-None-Match %s, 304 response: got %q with %v, want no body, the same ETag and Dcann-Index", path, match, a.body, a.Header)
				}
			}
			f.get(path, "If-None-Match", `"x"`).want(t, 200)
		}

		// Suspending the provider changes the passport's response, which then withholds the endpoint.
		tag := f.get(wire.RecordPath(holder.id)).Header.Get("Etag")
		provider.accredit(registry.OrgSuspended)
		if a := f.get(wire.RecordPath(holder.id), "If-None-Match", tag).want(t, 200); a.Header.Get("Etag") == tag {
			t.Errorf("the ETag is still %s after the record changed", tag)
		}
	})
}

// After the time in "finalAt" has passed, responses must omit that member, even if they were cached before.
func TestCachedResponseExpiresWhenChangeBecomesFinal(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{policy: func(p *registry.Policy) { p.RecoveryWindow = 1 }})
		holder, _ := f.passport()

		// An update by the weaker, second rotation key can be undone until finalAt, here for one second.
		weak := *holder
		weak.rotation = holder.rotation[1:]
		done := weak.send(weak.sign(nil))
		paths := []string{wire.RecordPath(holder.id), wire.PathIdentifiers + string(holder.id)}
		v, err := f.store.Record(holder.id)
		if err != nil || v.Seq != done.Seq || v.FinalAt == 0 {
			t.Fatalf("after the weaker key's update: got %+v, %v, want that update with a FinalAt", v, err)
		}

		for _, path := range paths {
			if a := f.get(path); !bytes.Contains(a.body, []byte("finalAt")) {
				t.Errorf("%s: %s says nothing of finalAt", path, a.body)
			}
		}

		time.Sleep(time.Until(v.FinalAt.Time()) + time.Millisecond)
		for _, path := range paths {
			if a := f.get(path); bytes.Contains(a.body, []byte("finalAt")) {
				t.Errorf("%s: got %s, want no finalAt after that time", path, a.body)
			}
		}
	})
}

func TestCacheEvictsOnlyIdleResponses(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		idle, _ := f.passport()
		popular, _ := f.passport()
		for range 2 {
			f.get(wire.RecordPath(idle.id)).want(t, 200)
			f.get(wire.RecordPath(popular.id)).want(t, 200)
		}

		for range 3 {
			time.Sleep(nodeCacheIdleTime / 2) // virtual time
			f.get(wire.RecordPath(popular.id)).want(t, 200)
		}

		if f.cacheHits() != 3 {
			t.Error("the popular answer was rendered again")
		}

		f.get(wire.RecordPath(idle.id)).want(t, 200)
		if f.cacheHits() != 3 {
			t.Error("the idle answer was still in the cache")
		}
	})
}

// cacheHits returns how many lookups were served from the cache of rendered responses.
func (f *fixture) cacheHits() float64 {
	for _, family := range rogue.Must(f.Config().Metrics.Gather()) {
		for _, m := range family.GetMetric() {
			if family.GetName() == "dcann_http_rendered_total" && m.GetLabel()[0].GetValue() == "hit" {
				return m.GetCounter().GetValue()
			}
		}
	}
	f.Fatal("no metric counts the hits")
	return 0
}

func TestResponseIsCachedAfterSecondRequest(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		p, _ := f.passport()
		path := wire.PathIdentifiers + string(p.id)
		expectCounts := func(misses, hits int) {
			t.Helper()
			text := string(f.get(wire.PathMetrics).body)
			for result, n := range map[string]int{"miss": misses, "hit": hits} {
				if !strings.Contains(text, fmt.Sprintf("dcann_http_rendered_total{result=%q} %d\n", result, n)) {
					t.Errorf("the metrics do not count %d of the result %q", n, result)
				}
			}
		}

		f.get(path).want(t, 200)
		expectCounts(1, 0)
		f.get(path).want(t, 200)
		expectCounts(2, 0) // from here on, the response is cached

		// noCache bypasses the cache, so it counts as neither a miss nor a hit.
		f.get(path+"?noCache=true").want(t, 200)
		expectCounts(2, 0)
		f.get(path).want(t, 200)
		expectCounts(2, 1)

		// An update costs one miss. The new response is then cached at once.
		p.update(nil)
		f.get(path).want(t, 200)
		expectCounts(3, 1)
		f.get(path).want(t, 200)
		expectCounts(3, 2)

		// A negative size turns the cache off. Reads still work.
		uncached := newFixture(t, fixtureOptions{api: func(c *Config) { c.CacheBytes = -1 }})
		q, _ := uncached.passport()
		for range 2 {
			uncached.get(wire.RecordPath(q.id)).want(t, 200)
		}
	})
}
