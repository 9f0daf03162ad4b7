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

// world is a registry that may cheat, one of its nodes, and a company with a clock that the test puts
// forward.
type world struct {
	*testing.T
	*rogue.Registry
	node      *rogue.Node
	trustFile string
	options   Options
	ahead     atomic.Int64
	resolver  *Resolver
}

func newWorld(t *testing.T, cache Cache) *world {
	w := &world{T: t, Registry: rogue.New(), node: newNode(t)}
	w.trustFile = "log " + w.Key() + "\nquorum none\n"
	w.options = Options{Cache: cache, Timeout: 2 * time.Minute,
		Now: func() time.Time { return time.Now().Add(time.Duration(w.ahead.Load())) }}
	w.publish()
	w.restart()
	return w
}

// withEachCache runs a test with the cache in memory, and with the one on disk.
func withEachCache(t *testing.T, test func(*world)) {
	t.Parallel()
	t.Run("memory", func(t *testing.T) { test(newWorld(t, NewMemory(100))) })
	t.Run("disk", func(t *testing.T) { test(newWorld(t, Dir(filepath.Join(t.TempDir(), "a", "b")))) })
}

func newNode(t *testing.T) *rogue.Node {
	n := rogue.NewNodeAt(testkit.Address(t))
	t.Cleanup(n.Close)
	return n
}

// restart makes a new resolver on the same cache. It asks these nodes before the world's own.
func (w *world) restart(first ...string) {
	w.resolver = New(rogue.Must(Pinned([]byte(w.trustFile), append(first, w.node.URL)...)), w.options)
	w.Cleanup(w.resolver.Close)
}

func (w *world) publish() rogue.View {
	v := w.Seal()
	w.node.Show(v)
	return v
}

// pass lets time pass for the company and the registry.
func (w *world) pass(d time.Duration) { w.Skew = time.Duration(w.ahead.Add(int64(d))) }

func (w *world) resolves(id registry.ID) *Result {
	w.Helper()
	r, err := w.resolver.Resolve(w.Context(), string(id))
	if err != nil {
		w.Fatal(err)
	}
	return r
}

// leadsTo expects the endpoint of the passport's strand, or the reason why it has none.
func (w *world) leadsTo(want string) {
	w.Helper()
	if s := w.resolves(w.Alice).Strands[0]; strings.Join(s.Endpoint, " ")+string(s.Withheld) != want {
		w.Fatalf("the strand is %+v: expected %s", s, want)
	}
}

const endpoint = "https://vault.example/s/8f3c/"

func (w *world) fails(id registry.ID, kind Kind, text string) *Error {
	w.Helper()
	return w.failsWith(Query{}, id, kind, text)
}

func (w *world) failsAfresh(id registry.ID, kind Kind, text string) *Error {
	w.Helper()
	return w.failsWith(Query{Fresh: true}, id, kind, text)
}

func (w *world) failsWith(q Query, id registry.ID, kind Kind, text string) *Error {
	w.Helper()
	r, err := w.resolver.Find(w.Context(), string(id), q)
	e, ok := errors.AsType[*Error](err)
	if !ok || r != nil || !errors.Is(err, kind) || !strings.Contains(e.Detail, text) {
		w.Fatalf("%+v, %#v: expected an error of kind %s with %q", r, e, kind, text)
	}
	return e
}

// addWitness adds a witness to the trust file, and returns it with its server.
func (w *world) addWitness(name string) (*witness.Cosigner, *rogue.Node) {
	c, n := rogue.Must(witness.NewCosigner(name+".example", testkit.Key())), newNode(w.T)
	w.trustFile = fmt.Sprintf("witness %s %s %s\n%s", name, c.Key(), n.URL, w.trustFile)
	n.Fail(registry.NotFound)
	w.restart()
	return c, n
}

func says(mediaType, text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", mediaType)
		fmt.Fprint(w, text)
	}
}
