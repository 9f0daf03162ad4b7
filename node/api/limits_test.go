package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// All clients behind a proxy count as one address unless the setting "trusted-proxies" lists the proxy. The node logs one warning
// about an unlisted proxy.
func TestUntrustedProxyIsLoggedOnce(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		for _, c := range []struct {
			what, host, header string
			from               string // default: 127.0.0.1
			api                func(*Config)
			warnings           int
		}{
			{what: "a program on this machine"},
			{what: "a page in a browser on it", header: "Origin"},
			{what: "a proxy that names its clients", header: "X-Forwarded-For", warnings: 1},
			{what: "a proxy that passes the host on", host: "registry.example", warnings: 1},
			{what: "a trusted proxy", host: "registry.example", header: "X-Forwarded-For", api: trustLoopbackProxy},
			{what: "a load balancer with a new address", from: "10.0.0.3", header: "X-Forwarded-For", api: trustLoopbackProxy, warnings: 1},
			{what: "a client on the private network", from: "10.0.0.3", host: "registry.example"},
			{what: "a stranger", from: "198.51.100.1", header: "X-Forwarded-For"},
		} {
			from := cmp.Or(c.from, "127.0.0.1")
			warning := "trusted_proxies=" + from + "/32"
			f := newFixture(t, fixtureOptions{api: c.api})
			for range 2 {
				r := httptest.NewRequest(http.MethodGet, wire.PathRegistry, nil)
				r.RemoteAddr = from + ":5"
				r.Host = cmp.Or(c.host, "localhost:7400")
				if c.header != "" {
					r.Header.Set(c.header, "192.0.2.1")
				}
				f.Handler().ServeHTTP(httptest.NewRecorder(), r)
			}
			if got := strings.Count(f.log.String(), warning); got != c.warnings {
				t.Errorf("%s: %d warnings, want %d: %s", c.what, got, c.warnings, f.log)
			}
		}
	})
}

// Each client address has its own rate limit. The test acts as a trusted proxy, and names the client in X-Forwarded-For.
func TestRateLimitAppliesPerClientAddress(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) {
			c.RequestsPerSecond = 1
			c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
		}})

		from := func(addr string) answer { return f.get(wire.PathRegistry, "X-Forwarded-For", addr) }

		// One request a second allows a burst of two. The third is refused.
		for range 2 {
			from("192.0.2.1").want(t, 200)
		}

		a := from("192.0.2.1")
		if p := a.problem(t, registry.Quota); p.Cause != "rate-limit" || p.RetryAfter != 1 || a.Header.Get("Retry-After") != "1" {
			t.Errorf("over the limit: got %+v with %v, want Retry-After 1 in both", p, a.Header)
		}

		// Other addresses and the liveness probe are not affected.
		from("192.0.2.2").want(t, 200)
		for range 5 {
			f.get(wire.PathLive, "X-Forwarded-For", "192.0.2.1").want(t, 200)
		}

		if !strings.Contains(string(f.get(wire.PathMetrics).body), `dcann_http_limited_total{limit="requests"} 1`) {
			t.Error("the refusal is not counted")
		}
	})
}

// Requests for the metrics have their own rate limit, so that monitoring keeps working when the address has used up its ordinary
// limit.
func TestMetricsScrapesHaveSeparateRateLimit(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) {
			trustLoopbackProxy(c)
			c.RequestsPerSecond = 1
		}})
		scrape := func(addr string) answer { return f.get(wire.PathMetrics, "X-Forwarded-For", addr) }
		for range 3 {
			f.get(wire.PathRegistry, "X-Forwarded-For", "192.0.2.1")
		}
		scrape("192.0.2.1").want(t, http.StatusOK)
		f.Limits.Scrapes.Refund(limit.ClientSourceOf(netip.MustParseAddr("192.0.2.1")), -2*lookup.ScrapeBurst, time.Now()) // uses up the allowance
		scrape("192.0.2.1").problem(t, registry.Quota)
		scrape("192.0.2.2").want(t, http.StatusOK)
	})
}

