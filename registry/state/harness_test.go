package state

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

const (
	testCountry = registry.Country("qm")
	start       = registry.Millis(1_795_000_000_000)
	window      = registry.Millis(registry.DefaultRecoveryWindow / time.Millisecond)
	purchases   = "https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"
)

// The rotation keys of a person, strongest first. A stronger key can undo the operations of a weaker one.
const (
	firstKey = iota
	secondKey
	thirdKey
)

// noUndo is the undo argument for every act but a recover.
const noUndo registry.OpID = ""

// failer is what the harness needs of a test. Both testing.T and rapid.T have it.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

// world is a store, a clock, and a log of all entries that the store has applied.
type world struct {
	t     failer
	s     *Store
	now   registry.Millis
	index uint64
	log   []Entry
	acc   jws.PrivateKey // accreditation key

	country registry.Country // empty: testCountry
}

func must(t failer, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%v", err)
	}
}

func openMem(t failer, fs vfs.FS) *Store {
	t.Helper()
	s, err := Open("state", Options{FS: fs, CacheBytes: 8 << 20, MemTableBytes: 1 << 20})
	must(t, err)
	return s
}

// newWorld returns a world with a policy, at the newest level.
func newWorld(t *testing.T) *world {
	t.Helper()
	w := bareWorld(t, openMem(t, vfs.NewMem()))
	t.Cleanup(func() { _ = w.s.Close() })
	return w
}

// bareWorld is like newWorld, on a store that the caller opens and closes.
func bareWorld(t failer, s *Store) *world {
	t.Helper()
	w := foundedAtLevel1(t, s, testkit.Key())
	w.raise()
	return w
}

// raise raises the state to the newest level.
func (w *world) raise() {
	w.t.Helper()
	p, err := w.s.LevelProposal(MaxLevel)
	w.ok(w.submit(p, nil, err))
}

// foundedAtLevel1 returns a world with a policy, at the level of the first release.
func foundedAtLevel1(t failer, s *Store, acc jws.PrivateKey) *world {
	t.Helper()
	w := &world{t: t, s: s, now: start, acc: acc}
	p := registry.DefaultPolicy(testCountry)
	p.Accreditation = []jws.Multikey{w.acc.Public().Multikey()}
	p.Iat = start.Unix()
	w.ok(w.policy(p, w.acc))
	return w
}

// seedOf returns a fixed random seed for the entry at this index.
func seedOf(index uint64) [32]byte { return sha256.Sum256(binary.BigEndian.AppendUint64(nil, index)) }

// propose applies commands as one entry.
func (w *world) propose(commands ...Command) []Result {
	w.t.Helper()
	w.index++
	b := Batch{Time: w.now, Seed: seedOf(w.index), Commands: commands}
	data, err := w.s.Encode(&b)
	must(w.t, err)
	e := Entry{Index: w.index, Term: 1, Data: data}
	results, err := w.s.ApplyBatch([]Entry{e})
	must(w.t, err)
	w.log = append(w.log, e)
	if len(results) != 1 || len(results[0]) != len(commands) {
		w.t.Fatalf("got results for %d entries, want 1 entry with %d results", len(results), len(commands))
	}
	return results[0]
}

// submit proposes what one of the store's checks returned, as a leader does.
func (w *world) submit(p Proposal, known *Result, err error) (Result, error) {
	w.t.Helper()
	if err != nil {
		return Result{}, err
	}
	if known != nil {
		return *known, known.Err
	}
	r := w.propose(p.Command())[0]
	return r, r.Err
}

// operation checks an operation and proposes it. The next methods do the same for the other kinds of statement.
func (w *world) operation(op *registry.Operation) (Result, error) {
	w.t.Helper()
	return w.submit(w.s.Check(op, w.now))
}

// checkPolicy is Store.Check for the text of a signed policy.
func checkPolicy(s *Store, raw []byte) (Proposal, *Result, error) {
	p, err := registry.ParseSignedPolicy(raw)
	if err != nil {
		return Proposal{}, nil, err
	}
	return s.Check(p, 0)
}

func (w *world) policy(p registry.Policy, signer jws.Signer) (Result, error) {
	w.t.Helper()
	msg, err := p.Sign(signer)
	must(w.t, err)
	return w.submit(checkPolicy(w.s, []byte(msg.Compact())))
}

