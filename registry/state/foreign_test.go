package state

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

// network is the registries of three countries, xa, xb and xc, under one root zone.
type network struct {
	t          *testing.T
	xa, xb, xc *world
	trust      *proof.Trust
	failing    map[registry.Country]resolver.Kind // how a country fails when a resolver asks it

	serving sync.Mutex
	asked   []string // country and path of each request of a resolver
}

// newNetwork founds the three countries, and marks the test as parallel.
func newNetwork(t *testing.T) *network {
	t.Parallel()
	n := &network{t: t, failing: map[registry.Country]resolver.Kind{}}
	found := func(country registry.Country) *world {
		w := &world{t: t, s: n.open(), now: start, acc: testkit.Key(), country: country}
		p := registry.DefaultPolicy(country)
		p.Accreditation, p.Iat, p.PerHour, p.PerDay = []jws.Multikey{w.acc.Public().Multikey()}, start.Unix(), 100, 100
		w.ok(w.policy(p, w.acc))
		w.raise()
		w.publish()
		return w
	}
	n.xa = found("xa")
	n.xb = found("xb")
	n.xc = found("xc")
	n.admit("")
	return n
}

func (n *network) all() []*world { return []*world{n.xa, n.xb, n.xc} }

// admit sets the trust file of the zone to these lines and the current logs of all countries.
func (n *network) admit(lines string) {
	for _, w := range n.all() {
		lines += "log " + w.s.Log().Published().Key + "\n"
	}
	var err error
	n.trust, err = proof.ParseTrust([]byte(lines + "quorum none"))
	must(n.t, err)
}

// open opens an empty store whose root zone has the three countries.
func (n *network) open() *Store {
	s := openMem(n.t, vfs.NewMem())
	n.t.Cleanup(func() { _ = s.Close() })
	s.rootZone = func(c registry.Country) (*proof.Trust, error) {
		if c > "xc" {
			return noZone(c)
		}
		return n.trust, nil
	}
	return s
}

// fork replays a country's Raft log into a new store, checks that the state is the same, and returns the copy.
func (n *network) fork(w *world) *world {
	n.t.Helper()
	twin := *w
	twin.s, twin.log = n.open(), slices.Clone(w.log)
	_, err := twin.s.ApplyBatch(w.log)
	must(n.t, err)
	sameDump(n.t, "the state after a crash", dump(n.t, twin.s), dump(n.t, w.s))
	twin.verify()
	return &twin
}

// pass advances the clock of each country, and runs the ticks that are due.
func (n *network) pass(d time.Duration) {
	for _, w := range n.all() {
		w.now = w.now.Add(d)
		w.sweepAll()
	}
}

// pages publishes, and returns the whole bundle of a record.
func (w *world) pages(id registry.ID, q proof.Query) (b *proof.Bundle, text []byte) {
	w.t.Helper()
	w.publish()
	for more := true; more; q.From, more = b.Next() {
		page, err := w.bundle(id, q)
		must(w.t, err)
		text = append(append(text, page.JSON()...), '\n')
		b, err = proof.ParsePages(text)
		must(w.t, err)
	}
	return b, text
}

// prove publishes, and verifies the bundle of a record. known are disclosures of granted strands to include.
func (n *network) prove(w *world, id registry.ID, known ...registry.Disclosure) *proof.Answer {
	n.t.Helper()
	b, _ := w.pages(id, proof.Query{Disclosures: known})
	a, err := proof.VerifyAt(func(registry.ID) registry.Country { return w.country }, b, n.trust, nil, w.now.Time())
	must(n.t, err)
	return a
}

// once proposes one command for a statement with its attached bundle. A large bundle needs several.
func (w *world) once(t CommandType, raw []byte) (Result, error) {
	o, err := Parse(t, raw)
	if err != nil {
		return Result{}, err
	}
	return w.submit(w.s.Check(o, w.now))
}

// with proposes commands for a statement until its whole bundle is applied, as a leader does.
func (w *world) with(t CommandType, raw []byte) (Result, error) {
	for {
		r, err := w.once(t, raw)
		if !r.More {
			return r, err
		}
	}
}

// acceptFrom submits an acceptance by a provider that is registered in home. A foreign provider attaches its bundle.
func (w *world) acceptFrom(home *world, o *org, sub registry.ID, d registry.Digest, accepted bool) (Result, error) {
	if home == w {
		return w.acceptance(o, sub, d, accepted)
	}
	_, pages := home.pages(o.id, proof.Query{})
	return w.with(ForeignAcceptanceCommand, proof.Attach(string(w.acceptanceOf(o, sub, d, accepted).Bytes()), pages))
}

// refuses fails the test unless err has this kind and contains text.
func (n *network) refuses(kind registry.Kind, text string, err error) {
	n.t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
		n.t.Errorf("got kind %s (%v), want %s with %q", registry.KindOf(err), err, kind, text)
	}
}