// The creation limit is checked last. A creation that is a duplicate, or invalid for another reason, gets its usual response
// instead of 429. Only successful creations count towards the limit.
func TestCreationLimitAppliesOnlyToSuccessfulCreations(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) { c.CreationsPerHour, c.LimitLoopback = 2, true }})

		// This is the first of the two creations that the limit allows.
		first, _ := f.passport()
		created := f.get(wire.HistoryPath(first.id, nil, 1)).want(t, 200)
		var h wire.History
		decode(t, created.body, &h)
		knownCreate := []byte(h.Operations[0].Operation)
		draft := func(change func(*registry.Content)) []byte {
			k := testkit.Key()
			p := &party{f: f, rotation: []jws.PrivateKey{k}}
			p.record = registry.Record{
				Kind:     registry.Passport,
				Rotation: []jws.Multikey{k.Public().Multikey()},
				Strands:  registry.PadStrands(nil),
			}
			return p.sign(change).Bytes()
		}

		backdate := func(c *registry.Content) { c.Iat -= 3600 }
		send := func(raw []byte) answer { return f.post(wire.PathOperations, wire.TypeOperation, raw) }

		// Repeated and invalid creations do not use up the limit.
		for range 3 {
			send(knownCreate).want(t, 200)
			send(draft(backdate)).problem(t, registry.Invalid)
		}

		// A second creation therefore succeeds, and only the third is rejected.
		send(draft(nil)).want(t, 201)
		a := send(draft(nil))
		if p := a.problem(t, registry.Quota); p.RetryAfter < 60 || p.Cause != "creation-limit" {
			t.Errorf("over the limit: got %+v, want creationsPerHour named, and a RetryAfter of at least 60", p)
		}

		// Once the limit is reached, only a valid new creation gets 429. Every other request gets its usual response.
		send(knownCreate).want(t, 200)
		send(draft(backdate)).problem(t, registry.Invalid)
		first.update(nil) // updates are not limited
		batch := fmt.Appendf(nil, "%q\n%q\n", knownCreate, draft(nil))
		got := ndjson[wire.BatchLine](t, f.post(wire.PathBatch, wire.TypeNDJSON, batch).want(t, 200).body)
		if got[0].Status != 200 ||
			got[1].Status != 429 {
			t.Errorf("batch of a known and a new create: got %+v, want 200 and 429", got)
		}
	})
}

// A client that has reached its creation limit sends creations whose signing time (iat) is just outside the allowed range. The
// node must respond with Quota, not Invalid, because the leader's clock may differ slightly and the leader might accept that iat.
func TestCreationLimitIsEnforcedDespiteClockSkew(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		var leader *countingCluster
		f := newFixture(t, fixtureOptions{
			api: func(c *Config) { c.CreationsPerHour, c.LimitLoopback = 1, true },
			raft: func(c Cluster) Cluster {
				leader = &countingCluster{Cluster: c}
				return leader
			},
		})

		f.passport() // uses up the limit

		// The policy allows iat to differ from the leader's clock by up to "skew". The node adds maxClockSkew to that range,
		// because its own clock may differ from the leader's.
		skew := time.Duration(f.store.Policy().MaxClockSkew) * time.Second
		for _, tt := range []struct {
			what   string
			offset time.Duration
			asked  bool
			kind   registry.Kind
		}{
			{what: "a little too old", offset: -skew - maxClockSkew/2, kind: registry.Quota},
			{what: "a little too new", offset: skew + maxClockSkew/2, kind: registry.Quota},
			{what: "too old", offset: -skew - 2*maxClockSkew, asked: true, kind: registry.Invalid},
			{what: "too new", offset: skew + 2*maxClockSkew, asked: true, kind: registry.Invalid},
		} {
			k := testkit.Key()
			p := &party{f: f, rotation: []jws.PrivateKey{k}}
			p.record = registry.Record{
				Kind:     registry.Passport,
				Rotation: []jws.Multikey{k.Public().Multikey()},
				Strands:  registry.PadStrands(nil),
			}
			raw := p.sign(func(c *registry.Content) { c.Iat += int64(tt.offset / time.Second) }).Bytes()
			before := leader.asked.Load()
			f.post(wire.PathOperations, wire.TypeOperation, raw).problem(t, tt.kind)
			if asked := leader.asked.Load() > before; asked != tt.asked {
				t.Errorf("%s: the leader was asked: got %v, want %v", tt.what, asked, tt.asked)
			}
		}
	})
}

// countingCluster counts the calls of Submit.
type countingCluster struct {
	Cluster
	asked atomic.Int64
}

func (j *countingCluster) Submit(ctx context.Context, o registry.Signed) (state.Result, error) {
	j.asked.Add(1)
	return j.Cluster.Submit(ctx, o)
}
