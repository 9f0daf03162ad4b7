package state

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// These tests run a real resolver against the stores of three countries. The network of foreign_test.go acts as its
// root zone and its HTTP transport.

// Registry implements resolver.Trust.
func (n *network) Registry(_ context.Context, c registry.Country) (resolver.Registry, error) {
	switch kind := n.failing[c]; kind {
	case hasLeft:
		return resolver.Registry{}, &resolver.Error{Kind: resolver.Suspended}
	case resolver.Suspended, resolver.Untrusted:
		return resolver.Registry{}, &resolver.Error{Kind: kind}
	}
	return resolver.Registry{Nodes: []string{"http://" + string(c)}, Signers: n.trust, Transport: n}, nil
}

// hasLeft is the failure of a country that has left the federation.
const hasLeft resolver.Kind = "left"

// Remaining implements resolver.Federation.
func (n *network) Remaining(left registry.Country) (all []registry.Country) {
	for _, w := range n.all() {
		if n.failing[left] == hasLeft && n.failing[w.country] != hasLeft {
			all = append(all, w.country)
		}
	}
	return all
}

// RoundTrip answers as a node of the country in the host name.
func (n *network) RoundTrip(r *http.Request) (*http.Response, error) {
	w := n.all()[r.URL.Host[1]-'a'] // the hosts are xa, xb and xc
	out := httptest.NewRecorder()

	n.serving.Lock()
	defer n.serving.Unlock()
	n.asked = append(n.asked, r.URL.Host+r.URL.Path)
	typ, body, err := w.serve(r)
	switch n.failing[w.country] {
	case resolver.Unreachable:
		return nil, io.EOF
	case resolver.Moved: // a node leaves the history out, and names another country
		if b, err := proof.ParseBundle(body); err == nil {
			b.Record.Entries, b.Record.To = nil, "xc"
			body = b.JSON()
		}
	case resolver.Unverifiable:
		body = bytes.Replace(body, []byte(`"time":1`), []byte(`"time":2`), 1)
	}
	status := http.StatusOK
	if err != nil {
		body, _ = wire.Encode(wire.ProblemOf(err))
		typ, status = wire.TypeProblem, wire.ProblemOf(err).Status
	}
	out.Header().Set("Content-Type", typ)
	out.WriteHeader(status)
	_, _ = out.Write(body)
	return out.Result(), nil
}

// serve answers a request for a tile or a bundle.
func (w *world) serve(r *http.Request) (typ string, body []byte, err error) {
	if tile, err := merkle.ParseTile(r.URL.Path[1:]); err == nil {
		body, err = w.s.Log().Tile(tile)
		return wire.TypeTile, body, err
	}
	name, q := path.Base(path.Dir(r.URL.Path)), r.URL.Query()
	from, _ := strconv.ParseUint(q.Get(wire.ParamFrom), 10, 64)
	var b *proof.Bundle
	if key, _ := hex.DecodeString(name); len(key) == 32 {
		b, err = w.s.Log().SubjectBundle(r.Context(), merkle.Key(key))
	} else {
		b, err = w.bundle(registry.ID(name), proof.Query{From: from, Version: registry.OpID(q.Get(wire.ParamVersion))})
	}
	return wire.TypeJSON, b.JSON(), err
}

// resolver returns a new resolver with an empty cache.
func (n *network) resolver() *resolver.Resolver {
	r := resolver.New(n, resolver.Options{MaxStale: time.Hour, Now: func() time.Time { return n.xa.now.Time() }})
	n.t.Cleanup(r.Close)
	return r
}

// noError is the kind to expect from a lookup that succeeds.
const noError resolver.Kind = ""

// resolves publishes in all countries, resolves p, and expects an error of the kind want.
func (n *network) resolves(r *resolver.Resolver, p *person, want resolver.Kind) (*resolver.Result, *resolver.Error) {
	n.t.Helper()
	for _, w := range n.all() {
		w.publish()
	}
	found, err := r.Resolve(n.t.Context(), string(p.id))
	e, _ := errors.AsType[*resolver.Error](err)
	got := noError
	if e != nil {
		got = e.Kind
	}
	if got != want {
		n.t.Fatalf("got %+v, %#v, want %q", found, e, want)
	}
	return found, e
}

