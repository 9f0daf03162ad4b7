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

// shrunkFederation is a federation that country xa has left, and in which country xb is unreachable.
type shrunkFederation struct{ Trust }

func (f shrunkFederation) Registry(ctx context.Context, country registry.Country) (Registry, error) {
	if kind := map[registry.Country]Kind{"xa": Suspended, "xb": Unreachable}[country]; kind != "" {
		return Registry{}, errorf(kind, "country %s is away", country)
	}
	return f.Trust.Registry(ctx, country)
}

func (shrunkFederation) Remaining(registry.Country) []registry.Country {
	return []registry.Country{"xb", rogue.DefaultCountry}
}

// Alice's country has left the federation, so the resolver searches the other countries. It first queries a country by the hash
// of her identifier. It requests the record only if the country proves that its log has that hash.
func TestSearchDistinguishesTamperingFromOutage(t *testing.T) {
	t.Parallel()
	garbage := func(*fixture, *rogue.Registry) http.Handler { return respondWith(wire.TypeJSON, `{"v":1}`) }
	for name, c := range map[string]struct {
		hasHash  bool                                                   // whether the node proves that it has the hash
		then     func(f *fixture, earlier *rogue.Registry) http.Handler // handles all other requests
		kind     Kind                                                   // the expected error kind
		evidence bool                                                   // whether the error must carry evidence
	}{
		"a false bundle":                  {hasHash: true, then: garbage, kind: Unverifiable, evidence: false},
		"a false answer without the hash": {hasHash: false, then: garbage, kind: Unreachable, evidence: false},
		"a fork": {
			hasHash: true,
			then: func(_ *fixture, earlier *rogue.Registry) http.Handler {
				earlier.AppendFillerLeaves(1)
				return earlier.SealAndSnapshot()
			},
			kind:     Unverifiable,
			evidence: true,
		},
		"an outage": {
			hasHash:  true,
			then:     func(*fixture, *rogue.Registry) http.Handler { return respondWith("text/html", "<p>") },
			kind:     Unreachable,
			evidence: false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, NewMemory(100))
			f.resolver = New(shrunkFederation{f.resolver.trust}, f.options)
			t.Cleanup(f.resolver.Close)
			rogue.Must(0, f.resolver.saveHome(f.Alice, "xa"))

			earlier := f.Fork()
			f.AppendFillerLeaves(1)
			whole := f.SealAndSnapshot().RecordBundle(f.Alice, proof.Query{})
			then := c.then(f, earlier)

			hash := proof.Bundle{
				V:       1,
				Log:     whole.Log,
				Seal:    whole.Seal,
				Subject: &proof.Lookup{Key: proof.Bytes32(merkle.RecordKey(string(f.Alice))), Map: whole.Record.Map},
			}

			byHash := func(r *http.Request) bool { return c.hasHash && strings.HasPrefix(r.URL.Path, wire.PathSubjects) }
			f.node.SetHandler(routeIf(byHash, respondWith(wire.TypeJSON, string(hash.JSON())), then))
			for _, hint := range []registry.Country{"xb", ""} { // with the hint, xb fails first; without it, xb fails last
				if e := f.wantQueryError(Query{Hint: hint}, f.Alice, c.kind, "country xa has left"); (e.Lie != nil) != c.evidence {
					t.Errorf("hint %q: got %v with the evidence %v, want evidence: %t", hint, e, e.Lie, c.evidence)
				}
			}
		})
	}
}
