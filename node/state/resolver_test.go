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

// These tests run a real resolver against the stores of three countries. The network type serves as the resolver's root zone and
// HTTP transport.

// Registry implements resolver.Trust.
func (n *network) Registry(_ context.Context, c registry.Country) (resolver.Registry, error) {
	switch kind := n.failure(c); kind {
	case hasLeft:
		return resolver.Registry{}, &resolver.Error{Kind: resolver.Suspended}
	case resolver.Suspended, resolver.Untrusted:
		return resolver.Registry{}, &resolver.Error{Kind: kind}
	}
	return resolver.Registry{Nodes: []string{"http://" + string(c)}, Signers: n.trust, Transport: n}, nil
}

// setFailure makes requests to country c fail with the given kind. It is safe for concurrent use, because a search may abandon
// fetches that are still running.
func (n *network) setFailure(c registry.Country, kind resolver.Kind) { n.failures.Store(c, kind) }

func (n *network) clearFailures() { n.failures.Clear() }

// The method failure returns the kind of failure that was injected for country c, or noError.
func (n *network) failure(c registry.Country) resolver.Kind {
	kind, _ := n.failures.LoadOrStore(c, noError)
	return kind.(resolver.Kind)
}

// hasLeft is the failure kind that simulates a country that has left the federation.
const hasLeft resolver.Kind = "left"

// Remaining implements resolver.Federation.
func (n *network) Remaining(left registry.Country) (all []registry.Country) {
	for _, fx := range n.all() {
		if n.failure(left) == hasLeft && n.failure(fx.country) != hasLeft {
			all = append(all, fx.country)
		}
	}
	return all
}

// RoundTrip serves a request as a node of the country named by the URL's host.
func (n *network) RoundTrip(r *http.Request) (*http.Response, error) {
	fx := n.all()[r.URL.Host[1]-'a'] // the hosts are xa, xb and xc
	out := httptest.NewRecorder()

	n.serving.Lock()
	defer n.serving.Unlock()
	n.requests = append(n.requests, r.URL.Host+r.URL.Path)
	typ, body, err := fx.serve(r)
	if _, record, ok := bytes.Cut(body, []byte(`"record":`)); ok {
		n.entries += bytes.Count(record, []byte(`"jws":`))
	}
	switch n.failure(fx.country) {
	case resolver.Unreachable:
		return nil, io.EOF
	case resolver.Moved: // the node omits the history, and claims a move to xc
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
		typ = wire.TypeProblem
		status = wire.ProblemOf(err).Status
	}
	out.Header().Set("Content-Type", typ)
	out.WriteHeader(status)
	_, _ = out.Write(body)
	return out.Result(), nil
}

// serve handles a request for a tile or a bundle.
func (fx *fixture) serve(r *http.Request) (typ string, body []byte, err error) {
	if tile, err := merkle.ParseTilePath(r.URL.Path[1:]); err == nil {
		body, err = fx.store.Log().Tile(tile)
		return wire.TypeTile, body, err
	}

	name := path.Base(path.Dir(r.URL.Path))
	q := r.URL.Query()
	from, _ := strconv.ParseUint(q.Get(wire.ParamFrom), 10, 64)
	policyFrom, _ := strconv.ParseUint(q.Get(wire.ParamPolicyFrom), 10, 64)

	var b *proof.Bundle
	if key, _ := hex.DecodeString(name); len(key) == 32 {
		b, err = fx.store.Log().BuildSubjectBundle(r.Context(), merkle.Key(key))
	} else {
		version := registry.OpID(q.Get(wire.ParamVersion))
		b, err = fx.bundle(registry.ID(name), proof.Query{From: from, PolicyFrom: policyFrom, Version: version})
	}
	return wire.TypeJSON, b.JSON(), err
}

func (n *network) newResolver() *resolver.Resolver {
	r := resolver.New(n, resolver.Options{MaxStale: time.Hour, Now: func() time.Time { return n.xa.now.Time() }})
	n.t.Cleanup(r.Close)
	return r
}

// noError is the kind to expect from a lookup that succeeds.
const noError resolver.Kind = ""