func TestResolverProvesForeignProviders(t *testing.T) {
	n := newNetwork(t)
	vault := n.xb.provider("Tresor")
	d := n.xa.strand("purchases", vault.id)
	alice, old := n.xa.create(d), n.resolver()

	// shows expects the strand's endpoint, or the reason why it is withheld.
	shows := func(r *resolver.Resolver, want string, stale bool) {
		t.Helper()
		n.pass(resolver.DefaultRefresh)
		for range 2 { // the second is from the cache
			found, _ := n.resolves(r, alice, noError)
			if s := found.Strands[0]; string(s.Withheld)+strings.Join(s.Endpoint, "") != want || found.Proof.Stale != stale {
				t.Errorf("got strand %+v and proof %+v, want %s and stale %t", s, found.Proof, want, stale)
			}
		}
	}
	shows(old, "not-accepted", false)
	n.xa.ok(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, true))
	endpoint := vault.url + d.Strand.Path + "/"
	shows(old, endpoint, false)

	// The provider's country fails in each way. Only if it is unreachable does a cached endpoint stay, marked as
	// stale.
	for kind, want := range map[resolver.Kind]string{
		resolver.Unreachable: "country-unreachable", resolver.Suspended: "country-suspended",
		resolver.Unverifiable: "country-unverifiable", resolver.Untrusted: "provider-foreign",
	} {
		n.failing["xb"] = kind
		shows(n.resolver(), want, false)
		if kind == resolver.Unreachable {
			want = endpoint
		}
		shows(old, want, want == endpoint)
		clear(n.failing)
		shows(old, endpoint, false)
	}

	// The provider replaces its key, and is then suspended.
	vault.sign = testkit.Key()
	n.xb.mustUpdate(&vault.person, firstKey, vault.orgRecord())
	shows(old, "not-accepted", false)
	n.xb.ok(n.xb.status(vault.id, vault.head, registry.OrgSuspended, 1))
	shows(old, "provider-suspended", false)
	n.failing["xb"] = resolver.Unreachable
	n.pass(proof.MaxAge)
	n.resolves(old, &vault.person, resolver.Unreachable) // a suspended provider is never served stale
}

// After each step of four moves, a resolver with a warm cache and a new one must find the passport.
func TestResolverFollowsMoves(t *testing.T) {
	n := newNetwork(t)
	alice, old, from := n.xa.create(), n.resolver(), n.xa
	for _, to := range []*world{n.xb, n.xa, n.xc, n.xb} {
		n.close(alice, from, to)
		for _, r := range []*resolver.Resolver{old, n.resolver()} {
			if _, e := n.resolves(r, alice, resolver.Moved); e.Result.To != to.country {
				t.Errorf("got %v, want it on its way to %s", e, to.country)
			}
		}
		to.ok(to.with(ArrivalCommand, from.arrivalOf(alice, alice.id)))
		from.ok(n.report(alice, from, to))
		for _, later := range []time.Duration{time.Second, 2 * keptAfterArrival} {
			n.pass(later)
			for _, r := range []*resolver.Resolver{old, n.resolver()} {
				if found, _ := n.resolves(r, alice, noError); found.Head != alice.head ||
					found.Proof.Origin != to.s.Log().Published().Origin {
					t.Errorf("got %+v, want it in %s", found, to.country)
				}
			}
		}
		from = to
	}
	if first, err := old.Find(t.Context(), string(alice.id), resolver.Query{Version: alice.id.Create()}); err != nil ||
		first.Version.Seq != 0 {
		t.Errorf("first version: got %+v, %v, want seq 0", first, err)
	}

	// With the country of origin suspended, only a resolver that knows the new home finds the passport.
	n.failing["xa"] = resolver.Suspended
	n.pass(time.Hour)
	n.resolves(old, alice, noError)
	n.resolves(n.resolver(), alice, resolver.Suspended)
	clear(n.failing)
	n.xb.mustDeactivate(alice)
	n.pass(untilFinal)
	n.xb.mustErase(alice)
	n.resolves(old, alice, resolver.Gone)
	n.resolves(n.resolver(), alice, resolver.Gone)
}

// The old country shows that the passport has moved, and then serves a fork of its log in which it has not.
func TestResolverDetectsForkAboutMove(t *testing.T) {
	n := newNetwork(t)
	alice, r := n.xa.create(), n.resolver()
	branch, double := n.fork(n.xa), *alice
	n.close(alice, n.xa, n.xb)
	n.resolves(r, alice, resolver.Moved)
	n.xb.ok(n.xb.with(ArrivalCommand, n.xa.arrivalOf(alice, alice.id)))
	branch.now, n.xa = n.xa.now, branch
	for range 5 {
		branch.create()
	}
	n.pass(time.Minute)
	_, e := n.resolves(r, alice, resolver.Unverifiable)
	if e.Lie == nil {
		t.Fatalf("got %v, want an error with evidence of the fork", e)
	}
	if lie, err := audit.Check(bytes.NewReader(e.Lie.Evidence.Line()), n.trust); lie == nil {
		t.Errorf("the evidence does not hold: %v", err)
	}
	n.close(&double, branch, n.xb)
	if _, e := n.resolves(n.resolver(), alice, resolver.Unverifiable); !strings.Contains(e.Detail, "differs from the one") {
		t.Errorf("after the fork has closed the passport too: got %v, want an error about the differing closing", e)
	}
}

