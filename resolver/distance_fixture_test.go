package resolver

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

const roundTrip = 300 * time.Millisecond

// The type distant is a fixture that runs on synctest's clock, with a latency of roundTrip to every server. Its resolver uses the
// same options as a resolver server.
type distant struct {
	*fixture
	nodes []string
	zone  *Zone // root zone for the next resolver that is created; may be nil

	mu       sync.Mutex
	hosts    map[string]http.Handler // a host without a handler never responds
	requests []string                // URLs of the requests sent
}

func atDistance(t *testing.T, test func(*distant)) {
	t.Parallel()
	encoder, _ := coders()
	encoder.EncodeAll([]byte("its channels must not belong to one bubble"), nil)

	synctest.Test(t, func(t *testing.T) {
		d := &distant{fixture: &fixture{T: t, Registry: rogue.New()}, nodes: []string{"http://node"}, hosts: map[string]http.Handler{}}
		d.trustFile = "log " + d.VerifierKey() + "\nquorum none\n"
		d.options = Options{Cache: NewMemory(1000), Backoff: true, MaxStale: LongestStale,
			Silence: 2 * time.Second, Timeout: GenerousTimeout, Transport: d}
		d.publish()
		d.restart()
		test(d)
	})
}

// inZone is a Trust with a root zone that never changes.
type inZone struct {
	Trust
	zone *Zone
}

func (z inZone) Registry(ctx context.Context, country registry.Country) (Registry, error) {
	reg, err := z.Trust.Registry(ctx, country)
	reg.Zone = z.zone
	return reg, err
}

// newResolver returns an additional resolver, which simulates a second process.
func (d *distant) newResolver(options Options) *Resolver {
	r := New(inZone{rogue.Must(Pinned([]byte(d.trustFile), d.nodes...)), d.zone}, options)
	d.Cleanup(r.Close)
	return r
}

// restart replaces the resolver, and keeps its cache.
func (d *distant) restart() {
	if d.resolver != nil {
		d.resolver.Close()
	}
	d.resolver = d.newResolver(d.options)
}

func (d *distant) serve(host string, h http.Handler) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hosts[host] = h
}

// publish makes the node serve the registry's current state, and returns that view.
func (d *distant) publish() rogue.Snapshot {
	v := d.SealAndSnapshot()
	d.serve("node", withConsistencyProof(v))
	return v
}

// withConsistencyProof serves v like a node of this release: it adds the header with the consistency proof. Without this wrapper,
// v behaves like a node of an earlier release.
func withConsistencyProof(v rogue.Snapshot) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if known, _ := strconv.ParseInt(r.Header.Get(wire.HeaderKnownSize), 10, 64); known > 0 && known < v.Size {
			cp := wire.ConsistencyProof{Size: v.Size, Root: v.Root, From: rogue.Must(v.Prefix(known, v))}
			w.Header().Set(wire.HeaderGrowth, cp.String())
		}
		v.ServeHTTP(w, r)
	}
}

// headerPause is a response header with which a handler asks RoundTrip to pause before each 100 bytes of the body.
const headerPause = "Test-Pause"

// RoundTrip computes the response when the request is sent, and delivers it one roundTrip later.
func (d *distant) RoundTrip(r *http.Request) (*http.Response, error) {
	d.mu.Lock()
	d.requests = append(d.requests, r.URL.String())
	handler := d.hosts[r.URL.Host]
	d.mu.Unlock()

	if handler == nil {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	out := httptest.NewRecorder()
	handler.ServeHTTP(out, r)
	if err := pause(r.Context(), roundTrip); err != nil {
		return nil, err
	}

	response := out.Result()
	if each, err := time.ParseDuration(response.Header.Get(headerPause)); err == nil {
		response.Body = trickle{response.Body, func() error { return pause(r.Context(), each) }}
	}
	return response, nil
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

type trickle struct {
	io.ReadCloser
	pause func() error
}

func (t trickle) Read(p []byte) (int, error) {
	if err := t.pause(); err != nil {
		return 0, err
	}
	return t.ReadCloser.Read(p[:min(len(p), 100)])
}

// The function "slowly" serves h with a pause before each 100 bytes.
func slowly(each time.Duration, h http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(headerPause, each.String())
		h.ServeHTTP(w, r)
	}
}

func asksFor(id registry.ID) func(*http.Request) bool {
	return func(r *http.Request) bool { return strings.Contains(r.URL.Path, string(id)) }
}

// cost is the elapsed time and the requests of one call of distant.measure.
type cost struct {
	took     time.Duration
	requests []string
}

// The method measure runs the steps concurrently, and returns their total cost.
func (d *distant) measure(steps ...func()) cost {
	d.mu.Lock()
	d.requests = nil
	d.mu.Unlock()

	began := time.Now()
	var all sync.WaitGroup
	for _, step := range steps {
		all.Go(step)
	}
	all.Wait()

	d.mu.Lock()
	defer d.mu.Unlock()
	return cost{time.Since(began), d.requests}
}

// count returns how many of the requests have this text in their URL.
func (c cost) count(text string) (n int) {
	for _, url := range c.requests {
		if strings.Contains(url, text) {
			n++
		}
	}
	return n
}

func (d *distant) wantCost(what string, got cost, roundTrips, requests int) {
	d.Helper()
	if got.took != time.Duration(roundTrips)*roundTrip || len(got.requests) != requests {
		d.Errorf("%s: took %s and the requests %q, want %d round trips and %d requests", what, got.took, got.requests, roundTrips, requests)
	}
}

// The method lookups creates n passports, and returns n steps. Each step resolves one of the passports. The caller must publish
// the log before it runs the steps.
func (d *distant) lookups(n int) (steps []func()) {
	for range n {
		key := registry.Key{ID: "grant-1", Key: testkit.Key().Public().Multikey(), Use: []registry.Use{registry.UseGrant}}
		id := d.CreateRecord(&registry.Record{Kind: registry.Passport, Keys: []registry.Key{key}})
		steps = append(steps, func() { d.mustResolve(id) })
	}
	return steps
}