// resolve publishes the logs of all countries, resolves p, and checks that the error has the wanted kind.
func (n *network) resolve(r *resolver.Resolver, p *person, want resolver.Kind) (*resolver.Result, *resolver.Error) {
	n.t.Helper()
	for _, fx := range n.all() {
		fx.publish()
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

// The passport is in xa and its provider in xb. A resolver shows the strand's endpoint only if xb proves that the provider is
// active.
func TestResolverVerifiesStatusOfForeignProvider(t *testing.T) {
	n := newNetwork(t)
	vault := n.xb.createProvider("Tresor")
	d := n.xa.newStrand("purchases", vault.id)
	alice := n.xa.createPassport(d)
	warm := n.newResolver() // this resolver keeps its cache throughout the test

	// wantStrand expects the strand's endpoint, or the reason why it is withheld.
	wantStrand := func(r *resolver.Resolver, want string, stale bool) {
		t.Helper()
		n.advance(resolver.DefaultRefresh)
		for range 2 { // the second lookup hits the cache
			found, _ := n.resolve(r, alice, noError)
			if s := found.Strands[0]; string(s.Withheld)+strings.Join(s.Endpoint, "") != want || found.Proof.Stale != stale {
				t.Errorf("got strand %+v and proof %+v, want %s and stale %t", s, found.Proof, want, stale)
			}
		}
	}

	wantStrand(warm, "not-accepted", false)
	n.xa.mustSucceed(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, true))
	endpoint := vault.url + d.Strand.Path + "/"
	wantStrand(warm, endpoint, false)

	// Make the provider's country fail in each possible way. If the country is unreachable, the resolver serves the cached
	// endpoint and marks it as stale. After any other failure, it withholds the endpoint.
	cases := map[resolver.Kind]string{
		resolver.Unreachable:  "country-unreachable",
		resolver.Suspended:    "country-suspended",
		resolver.Unverifiable: "country-unverifiable",
		resolver.Untrusted:    "provider-foreign",
	}

	for kind, want := range cases {
		n.setFailure("xb", kind)
		wantStrand(n.newResolver(), want, false)
		if kind == resolver.Unreachable {
			want = endpoint
		}
		wantStrand(warm, want, want == endpoint)
		n.clearFailures()
		wantStrand(warm, endpoint, false)
	}

	// The provider replaces its key, and is then suspended.
	vault.signKey = testkit.Key()
	n.xb.mustUpdate(&vault.person, firstKey, vault.orgRecord())
	wantStrand(warm, "not-accepted", false)

	n.xb.mustSucceed(n.xb.submitStatus(vault.id, vault.head, registry.OrgSuspended, 1))
	wantStrand(warm, "provider-suspended", false)
	n.setFailure("xb", resolver.Unreachable)
	n.advance(proof.MaxAge)
	n.resolve(warm, &vault.person, resolver.Unreachable) // the resolver never serves a stale result for a suspended provider
}

// After each step of four moves, both a resolver with a warm cache and a new resolver must locate the passport.
func TestResolverFollowsMoves(t *testing.T) {
	n := newNetwork(t)
	alice := n.xa.createPassport()
	warm := n.newResolver()
	from := n.xa

	for _, to := range []*fixture{n.xb, n.xa, n.xc, n.xb} {
		n.transferAndClose(alice, from, to)
		for _, r := range []*resolver.Resolver{warm, n.newResolver()} {
			if _, e := n.resolve(r, alice, resolver.Moved); e.Result.To != to.country {
				t.Errorf("got %v, want it on its way to %s", e, to.country)
			}
		}

		to.mustSucceed(to.submitAllPages(ArrivalCommand, from.arrivalOf(alice, alice.id)))
		from.mustSucceed(n.reportArrival(alice, from, to))

		// Resolve both before and after the old country has purged its rows.
		for _, later := range []time.Duration{time.Second, 2 * keptAfterArrival} {
			n.advance(later)
			for _, r := range []*resolver.Resolver{warm, n.newResolver()} {
				if found, _ := n.resolve(r, alice, noError); found.Head != alice.head ||
					found.Proof.Origin != to.store.Log().CurrentPublication().Origin {
					t.Errorf("got %+v, want it in %s", found, to.country)
				}
			}
		}
		from = to
	}

	if first, err := warm.Find(t.Context(), string(alice.id), resolver.Query{Version: alice.id.Create()}); err != nil ||
		first.Version.Seq != 0 {
		t.Errorf("first version: got %+v, %v, want seq 0", first, err)
	}

	// Suspend the country in which the passport was created. Only a resolver that already knows the new home can still find the
	// passport.
	n.setFailure("xa", resolver.Suspended)
	n.advance(time.Hour)
	n.resolve(warm, alice, noError)
	n.resolve(n.newResolver(), alice, resolver.Suspended)
	n.clearFailures()

	// Both resolvers see an erasure in the new home.
	n.xb.mustDeactivate(alice)
	n.advance(untilFinal)
	n.xb.mustErase(alice)
	n.resolve(warm, alice, resolver.Gone)
	n.resolve(n.newResolver(), alice, resolver.Gone)
}

// The old country proves that the passport has moved, and then serves a fork of its log in which the passport never moved. The
// resolver must reject the second response, and return evidence that an auditor accepts.
func TestResolverDetectsForkThatHidesMove(t *testing.T) {
	n := newNetwork(t)
	alice := n.xa.createPassport()
	r := n.newResolver()
	branch := n.fork(n.xa)
	aliceOnFork := *alice
	n.transferAndClose(alice, n.xa, n.xb)
	n.resolve(r, alice, resolver.Moved)
	n.xb.mustSucceed(n.xb.submitAllPages(ArrivalCommand, n.xa.arrivalOf(alice, alice.id)))

	// From here on, the fork serves xa's requests. Add entries to the fork, so that it does not merely look out of date.
	branch.now, n.xa = n.xa.now, branch

	for range 5 {
		branch.createPassport()
	}

	n.advance(time.Minute)
	_, e := n.resolve(r, alice, resolver.Unverifiable)
	if e.Lie == nil {
		t.Fatalf("got %v, want an error with evidence of the fork", e)
	}
	if lie, err := audit.Check(bytes.NewReader(e.Lie.Evidence.Line()), n.trust); lie == nil {
		t.Errorf("the evidence does not hold: %v", err)
	}

	n.transferAndClose(&aliceOnFork, branch, n.xb)
	if _, e := n.resolve(n.newResolver(), alice, resolver.Unverifiable); !strings.Contains(e.Detail, "differs from the one") {
		t.Errorf("after the fork has closed the passport too: got %v, want an error about the differing closing", e)
	}
}

// The passport has moved to xb. If xa names another destination without proof, the resolver reports the response as unverifiable
// and does not cache it.
func TestResolverRefusesFalseMoveDestination(t *testing.T) {
	n := newNetwork(t)
	alice := n.xa.createPassport()
	r := n.newResolver()
	n.move(alice, n.xa, n.xb)
	n.setFailure("xa", resolver.Moved) // xa now claims that the passport went to xc
	n.resolve(r, alice, resolver.Unverifiable)
	n.setFailure("xc", resolver.Untrusted)
	n.resolve(r, alice, resolver.Unverifiable)
	n.clearFailures()
	n.resolve(r, alice, noError)
}

// A passport moves from xc to xb, back to xc, on to xa, and then leaves for xb again. Until it arrives, xb still reports that the
// passport has moved to xc, which is out of date. The resolver must not follow that pointer, whether or not xb has already
// deleted the passport's rows.
func TestResolverIgnoresOutdatedForwardingPointer(t *testing.T) {
	for name, later := range map[string]time.Duration{"kept": time.Second, "purged": 2 * keptAfterArrival} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t)
			alice := n.xc.createPassport()
			r := n.newResolver()
			from := n.xc

			for _, to := range []*fixture{n.xb, n.xc, n.xa} {
				n.move(alice, from, to)
				from.mustSucceed(n.reportArrival(alice, from, to))
				from = to
			}

			n.advance(later)
			n.resolve(r, alice, noError)
			n.transferAndClose(alice, n.xa, n.xb)
			n.setFailure("xc", resolver.Unverifiable) // xb still says that the passport has left for xc
			if _, e := n.resolve(r, alice, resolver.Moved); e.Result.To != "xb" {
				t.Errorf("got %v, want it on its way to xb", e)
			}

			n.setFailure("xb", resolver.Unreachable)
			n.advance(2 * resolver.DefaultRefresh)
			n.resolve(r, alice, resolver.Unreachable)
		})
	}
}

