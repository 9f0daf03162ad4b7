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

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
)

// fixture is a registry that may cheat, one of its nodes, and a company with a clock that the test puts
// forward.
type fixture struct {
	*testing.T
	*rogue.Registry
	node      *rogue.Node
	trustFile string
	options   Options
	ahead     atomic.Int64
	resolver  *Resolver
}

func newFixture(t *testing.T, cache Cache) *fixture {
	f := &fixture{T: t, Registry: rogue.New(), node: newNode(t)}
	f.trustFile = "log " + f.Key() + "\nquorum none\n"
	f.options = Options{Cache: cache, Timeout: 2 * time.Minute,
		Now: func() time.Time { return time.Now().Add(time.Duration(f.ahead.Load())) }}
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
	n := rogue.NewNodeAt(testkit.Address(t))
	t.Cleanup(n.Close)
	return n
}

// restart makes a new resolver on the same cache. It asks these nodes before the world's own.
func (f *fixture) restart(first ...string) {
	f.resolver = New(rogue.Must(Pinned([]byte(f.trustFile), append(first, f.node.URL)...)), f.options)
	f.Cleanup(f.resolver.Close)
}

func (f *fixture) publish() rogue.View {
	v := f.Seal()
	f.node.Show(v)
	return v
}

// advance lets time pass for the company and the registry.
func (f *fixture) advance(d time.Duration) { f.Skew = time.Duration(f.ahead.Add(int64(d))) }

func (f *fixture) mustResolve(id registry.ID) *Result {
	f.Helper()
	r, err := f.resolver.Resolve(f.Context(), string(id))
	if err != nil {
		f.Fatal(err)
	}
	return r
}

// wantEndpoint expects the endpoint of the passport's strand, or the reason why it has none.
func (f *fixture) wantEndpoint(want string) {
	f.Helper()
	if s := f.mustResolve(f.Alice).Strands[0]; strings.Join(s.Endpoint, " ")+string(s.Withheld) != want {
		f.Fatalf("the strand is %+v: expected %s", s, want)
	}
}

const endpoint = "https://vault.example/s/8f3c/"

func (f *fixture) wantError(id registry.ID, kind Kind, text string) *Error {
	f.Helper()
	return f.wantQueryError(Query{}, id, kind, text)
}

func (f *fixture) wantFreshError(id registry.ID, kind Kind, text string) *Error {
	f.Helper()
	return f.wantQueryError(Query{Fresh: true}, id, kind, text)
}

func (f *fixture) wantQueryError(q Query, id registry.ID, kind Kind, text string) *Error {
	f.Helper()
	r, err := f.resolver.Find(f.Context(), string(id), q)
	e, ok := errors.AsType[*Error](err)
	if !ok || r != nil || !errors.Is(err, kind) || !strings.Contains(e.Detail, text) {
		f.Fatalf("%+v, %#v: expected an error of kind %s with %q", r, e, kind, text)
	}
	return e
}

// addWitness adds a witness to the trust file, and returns it with its server.
func (f *fixture) addWitness(name string) (*witness.Cosigner, *rogue.Node) {
	c, n := rogue.Must(witness.NewCosigner(name+".example", testkit.Key())), newNode(f.T)
	f.trustFile = fmt.Sprintf("witness %s %s %s\n%s", name, c.Key(), n.URL, f.trustFile)
	n.Fail(registry.NotFound)
	f.restart()
	return c, n
}

func respondWith(mediaType, text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", mediaType)
		fmt.Fprint(w, text)
	}
}