func (w *world) status(id registry.ID, head registry.OpID, st registry.OrgStatus, epoch uint64) (Result, error) {
	w.t.Helper()
	msg, err := registry.StatusContent{Sub: id, Head: head, Status: st, Epoch: epoch, Iat: w.now.Unix(), Reason: "as asked"}.Sign(w.acc)
	must(w.t, err)
	s, err := registry.ParseStatus([]byte(msg.Compact()))
	must(w.t, err)
	return w.submit(w.s.Check(s, w.now))
}

func (w *world) acceptance(o *org, sub registry.ID, d registry.Digest, accepted bool) (Result, error) {
	w.t.Helper()
	return w.submit(w.s.Check(w.acceptanceOf(o, sub, d, accepted), w.now))
}

func (w *world) acceptanceOf(o *org, sub registry.ID, d registry.Digest, accepted bool) *registry.Acceptance {
	w.t.Helper()
	msg, err := registry.AcceptanceContent{Iss: o.id, Sub: sub, Strand: d, Accepted: &accepted, Iat: w.now.Unix()}.Sign(o.sign, "sign-1")
	must(w.t, err)
	a, err := registry.ParseAcceptance([]byte(msg.Compact()))
	must(w.t, err)
	return a
}

// ok fails the test if the result is a refusal.
func (w *world) ok(r Result, err error) Result {
	w.t.Helper()
	must(w.t, err)
	return r
}

// refused fails the test unless err has this kind.
func (w *world) refused(kind registry.Kind, err error) {
	w.t.Helper()
	if !errors.Is(err, kind) {
		w.t.Fatalf("got %v, want a refusal of kind %s", err, kind)
	}
}

func (w *world) record(id registry.ID) *View {
	w.t.Helper()
	v, err := w.s.Record(id)
	must(w.t, err)
	return v
}

// verify checks the store's content hash and counts against its rows.
func (w *world) verify() {
	w.t.Helper()
	must(w.t, w.s.VerifyContent(context.Background()))
	checkCounts(w.t, w.s)
}

// person is a holder with the rotation keys, strongest first, and the head of the record.
type person struct {
	id   registry.ID
	keys []jws.PrivateKey
	use  jws.PrivateKey
	head registry.OpID
	seq  uint64
	last *registry.Operation
}

func newPerson(t failer) *person {
	return &person{keys: []jws.PrivateKey{testkit.Key(), testkit.Key()}, use: testkit.Key()}
}

func (p *person) record(strands ...registry.Digest) *registry.Record {
	r := &registry.Record{Kind: registry.Passport, Strands: slices.Clone(strands),
		Keys: []registry.Key{{ID: "grant-1", Key: p.use.Public().Multikey(), Use: []registry.Use{registry.UseGrant}}}}
	for _, k := range p.keys {
		r.Rotation = append(r.Rotation, k.Public().Multikey())
	}
	return r
}

// op signs an operation with key number k. The operation builds on the head that p remembers.
func (w *world) op(p *person, act registry.Act, k int, undo registry.OpID, r *registry.Record, d ...registry.Disclosure) *registry.Operation {
	w.t.Helper()
	c := registry.Content{Act: act, ID: p.id, Prev: p.head, Seq: p.seq + 1, Iat: w.now.Unix(), Undo: undo, Record: r}
	if act == registry.Create {
		c.Country, c.Seq = cmp.Or(w.country, testCountry), 0
	}
	op, err := c.Sign(p.keys[k], d...)
	must(w.t, err)
	return op
}

// do applies an operation, which must be accepted, and moves the person's head.
func (w *world) do(p *person, op *registry.Operation) Result {
	w.t.Helper()
	r := w.ok(w.operation(op))
	p.id, p.head, p.seq, p.last = op.ID, op.Name, op.Seq, op
	return r
}

// mustUpdate replaces the record of p, signed with rotation key number k.
func (w *world) mustUpdate(p *person, k int, r *registry.Record, d ...registry.Disclosure) {
	w.t.Helper()
	w.do(p, w.op(p, registry.Update, k, noUndo, r, d...))
}

// mustDeactivate deactivates the record of p with its strongest key.
func (w *world) mustDeactivate(p *person) {
	w.t.Helper()
	w.do(p, w.op(p, registry.Deactivate, firstKey, noUndo, nil))
}

