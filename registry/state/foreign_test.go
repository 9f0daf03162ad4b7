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

// network is three countries under one zone.
type network struct {
	t          *testing.T
	xa, xb, xc *world
	trust      *proof.Trust
	failing    map[registry.Country]resolver.Kind // towards a resolver

	serving sync.Mutex
	asked   []string // by a resolver: country and path
}

func newNetwork(t *testing.T) *network {
	t.Parallel()
	n := &network{t: t, failing: map[registry.Country]resolver.Kind{}}
	for country, place := range map[registry.Country]**world{"xa": &n.xa, "xb": &n.xb, "xc": &n.xc} {
		w := &world{t: t, s: n.open(), now: start, acc: testkit.Key(), country: country}
		p := registry.DefaultPolicy(country)
		p.Accreditation, p.Iat, p.PerHour, p.PerDay = []jws.Multikey{w.acc.Public().Multikey()}, start.Unix(), 100, 100
		w.ok(w.policy(p, w.acc))
		w.raise()
		w.publish()
		*place = w
	}
	n.admit("")
	return n
}

func (n *network) all() []*world { return []*world{n.xa, n.xb, n.xc} }

// admit makes a zone of the present logs and some more lines.
func (n *network) admit(lines string) {
	for _, w := range n.all() {
		lines += "log " + w.s.Log().Published().Key + "\n"
	}
	var err error
	n.trust, err = proof.ParseTrust([]byte(lines + "quorum none"))
	must(n.t, err)
}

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

// fork returns a country as a node has it that has applied its Raft log anew.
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

// pass lets time pass in all countries, which do what is due.
func (n *network) pass(d time.Duration) {
	for _, w := range n.all() {
		for w.now = w.now.Add(d); w.s.DueTick(w.now); {
			w.propose(TickProposal().Command())
		}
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

func (n *network) prove(w *world, id registry.ID, known ...registry.Disclosure) *proof.Answer {
	n.t.Helper()
	b, _ := w.pages(id, proof.Query{Disclosures: known})
	a, err := proof.VerifyAt(func(registry.ID) registry.Country { return w.country }, b, n.trust, nil, w.now.Time())
	must(n.t, err)
	return a
}

// once proposes one command for a statement with its bundle. with goes on until that is done, as a leader
// does.
func (w *world) once(t CommandType, raw []byte) (Result, error) {
	o, err := Parse(t, raw)
	if err != nil {
		return Result{}, err
	}
	return w.submit(w.s.Check(o, w.now))
}

func (w *world) with(t CommandType, raw []byte) (r Result, err error) {
	for r.More = true; r.More; {
		r, err = w.once(t, raw)
	}
	return r, err
}

func (w *world) acceptFrom(home *world, o *org, sub registry.ID, d registry.Digest, accepted bool) (Result, error) {
	if home == w {
		return w.acceptance(o, sub, d, accepted)
	}
	_, pages := home.pages(o.id, proof.Query{})
	return w.with(ForeignAcceptanceCommand, proof.Attach(string(w.acceptanceOf(o, sub, d, accepted).Bytes()), pages))
}

// refuses returns a function that expects a refusal of this kind, with this text in it.
func (n *network) refuses(kind registry.Kind, text string) func(Result, error) {
	return func(_ Result, err error) {
		n.t.Helper()
		if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
			n.t.Errorf("%s: %v: expected %s, with %q", registry.KindOf(err), err, kind, text)
		}
	}
}

func TestForeignProviderAcceptsAndWithdrawsStrand(t *testing.T) {
	n := newNetwork(t)
	vault := n.xb.provider("Tresor")
	d := n.xa.strand("purchases", vault.id)
	alice := n.xa.create(d)
	shows := func(want registry.Withheld) {
		t.Helper()
		if node, proved := n.xa.record(alice.id).Strands[0], n.prove(n.xa, alice.id).Strands[0]; node.Withheld != want ||
			proved.Withheld != want || len(node.Endpoints)+len(proved.Endpoints) > 0 {
			t.Errorf("the node shows %+v, and proves %+v: expected %s", node, proved, want)
		}
	}
	shows(registry.NotAccepted)
	n.refuses(registry.NotFound, "must attach its bundle")(n.xa.acceptance(vault, alice.id, d.Digest, true))
	n.xa.ok(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, true))
	shows(registry.ProviderForeign)
	if !n.xa.ok(n.xa.acceptFrom(n.xb, vault, alice.id, d.Digest, true)).Known {
		t.Error("the same statement was taken twice")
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
	good, thief := pagesOf(n.xb, vault.id), *vault
	thief.sign = other.sign
	n.refuses(registry.BadSignature, "")(send(&thief, good))
	n.refuses(registry.Forbidden, "placed with")(send(other, pagesOf(n.xb, other.id)))
	n.refuses(registry.Invalid, "another record")(send(vault, pagesOf(n.xb, other.id)))
	n.refuses(registry.Invalid, "the proof from country xb")(send(vault, pagesOf(n.xc, third.id)))
	n.refuses(registry.Invalid, "page 1")(send(vault, nil))
	n.refuses(registry.Invalid, "at most 1024 pages")(send(vault, bytes.Repeat([]byte("1\n"), 5000)))
	n.refuses(registry.TooLarge, "")(send(vault, bytes.Repeat([]byte("1"), proof.MaxAttached)))
	thief.id = registry.NewID("xd", vault.id.Create())
	n.refuses(registry.Forbidden, "cannot verify proofs from country xd")(send(&thief, good))
	n.pass(proof.MaxAge + time.Second)
	n.refuses(registry.Invalid, "old")(send(vault, good))
	n.xb.do(&vault.person, n.xb.op(&vault.person, registry.Deactivate, 0, "", nil))
	n.refuses(registry.Forbidden, "not an active record")(send(vault, pagesOf(n.xb, vault.id)))
}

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
	n.refuses(registry.Forbidden, "")(next(heir, heir))
	decide("xa", epoch+1) // only the restored registry is given away
	n.refuses(registry.Forbidden, "")(next(heir, heir))
	decide("xb", epoch)
	n.refuses(registry.Forbidden, "")(next(heir, heir))
	decide("xa", epoch)
	w.ok(next(heir, heir))
	n.refuses(registry.Forbidden, "")(next(w.acc, w.acc))
	w.ok(next(heir, testkit.Key()))
	n.refuses(registry.Forbidden, "")(next(heir, heir)) // once only
	n.prove(n.fork(w), alice.id)
	b, _ := w.pages(alice.id, proof.Query{})
	if _, err := proof.Verify(b, without, nil, w.now.Time()); !errors.Is(err, registry.Unverifiable) {
		t.Errorf("without the board's decision: %v", err)
	}
}
