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

// shrunkFederation is a federation that xa has left, and in which xb cannot be asked.
type shrunkFederation struct{ Trust }

func (f shrunkFederation) Registry(ctx context.Context, country registry.Country) (Registry, error) {
	if kind := map[registry.Country]Kind{"xa": Suspended, "xb": Unreachable}[country]; kind != "" {
		return Registry{}, errorf(kind, "country %s is away", country)
	}
	return f.Trust.Registry(ctx, country)
}

func (shrunkFederation) Remaining(registry.Country) []registry.Country {
	return []registry.Country{"xb", rogue.Country}
}

func TestSearchDistinguishesTamperingFromOutage(t *testing.T) {
	t.Parallel()
	garbage := func(*fixture, *rogue.Registry) http.Handler { return respondWith(wire.TypeJSON, `{"v":1}`) }
	for name, c := range map[string]struct {
		hasHash  bool
		then     func(f *fixture, earlier *rogue.Registry) http.Handler
		kind     Kind
		evidence bool
	}{
		"a false bundle":                  {true, garbage, Unverifiable, false},
		"a false answer without the hash": {false, garbage, Unreachable, false},
		"a fork": {true, func(_ *fixture, earlier *rogue.Registry) http.Handler {
			earlier.Grow(1)
			return earlier.Seal()
		}, Unverifiable, true},
		"an outage": {true, func(*fixture, *rogue.Registry) http.Handler { return respondWith("text/html", "<p>") }, Unreachable, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, NewMemory(100))
			f.resolver = New(shrunkFederation{f.resolver.trust}, f.options)
			t.Cleanup(f.resolver.Close)
			rogue.Must(0, f.resolver.saveHome(f.Alice, "xa"))
			earlier := f.Fork()
			f.Grow(1)
			whole, then := f.Seal().Bundle(f.Alice, proof.Query{}), c.then(f, earlier)
			hash := proof.Bundle{V: 1, Log: whole.Log, Seal: whole.Seal,
				Subject: &proof.Lookup{Key: proof.Bytes32(merkle.RecordKey(string(f.Alice))), Map: whole.Record.Map}}
			f.node.Answer(func(out http.ResponseWriter, r *http.Request) {
				byHash := c.hasHash && strings.HasPrefix(r.URL.Path, wire.PathSubjects)
				map[bool]http.Handler{true: respondWith(wire.TypeJSON, string(hash.JSON())), false: then}[byHash].ServeHTTP(out, r)
			})
			for _, hint := range []registry.Country{"xb", ""} { // the failure of xb comes first, then last
				if e := f.wantQueryError(Query{Hint: hint}, f.Alice, c.kind, "country xa has left"); (e.Lie != nil) != c.evidence {
					t.Errorf("%v: the evidence is %v", e, e.Lie)
				}
			}
		})
	}
}