// mustErase erases the record of p with its strongest key.
func (w *world) mustErase(p *person) {
	w.t.Helper()
	w.do(p, w.op(p, registry.Erase, firstKey, noUndo, nil))
}

// create creates a passport with new keys and these strands.
func (w *world) create(d ...registry.Disclosure) *person {
	w.t.Helper()
	p := newPerson(w.t)
	w.do(p, w.op(p, registry.Create, firstKey, noUndo, p.record(digests(d)...), d...))
	return p
}

func digests(ds []registry.Disclosure) (out []registry.Digest) {
	for _, d := range ds {
		out = append(out, d.Digest)
	}
	return out
}

// org is an organisation.
type org struct {
	person
	sign jws.PrivateKey
	name string
	url  string
}

func (o *org) orgRecord() *registry.Record {
	return &registry.Record{Kind: registry.Organisation, Rotation: []jws.Multikey{o.keys[0].Public().Multikey(), o.keys[1].Public().Multikey()},
		Keys: []registry.Key{{ID: "sign-1", Key: o.sign.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
		Name: o.name, Jurisdiction: "fi", Roles: []registry.Role{registry.RoleProvider}, Domain: "vault.example",
		Endpoints: []registry.Endpoint{{Protocol: "https://solidproject.org/TR/protocol", URL: o.url}}}
}

// organisation creates a provider that is not accredited yet.
func (w *world) organisation(name string) *org {
	w.t.Helper()
	o := &org{person: *newPerson(w.t), sign: testkit.Key(), name: name, url: "https://vault.example/"}
	w.do(&o.person, w.op(&o.person, registry.Create, firstKey, noUndo, o.orgRecord()))
	return o
}

// provider creates a provider and accredits it.
func (w *world) provider(name string) *org {
	w.t.Helper()
	o := w.organisation(name)
	w.ok(w.status(o.id, o.head, registry.OrgActive, 1))
	return o
}

// strand returns the disclosure of a new public strand.
func (w *world) strand(id string, provider registry.ID) registry.Disclosure {
	w.t.Helper()
	d, err := registry.NewDisclosure(registry.Strand{ID: id, Provider: provider, Path: "s/" + id, Visibility: registry.Public,
		Class: []string{purchases}, Tags: []string{"frequent-flyer"}})
	must(w.t, err)
	return d
}

// dump returns every replicated row, and the index and the hash of the state.
func dump(t failer, s *Store) []string {
	t.Helper()
	var rows []string
	must(t, s.Scan(context.Background(), func(k, v []byte) error {
		rows = append(rows, fmt.Sprintf("%q = %x", k, v))
		return nil
	}))
	index, hash := s.StateHash()
	return append(rows, fmt.Sprintf("%d %x", index, hash))
}

// sameDump fails the test at the first row in which two dumps differ.
func sameDump(t failer, what string, got, want []string) {
	t.Helper()
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || got[i] != want[i] {
			t.Fatalf("%s: row %d differs (got %d rows, want %d):\ngot  %s\nwant %s", what, i, len(got), len(want), at(got, i), at(want, i))
		}
	}
}

// sameTrees checks that two stores have the same log and the same map.
func sameTrees(t failer, got, want *Store) {
	t.Helper()
	g, w := got.visible.Load().trees, want.visible.Load().trees
	if g.Log.Size() != w.Log.Size() || g.Log.Root() != w.Log.Root() || g.Map.Root() != w.Map.Root() {
		t.Fatalf("log of %d leaves, root %s, and map %s; want %d, %s and %s",
			g.Log.Size(), g.Log.Root(), g.Map.Root(), w.Log.Size(), w.Log.Root(), w.Map.Root())
	}
}

func at(rows []string, i int) string {
	if i >= len(rows) {
		return "(none)"
	}
	return rows[i]
}

func sum256(b []byte) [32]byte { return sha256.Sum256(b) }

// openOnDisk opens a new store whose files a test can read, and returns their directory.
func openOnDisk(t *testing.T) (*Store, string) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "state")
	s, err := Open(dir, Options{MemTableBytes: 1 << 20, CacheBytes: 8 << 20})
	must(t, err)
	return s, dir
}