func TestResolverRefusesFalseMoveDestination(t *testing.T) {
	n := newNetwork(t)
	alice, r := n.xa.create(), n.resolver()
	n.move(alice, n.xa, n.xb)
	n.failing["xa"] = resolver.Moved
	n.resolves(r, alice, resolver.Unverifiable)
	n.failing["xc"] = resolver.Untrusted
	n.resolves(r, alice, resolver.Unverifiable)
	clear(n.failing)
	n.resolves(r, alice, noError)
}

func TestResolverDoesNotFollowEarlierMoveAgain(t *testing.T) {
	for name, later := range map[string]time.Duration{"kept": time.Second, "purged": 2 * keptAfterArrival} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t)
			alice, r, from := n.xc.create(), n.resolver(), n.xc
			for _, to := range []*world{n.xb, n.xc, n.xa} {
				n.move(alice, from, to)
				from.ok(n.report(alice, from, to))
				from = to
			}
			n.pass(later)
			n.resolves(r, alice, noError)
			n.close(alice, n.xa, n.xb)
			n.failing["xc"] = resolver.Unverifiable // xb still says that the passport has left for xc
			if _, e := n.resolves(r, alice, resolver.Moved); e.Result.To != "xb" {
				t.Errorf("got %v, want it on its way to xb", e)
			}
			n.failing["xb"] = resolver.Unreachable
			n.pass(2 * resolver.DefaultRefresh)
			n.resolves(r, alice, resolver.Unreachable)
		})
	}
}

func TestMovedPassportResolvesAfterOldCountryLeaves(t *testing.T) {
	n := newNetwork(t)
	movedOut, stayed, moving, far := n.xa.create(), n.xa.create(), n.xa.create(), n.xa.create()
	n.move(movedOut, n.xa, n.xc)
	n.move(far, n.xa, n.xb)
	n.move(far, n.xb, n.xc)
	n.move(moving, n.xa, n.xb)
	n.close(moving, n.xb, n.xc)
	n.failing["xa"] = hasLeft
	r := n.resolver()
	for _, p := range []*person{movedOut, far} {
		if found, _ := n.resolves(r, p, noError); found.Head != p.head || found.Proof.Origin != n.xc.s.Log().Published().Origin {
			t.Errorf("got %+v, want it in xc", found)
		}
	}
	n.resolves(r, moving, resolver.Moved)
	n.resolves(r, stayed, resolver.Suspended)
	r.Close() // no question is under way any more

	// The search through the remaining countries must not reveal identifiers to them.
	for _, asked := range n.asked {
		if strings.Contains(asked, string(stayed.id)) || strings.HasPrefix(asked, "xb") && strings.Contains(asked, string(movedOut.id)) {
			t.Errorf("%s: a country has learned an identifier that it never had", asked)
		}
	}

	// A right hint spares the search. A wrong one does no harm.
	for hint, others := range map[registry.Country]bool{"xc": false, "xb": true, "xa": true, "zz": true} {
		r, n.asked = n.resolver(), nil
		_, err := r.Find(t.Context(), string(movedOut.id), resolver.Query{Hint: hint})
		r.Close()
		if err != nil {
			t.Errorf("hint %s: unexpected error: %v", hint, err)
		}
		askedOthers := slices.ContainsFunc(n.asked, func(s string) bool { return !strings.HasPrefix(s, "xc") })
		if askedOthers && !others {
			t.Errorf("hint %s: got requests %v, want only requests to xc", hint, n.asked)
		}
	}

	n.failing["xb"] = resolver.Unreachable
	n.resolves(n.resolver(), movedOut, noError)
	n.resolves(n.resolver(), stayed, resolver.Unreachable) // it may be there
	n.failing["xb"] = hasLeft
	n.resolves(n.resolver(), far, noError)
	n.failing["xa"] = resolver.Suspended
	n.resolves(n.resolver(), movedOut, resolver.Suspended)
}

func TestMovedBackPassportResolvesAfterOtherCountryLeaves(t *testing.T) {
	n := newNetwork(t)
	back, stayed, r := n.xa.create(), n.xa.create(), n.resolver()
	for _, p := range []*person{back, stayed} {
		n.move(p, n.xa, n.xb)
		n.resolves(r, p, noError)
	}
	n.move(back, n.xb, n.xa)
	n.pass(time.Hour)
	n.failing["xb"] = hasLeft
	if found, _ := n.resolves(r, back, noError); found.Head != back.head {
		t.Errorf("got %+v, want its newest operation", found)
	}
	n.resolves(r, stayed, resolver.Suspended)
	n.resolves(n.resolver(), stayed, resolver.Suspended)
}
