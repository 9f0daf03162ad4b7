package resolver

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// afterLeaving is a federation that xa has left, and in which xb cannot be asked.
type afterLeaving struct{ Trust }

func (f afterLeaving) Registry(ctx context.Context, country registry.Country) (Registry, error) {
	if kind := map[registry.Country]Kind{"xa": Suspended, "xb": Unreachable}[country]; kind != "" {
		return Registry{}, errorf(kind, "country %s is away", country)
	}
	return f.Trust.Registry(ctx, country)
}

func (afterLeaving) Remaining(registry.Country) []registry.Country {
	return []registry.Country{"xb", rogue.Country}
}

func TestASearchTellsALieFromAnOutage(t *testing.T) {
	t.Parallel()
	garbage := func(*world, *rogue.Registry) http.Handler { return says(wire.TypeJSON, `{"v":1}`) }
	for name, c := range map[string]struct {
		hasHash  bool
		then     func(w *world, earlier *rogue.Registry) http.Handler
		kind     Kind
		evidence bool
	}{
		"a false bundle":                  {true, garbage, Unverifiable, false},
		"a false answer without the hash": {false, garbage, Unreachable, false},
		"a fork": {true, func(_ *world, earlier *rogue.Registry) http.Handler {
			earlier.Grow(1)
			return earlier.Seal()
		}, Unverifiable, true},
		"an outage": {true, func(*world, *rogue.Registry) http.Handler { return says("text/html", "<p>") }, Unreachable, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, NewMemory(100))
			w.resolver = New(afterLeaving{w.resolver.trust}, w.options)
			t.Cleanup(w.resolver.Close)
			rogue.Must(0, w.resolver.saveHome(w.Alice, "xa"))
			earlier := w.Fork()
			w.Grow(1)
			whole, then := w.Seal().Bundle(w.Alice, proof.Query{}), c.then(w, earlier)
			hash := proof.Bundle{V: 1, Log: whole.Log, Seal: whole.Seal,
				Subject: &proof.Lookup{Key: proof.Bytes32(merkle.RecordKey(string(w.Alice))), Map: whole.Record.Map}}
			w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
				byHash := c.hasHash && strings.HasPrefix(r.URL.Path, wire.PathSubjects)
				map[bool]http.Handler{true: says(wire.TypeJSON, string(hash.JSON())), false: then}[byHash].ServeHTTP(out, r)
			})
			for _, hint := range []registry.Country{"xb", ""} { // the failure of xb comes first, then last
				if e := w.failsWith(Query{Hint: hint}, w.Alice, c.kind, "country xa has left"); (e.Lie != nil) != c.evidence {
					t.Errorf("%v: the evidence is %v", e, e.Lie)
				}
			}
		})
	}
}