func TestForeignProviderAcceptsAndWithdrawsStrand(t *testing.T) {
	n := newNetwork(t)
	vault := n.xb.provider("Tresor")
	d := n.xa.strand("purchases", vault.id)
	alice := n.xa.create(d)
	shows := func(want registry.Withheld) {
		t.Helper()
		node := n.xa.record(alice.id).Strands[0]
		proved := n.prove(n.xa, alice.id).Strands[0]
		if node.Withheld != want || proved.Withheld != want || len(node.Endpoints)+len(proved.Endpoints) > 0 {
			t.Errorf("the node shows %+v, and proves %+v, want %s", node, proved, want)
		}
	}
	shows(registry.NotAccepted)
	n.refuses(registry.NotFound, "must attach its bundle", second(n.xa.acceptance(vault, alice.id, d.Digest, true)))
	n.xa.ok(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, true))
	shows(registry.ProviderForeign)
	if !n.xa.ok(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, true)).Known {
		t.Error("the same acceptance again: Known = false, want true")
	}
	n.xa.ok(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, false))
	shows(registry.Withdrawn)
	n.fork(n.xa)
}

func TestForeignAcceptanceNeedsValidProof(t *testing.T) {
	n := newNetwork(t)
	vault, other, third := n.xb.provider("Tresor"), n.xb.provider("Anderer"), n.xc.provider("Dritter")
	d := n.xa.strand("purchases", vault.id)
	alice := n.xa.create(d)
	pagesOf := func(w *world, id registry.ID) []byte { _, text := w.pages(id, proof.Query{}); return text }
	send := func(by *org, pages []byte) (Result, error) {
		return n.xa.with(ForeignAcceptanceCommand,
			proof.Attach(string(n.xa.acceptanceOf(by, alice.id, d.Digest, true).Bytes()), pages))
	}

	// Wrong signers.
	good, thief := pagesOf(n.xb, vault.id), *vault
	thief.sign = other.sign
	n.refuses(registry.BadSignature, "", second(send(&thief, good)))
	n.refuses(registry.Forbidden, "placed with", second(send(other, pagesOf(n.xb, other.id))))

	// Wrong or malformed bundles.
	n.refuses(registry.Invalid, "another record", second(send(vault, pagesOf(n.xb, other.id))))
	n.refuses(registry.Invalid, "the proof from country xb", second(send(vault, pagesOf(n.xc, third.id))))
	n.refuses(registry.Invalid, "page 1", second(send(vault, nil)))
	n.refuses(registry.Invalid, "at most 1024 pages", second(send(vault, bytes.Repeat([]byte("1\n"), 5000))))
	n.refuses(registry.TooLarge, "", second(send(vault, bytes.Repeat([]byte("1"), proof.MaxAttached))))

	// A country outside the zone, an expired proof, and a deactivated provider.
	thief.id = registry.NewID("xd", vault.id.Create())
	n.refuses(registry.Forbidden, "cannot verify proofs from country xd", second(send(&thief, good)))
	n.pass(proof.MaxAge + time.Second)
	n.refuses(registry.Invalid, "old", second(send(vault, good)))
	n.xb.mustDeactivate(&vault.person)
	n.refuses(registry.Forbidden, "not an active record", second(send(vault, pagesOf(n.xb, vault.id))))
}

// The board can give a registry to a new operator, by naming a successor key for one log in the root zone. That key
// may sign one policy without the old operator.
func TestSuccessorKeyFromZoneReplacesPolicyOnce(t *testing.T) {
	n := newNetwork(t)
	w, heir := n.xa, testkit.Key()
	alice, epoch := w.create(), w.s.Incarnations().Present().Number
	next := func(by, to jws.PrivateKey) (Result, error) {
		p := *w.s.Policy()
		p.Version, p.Accreditation = p.Version+1, []jws.Multikey{to.Public().Multikey()}
		return w.policy(p, by)
	}
	decide := func(country registry.Country, epoch uint64) {
		n.admit(proof.SuccessorLine(proof.Origin("heir.example", country, epoch), heir.Public().Multikey()))
	}
	without := n.trust
	n.refuses(registry.Forbidden, "", second(next(heir, heir)))
	decide("xa", epoch+1) // for another incarnation
	n.refuses(registry.Forbidden, "", second(next(heir, heir)))
	decide("xb", epoch) // for another country
	n.refuses(registry.Forbidden, "", second(next(heir, heir)))

	decide("xa", epoch)
	w.ok(next(heir, heir))
	n.refuses(registry.Forbidden, "", second(next(w.acc, w.acc)))
	w.ok(next(heir, testkit.Key()))
	n.refuses(registry.Forbidden, "", second(next(heir, heir))) // once only

	n.prove(n.fork(w), alice.id)
	b, _ := w.pages(alice.id, proof.Query{})
	if _, err := proof.Verify(b, without, nil, w.now.Time()); !errors.Is(err, registry.Unverifiable) {
		t.Errorf("Verify without the board's decision: got %v, want unverifiable", err)
	}
}
