package resolver

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// fixture holds a registry that can misbehave, one of its nodes, and the resolver under test. The registry starts with the
// passport Alice, whose one strand (a pointer to her data) is at the provider Vault.
type fixture struct {
	*testing.T
	*rogue.Registry
	node      *rogue.Node
	trustFile string
	options   Options
	ahead     atomic.Int64 // how far the test has advanced the clock, as a time.Duration
	resolver  *Resolver
}

// newFixture returns a fixture whose resolvers share the given cache. If the cache is nil, each resolver has its own.
func newFixture(t *testing.T, cache Cache) *fixture {
	f := &fixture{T: t, Registry: rogue.New(), node: newNode(t)}
	f.trustFile = "log " + f.VerifierKey() + "\nquorum none\n"
	f.options = Options{
		Cache:   cache,
		Timeout: 2 * time.Minute,
		Now:     func() time.Time { return time.Now().Add(time.Duration(f.ahead.Load())) },
	}

	f.publish()
	f.restart()
	return f
}

// withEachCache runs a test with the cache in memory, and with the one on disk.
func withEachCache(t *testing.T, test func(*fixture)) {
	t.Parallel()
	t.Run("memory", func(t *testing.T) { test(newFixture(t, NewMemory(100))) })
	t.Run("disk", func(t *testing.T) { test(newFixture(t, Dir(filepath.Join(t.TempDir(), "a", "b")))) })
}

func newNode(t *testing.T) *rogue.Node {
	n := rogue.NewNodeAt(testkit.FreeAddress(t))
	t.Cleanup(n.Close)
	return n
}

// restart creates a new resolver on the same cache. The resolver queries the given nodes before the fixture's own node.
func (f *fixture) restart(first ...string) {
	f.resolver = New(rogue.Must(Pinned([]byte(f.trustFile), append(first, f.node.URL)...)), f.options)
	f.Cleanup(f.resolver.Close)
}

// publish makes the node serve the registry's current state, and returns that view.
func (f *fixture) publish() rogue.Snapshot {
	v := f.SealAndSnapshot()
	f.node.SetHandler(v)
	return v
}

// The method advance moves the clocks of the resolver and the registry forward.
func (f *fixture) advance(d time.Duration) { f.Skew = time.Duration(f.ahead.Add(int64(d))) }

func (f *fixture) mustResolve(id registry.ID) *Result {
	f.Helper()
	r, err := f.resolver.Resolve(f.Context(), string(id))
	if err != nil {
		f.Fatalf("Resolve(%s): got %v, want a result", id, err)
	}
	return r
}

// wantEndpoint resolves Alice, and checks her strand's endpoint. If the endpoint is withheld, it checks the reason instead.
func (f *fixture) wantEndpoint(want string) {
	f.Helper()
	if s := f.mustResolve(f.Alice).Strands[0]; strings.Join(s.Endpoint, " ")+string(s.Withheld) != want {
		f.Fatalf("Alice's strand: got %+v, want %s", s, want)
	}
}

// endpoint is where Alice's strand points at the start.
const endpoint = "https://vault.example/s/8f3c/"

// wantError expects that a lookup fails with this kind of error, and that the error's detail contains the given text.
func (f *fixture) wantError(id registry.ID, kind Kind, text string) *Error {
	f.Helper()
	return f.wantQueryError(Query{}, id, kind, text)
}

// wantFreshError is wantError for a lookup that bypasses cached answers.
func (f *fixture) wantFreshError(id registry.ID, kind Kind, text string) *Error {
	f.Helper()
	return f.wantQueryError(Query{Fresh: true}, id, kind, text)
}

// wantQueryError checks that a lookup with q fails with the given kind of error. The given text must be the error's cause code,
// or a substring of its message.
func (f *fixture) wantQueryError(q Query, id registry.ID, kind Kind, text string) *Error {
	f.Helper()
	r, err := f.resolver.Find(f.Context(), string(id), q)
	e, ok := errors.AsType[*Error](err)
	if !ok || r != nil || !errors.Is(err, kind) || e.CauseCode() != text && !strings.Contains(e.Detail, text) {
		f.Fatalf("Find(%s) = %+v, %#v; want an error of kind %s with %q", id, r, e, kind, text)
	}
	return e
}

// addWitness adds a witness to the trust file, and returns it with its server.
func (f *fixture) addWitness(name string) (*witness.Cosigner, *rogue.Node) {
	c := rogue.Must(witness.NewCosigner(name+".example", testkit.Key()))
	n := newNode(f.T)
	f.trustFile = fmt.Sprintf("witness %s %s %s\n%s", name, c.Key(), n.URL, f.trustFile)
	n.RejectAllRequests(registry.NotFound)
	f.restart()
	return c, n
}

// routeIf sends the matching requests to one handler, and the rest to another.
func routeIf(matches func(*http.Request) bool, matching, rest http.Handler) http.HandlerFunc {
	return func(out http.ResponseWriter, r *http.Request) {
		if matches(r) {
			matching.ServeHTTP(out, r)
			return
		}
		rest.ServeHTTP(out, r)
	}
}

func isBundleRequest(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, wire.SuffixBundle) }

func isTileRequest(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, wire.PathTiles) }

// respondWith returns a handler that responds to every request with the given media type and body.
func respondWith(mediaType, text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", mediaType)
		fmt.Fprint(w, text)
	}
}
