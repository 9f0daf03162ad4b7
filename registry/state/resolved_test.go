package state

import (
	"bytes"
	"cmp"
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

// These tests have a resolver ask the states of several countries, whose clocks they control.

// Registry implements resolver.Trust.
func (n *network) Registry(_ context.Context, c registry.Country) (resolver.Registry, error) {
	if kind := n.failing[c]; kind == hasLeft {
		return resolver.Registry{}, &resolver.Error{Kind: resolver.Suspended}
	} else if kind == resolver.Suspended || kind == resolver.Untrusted {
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
	w, out := n.all()[r.URL.Host[1]-'a'], httptest.NewRecorder()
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

func (n *network) resolver() *resolver.Resolver {
	r := resolver.New(n, resolver.Options{MaxStale: time.Hour, Now: func() time.Time { return n.xa.now.Time() }})
	n.t.Cleanup(r.Close)
	return r
}

// resolves expects an error of this kind, or none.
func (n *network) resolves(r *resolver.Resolver, p *person, want resolver.Kind) (*resolver.Result, *resolver.Error) {
	n.t.Helper()
	for _, w := range n.all() {
		w.publish()
	}
	found, err := r.Resolve(n.t.Context(), string(p.id))
	e, _ := errors.AsType[*resolver.Error](err)
	if cmp.Or(e, new(resolver.Error)).Kind != want {
		n.t.Fatalf("%+v, %#v: expected %q", found, e, want)
	}
	return found, e
}

func TestResolverProvesForeignProviders(t *testing.T) {
	n := newNetwork(t)
	vault := n.xb.provider("Tresor")
	d := n.xa.strand("purchases", vault.id)
	alice, old := n.xa.create(d), n.resolver()
	shows := func(r *resolver.Resolver, want string, stale bool) {
		t.Helper()
		n.pass(resolver.DefaultRefresh)
		for range 2 { // the second is from the cache
			found, _ := n.resolves(r, alice, "")
			if s := found.Strands[0]; string(s.Withheld)+strings.Join(s.Endpoint, "") != want || found.Proof.Stale != stale {
				t.Errorf("%+v, %+v: expected %s", s, found.Proof, want)
			}
		}
	}
	shows(old, "not-accepted", false)
	n.xa.ok(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, true))
	endpoint := vault.url + d.Strand.Path + "/"
	shows(old, endpoint, false)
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
	vault.sign = testkit.Key()
	n.xb.do(&vault.person, n.xb.op(&vault.person, registry.Update, 0, "", vault.orgRecord()))
	shows(old, "not-accepted", false)
	n.xb.ok(n.xb.status(vault.id, vault.head, registry.OrgSuspended, 1))
	shows(old, "provider-suspended", false)
	n.failing["xb"] = resolver.Unreachable
	n.pass(proof.MaxAge)
	n.resolves(old, &vault.person, resolver.Unreachable) // a suspended one is never stale
}

func TestResolverFollowsMoves(t *testing.T) {
	n := newNetwork(t)
	alice, old, from := n.xa.create(), n.resolver(), n.xa
	for _, to := range []*world{n.xb, n.xa, n.xc, n.xb} {
		n.close(alice, from, to)
		for _, r := range []*resolver.Resolver{old, n.resolver()} {
			if _, e := n.resolves(r, alice, resolver.Moved); e.Result.To != to.country {
				t.Errorf("%v: expected it on its way to %s", e, to.country)
			}
		}
		to.ok(to.with(ArrivalCommand, from.arrivalOf(alice, alice.id)))
		from.ok(n.report(alice, from, to))
		for _, later := range []time.Duration{time.Second, 2 * keptAfterArrival} {
			n.pass(later)
			for _, r := range []*resolver.Resolver{old, n.resolver()} {
				if found, _ := n.resolves(r, alice, ""); found.Head != alice.head ||
					found.Proof.Origin != to.s.Log().Published().Origin {
					t.Errorf("%+v: expected it in %s", found, to.country)
				}
			}
		}
		from = to
	}
	if first, err := old.Find(t.Context(), string(alice.id), resolver.Query{Version: alice.id.Create()}); err != nil ||
		first.Version.Seq != 0 {
		t.Errorf("its first version: %+v, %v", first, err)
	}
	n.failing["xa"] = resolver.Suspended
	n.pass(time.Hour)
	n.resolves(old, alice, "")
	n.resolves(n.resolver(), alice, resolver.Suspended)
	clear(n.failing)
	n.xb.do(alice, n.xb.op(alice, registry.Deactivate, 0, "", nil))
	n.pass(untilFinal)
	n.xb.do(alice, n.xb.op(alice, registry.Erase, 0, "", nil))
	n.resolves(old, alice, resolver.Gone)
	n.resolves(n.resolver(), alice, resolver.Gone)
}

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
		t.Fatalf("no evidence: %v", e)
	}
	if lie, err := audit.Check(bytes.NewReader(e.Lie.Evidence.Line()), n.trust); lie == nil {
		t.Errorf("the evidence does not hold: %v", err)
	}
	n.close(&double, branch, n.xb)
	if _, e := n.resolves(n.resolver(), alice, resolver.Unverifiable); !strings.Contains(e.Detail, "differs from the one") {
		t.Errorf("closed a second time: %v", e)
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
	n.resolves(r, alice, "")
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
			n.resolves(r, alice, "")
			n.close(alice, n.xa, n.xb)
			n.failing["xc"] = resolver.Unverifiable // xb still says that she has left for xc
			if _, e := n.resolves(r, alice, resolver.Moved); e.Result.To != "xb" {
				t.Errorf("%v: expected it on its way to xb", e)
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
		if found, _ := n.resolves(r, p, ""); found.Head != p.head || found.Proof.Origin != n.xc.s.Log().Published().Origin {
			t.Errorf("%+v: expected it in xc", found)
		}
	}
	n.resolves(r, moving, resolver.Moved)
	n.resolves(r, stayed, resolver.Suspended)
	r.Close() // no question is under way any more
	for _, asked := range n.asked {
		if strings.Contains(asked, string(stayed.id)) || strings.HasPrefix(asked, "xb") && strings.Contains(asked, string(movedOut.id)) {
			t.Errorf("%s: a country has learned an identifier that it never had", asked)
		}
	}

	for hint, others := range map[registry.Country]bool{"xc": false, "xb": true, "xa": true, "zz": true} {
		r, n.asked = n.resolver(), nil
		_, err := r.Find(t.Context(), string(movedOut.id), resolver.Query{Hint: hint})
		r.Close()
		if err != nil || !others && slices.ContainsFunc(n.asked, func(s string) bool { return !strings.HasPrefix(s, "xc") }) {
			t.Errorf("with the hint %s: %v, after %v", hint, err, n.asked)
		}
	}

	n.failing["xb"] = resolver.Unreachable
	n.resolves(n.resolver(), movedOut, "")
	n.resolves(n.resolver(), stayed, resolver.Unreachable) // it may be there
	n.failing["xb"] = hasLeft
	n.resolves(n.resolver(), far, "")
	n.failing["xa"] = resolver.Suspended
	n.resolves(n.resolver(), movedOut, resolver.Suspended)
}

func TestMovedBackPassportResolvesAfterOtherCountryLeaves(t *testing.T) {
	n := newNetwork(t)
	back, stayed, r := n.xa.create(), n.xa.create(), n.resolver()
	for _, p := range []*person{back, stayed} {
		n.move(p, n.xa, n.xb)
		n.resolves(r, p, "")
	}
	n.move(back, n.xb, n.xa)
	n.pass(time.Hour)
	n.failing["xb"] = hasLeft
	if found, _ := n.resolves(r, back, ""); found.Head != back.head {
		t.Errorf("%+v: expected its newest operation", found)
	}
	n.resolves(r, stayed, resolver.Suspended)
	n.resolves(n.resolver(), stayed, resolver.Suspended)
}