// When xa leaves the federation, a resolver searches the other countries for passports that were created in xa. It finds
// those that have moved out, and reports the others as suspended.
func TestMovedPassportResolvesAfterOldCountryLeavesFederation(t *testing.T) {
	n := newNetwork(t)
	movedOut := n.xa.createPassport()
	stayed := n.xa.createPassport()
	moving := n.xa.createPassport()
	far := n.xa.createPassport()
	n.move(movedOut, n.xa, n.xc)
	n.move(far, n.xa, n.xb)
	n.move(far, n.xb, n.xc)
	n.move(moving, n.xa, n.xb)
	n.transferAndClose(moving, n.xb, n.xc)
	n.setFailure("xa", hasLeft)
	r := n.newResolver()

	for _, p := range []*person{movedOut, far} {
		if found, _ := n.resolve(r, p, noError); found.Head != p.head || found.Proof.Origin != n.xc.store.Log().CurrentPublication().Origin {
			t.Errorf("got %+v, want it in xc", found)
		}
	}

	n.resolve(r, moving, resolver.Moved)
	n.resolve(r, stayed, resolver.Suspended)
	r.Close() // no request is in flight after this

	// The search through the remaining countries must not reveal identifiers to them.
	for _, asked := range n.requests {
		if strings.Contains(asked, string(stayed.id)) ||
			strings.HasPrefix(asked, "xb") && strings.Contains(asked, string(movedOut.id)) {
			t.Errorf("%s: a country has learned an identifier that it never had", asked)
		}
	}

	// If the caller hints at the right country, the resolver queries no others. A wrong hint is harmless.
	for hint, mayAskOthers := range map[registry.Country]bool{"xc": false, "xb": true, "xa": true, "zz": true} {
		r = n.newResolver()
		n.requests = nil
		_, err := r.Find(t.Context(), string(movedOut.id), resolver.Query{Hint: hint})
		r.Close()
		if err != nil {
			t.Errorf("hint %s: unexpected error: %v", hint, err)
		}
		askedOthers := slices.ContainsFunc(n.requests, func(s string) bool { return !strings.HasPrefix(s, "xc") })
		if askedOthers && !mayAskOthers {
			t.Errorf("hint %s: got requests %v, want only requests to xc", hint, n.requests)
		}
	}

	// If one country is unreachable, the lookup fails only if no other country has the passport.
	n.setFailure("xb", resolver.Unreachable)
	n.resolve(n.newResolver(), movedOut, noError)
	n.resolve(n.newResolver(), stayed, resolver.Unreachable) // the passport might be in xb
	n.setFailure("xb", hasLeft)
	n.resolve(n.newResolver(), far, noError)

	// The resolver does not search the other countries if xa is merely suspended.
	n.setFailure("xa", resolver.Suspended)
	n.resolve(n.newResolver(), movedOut, resolver.Suspended)
}

// The resolver last saw two passports in xb, which then leaves the federation. The resolver still finds the passport that has
// moved back to xa.
func TestReturnedPassportResolvesAfterOtherCountryLeavesFederation(t *testing.T) {
	n := newNetwork(t)
	back := n.xa.createPassport()
	stayed := n.xa.createPassport()
	r := n.newResolver()

	for _, p := range []*person{back, stayed} {
		n.move(p, n.xa, n.xb)
		n.resolve(r, p, noError)
	}

	n.move(back, n.xb, n.xa)
	n.advance(time.Hour)
	n.setFailure("xb", hasLeft)
	if found, _ := n.resolve(r, back, noError); found.Head != back.head {
		t.Errorf("got %+v, want its newest operation", found)
	}

	n.resolve(r, stayed, resolver.Suspended)
	n.resolve(n.newResolver(), stayed, resolver.Suspended)
}
