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
	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

const (
	testCountry = registry.Country("qm")
	start       = registry.Millis(1_795_000_000_000)
	window      = registry.Millis(registry.DefaultRecoveryWindow / time.Millisecond)
	purchases   = "https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"
)

// Durations in milliseconds, the unit of a fixture's clock.
const (
	minuteMillis = 60_000
	hourMillis   = 60 * minuteMillis
)

// The rotation keys of a person, strongest first. A stronger key can undo the operations of a weaker one.
const (
	firstKey = iota
	secondKey
	thirdKey
)

// noUndo is the undo argument for every operation except a recovery.
const noUndo registry.OpID = ""

// failer is the part of testing.T that the harness uses. rapid.T implements it too.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

// fixture is a store with a fake clock and a Raft log of all the entries that the store has applied.
type fixture struct {
	t                failer
	store            *Store
	now              registry.Millis
	index            uint64
	log              []Entry
	accreditationKey jws.PrivateKey // signs policies and status statements

	country registry.Country // if empty, the country is testCountry
}

func must(t failer, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("unexpected error: %v", err)
	}
}

// openMem opens the store in the directory "state" of fs. Opening the same fs again is a restart.
func openMem(t failer, fs vfs.FS) *Store {
	t.Helper()
	s, err := Open("state", Options{FS: fs, CacheBytes: 8 << 20, MemTableBytes: 1 << 20})
	must(t, err)
	return s
}

// newFixture returns a fixture with a policy, at the newest cluster version.
func newFixture(t *testing.T) *fixture {
	t.Helper()
	fx := fixtureOn(t, openMem(t, vfs.NewMem()))
	t.Cleanup(func() { _ = fx.store.Close() })
	return fx
}

// fixtureOn is like newFixture, on a store that the caller opens and closes.
func fixtureOn(t failer, s *Store) *fixture {
	t.Helper()
	fx := fixtureAtVersion1(t, s, testkit.Key())
	fx.raiseToMaxClusterVersion()
	return fx
}

func (fx *fixture) raiseToMaxClusterVersion() {
	fx.t.Helper()
	p, err := fx.store.ClusterVersionProposal(MaxClusterVersion)
	fx.mustSucceed(fx.submit(p, nil, err))
}

// fixtureAtVersion1 returns a fixture with a policy, at the cluster version of the first release.
func fixtureAtVersion1(t failer, s *Store, acc jws.PrivateKey) *fixture {
	t.Helper()
	fx := &fixture{t: t, store: s, now: start, accreditationKey: acc}
	p := registry.DefaultPolicy(testCountry)
	p.Accreditation = []jws.Multikey{fx.accreditationKey.Public().Multikey()}
	p.Iat = start.Unix()
	fx.mustSucceed(fx.submitPolicy(p, fx.accreditationKey))
	return fx
}

// seedOf returns a fixed random seed for the entry at this index.
func seedOf(index uint64) [32]byte { return sha256.Sum256(binary.BigEndian.AppendUint64(nil, index)) }

// propose applies commands as one Raft entry.
func (fx *fixture) propose(commands ...Command) []Result {
	fx.t.Helper()
	fx.index++
	b := Batch{Time: fx.now, Seed: seedOf(fx.index), Commands: commands}
	data, err := fx.store.EncodeAndCacheBatch(&b)
	must(fx.t, err)
	e := Entry{Index: fx.index, Term: 1, Data: data}
	results, err := fx.store.ApplyBatch([]Entry{e})
	must(fx.t, err)

	fx.log = append(fx.log, e)
	if len(results) != 1 || len(results[0]) != len(commands) {
		fx.t.Fatalf("got results for %d entries, want 1 entry with %d results", len(results), len(commands))
	}
	return results[0]
}

// The method submit takes the return values of Store.ValidateAndBuildProposal. Like a leader, it proposes the command unless the
// validation rejected the command or found a duplicate.
func (fx *fixture) submit(p Proposal, known *Result, err error) (Result, error) {
	fx.t.Helper()
	if err != nil {
		return Result{}, err
	}
	if known != nil {
		return *known, known.Err
	}

	r := fx.propose(p.Command())[0]
	return r, r.Err
}

// submitOp checks an operation and proposes it. The next methods do the same for the other kinds of statement.
func (fx *fixture) submitOp(op *registry.Operation) (Result, error) {
	fx.t.Helper()
	return fx.submit(fx.store.ValidateAndBuildProposal(op, fx.now))
}

// checkPolicy is Store.ValidateAndBuildProposal for the text of a signed policy.
func checkPolicy(s *Store, raw []byte) (Proposal, *Result, error) {
	p, err := registry.ParseSignedPolicy(raw)
	if err != nil {
		return Proposal{}, nil, err
	}
	return s.ValidateAndBuildProposal(p, 0)
}

func (fx *fixture) submitPolicy(p registry.Policy, signer jws.Signer) (Result, error) {
	fx.t.Helper()
	msg, err := p.Sign(signer)
	must(fx.t, err)
	return fx.submit(checkPolicy(fx.store, []byte(msg.Compact())))
}

func (fx *fixture) submitStatus(id registry.ID, head registry.OpID, st registry.OrgStatus, epoch uint64) (Result, error) {
	fx.t.Helper()
	msg, err := registry.StatusContent{
		Sub:    id,
		Head:   head,
		Status: st,
		Epoch:  epoch,
		Iat:    fx.now.Unix(),
		Reason: "as asked",
	}.Sign(fx.accreditationKey)
	must(fx.t, err)

	s, err := registry.ParseStatus([]byte(msg.Compact()))
	must(fx.t, err)
	return fx.submit(fx.store.ValidateAndBuildProposal(s, fx.now))
}

func (fx *fixture) submitAcceptance(o *org, sub registry.ID, d registry.Digest, accepted bool) (Result, error) {
	fx.t.Helper()
	return fx.submit(fx.store.ValidateAndBuildProposal(fx.signAcceptance(o, sub, d, accepted), fx.now))
}

func (fx *fixture) signAcceptance(o *org, sub registry.ID, d registry.Digest, accepted bool) *registry.Acceptance {
	fx.t.Helper()
	msg, err := registry.AcceptanceContent{
		Iss:      o.id,
		Sub:      sub,
		Strand:   d,
		Accepted: &accepted,
		Iat:      fx.now.Unix(),
	}.Sign(o.signKey, "sign-1")
	must(fx.t, err)

	a, err := registry.ParseAcceptance([]byte(msg.Compact()))
	must(fx.t, err)
	return a
}

// mustSucceed returns r, or fails the test if err is not nil.
func (fx *fixture) mustSucceed(r Result, err error) Result {
	fx.t.Helper()
	must(fx.t, err)
	return r
}

// wantRefused fails the test unless err has this kind.
func (fx *fixture) wantRefused(kind registry.Kind, err error) {
	fx.t.Helper()
	if !errors.Is(err, kind) {
		fx.t.Fatalf("got %v, want a refusal of kind %s", err, kind)
	}
}

// The method record returns the public view of a record, which must exist.
func (fx *fixture) record(id registry.ID) *view.Record {
	fx.t.Helper()
	v, err := fx.store.Record(id)
	must(fx.t, err)
	return v
}

// checkIntegrity checks the store's content hash and counts against its rows.
func (fx *fixture) checkIntegrity() {
	fx.t.Helper()
	must(fx.t, fx.store.VerifyContent(context.Background()))
	checkCounts(fx.t, fx.store)
}

// person is a test holder: the rotation keys, strongest first, and the latest operation of the holder's record.
type person struct {
	id       registry.ID
	keys     []jws.PrivateKey
	grantKey jws.PrivateKey
	head     registry.OpID
	seq      uint64
	last     *registry.Operation
}

func newPerson(t failer) *person {
	return &person{keys: []jws.PrivateKey{testkit.Key(), testkit.Key()}, grantKey: testkit.Key()}
}

// The method record returns a passport record with the keys of p and these strands.
func (p *person) record(strands ...registry.Digest) *registry.Record {
	r := &registry.Record{
		Kind:    registry.Passport,
		Strands: slices.Clone(strands),
		Keys:    []registry.Key{{ID: "grant-1", Key: p.grantKey.Public().Multikey(), Use: []registry.Use{registry.UseGrant}}},
	}

	for _, k := range p.keys {
		r.Rotation = append(r.Rotation, k.Public().Multikey())
	}
	return r
}

// signOp signs an operation that follows p.head, with p's rotation key k.
func (fx *fixture) signOp(p *person, act registry.Act, k int, undo registry.OpID, r *registry.Record, d ...registry.Disclosure) *registry.Operation {
	fx.t.Helper()
	c := registry.Content{Act: act, ID: p.id, Prev: p.head, Seq: p.seq + 1, Iat: fx.now.Unix(), Undo: undo, Record: r}
	if act == registry.Create {
		c.Country = cmp.Or(fx.country, testCountry)
		c.Seq = 0
	}

	op, err := c.Sign(p.keys[k], d...)
	must(fx.t, err)
	return op
}

// mustApply applies an operation, which must be accepted, and makes it p's head.
func (fx *fixture) mustApply(p *person, op *registry.Operation) Result {
	fx.t.Helper()
	r := fx.mustSucceed(fx.submitOp(op))
	p.id = op.ID
	p.head = op.Name
	p.seq = op.Seq
	p.last = op
	return r
}

// mustUpdate replaces the record of p, signed with rotation key number k.
func (fx *fixture) mustUpdate(p *person, k int, r *registry.Record, d ...registry.Disclosure) {
	fx.t.Helper()
	fx.mustApply(p, fx.signOp(p, registry.Update, k, noUndo, r, d...))
}

// mustRecover undoes the given operation and all later ones, and makes r the record of p.
func (fx *fixture) mustRecover(p *person, k int, undo registry.OpID, r *registry.Record, d ...registry.Disclosure) {
	fx.t.Helper()
	fx.mustApply(p, fx.signOp(p, registry.Recover, k, undo, r, d...))
}

// mustAccept submits provider o's acceptance of a strand of the given passport.
func (fx *fixture) mustAccept(o *org, sub registry.ID, d registry.Digest) {
	fx.t.Helper()
	fx.mustSucceed(fx.submitAcceptance(o, sub, d, true))
}

// mustWithdraw submits provider o's withdrawal of its acceptance of a strand.
func (fx *fixture) mustWithdraw(o *org, sub registry.ID, d registry.Digest) {
	fx.t.Helper()
	fx.mustSucceed(fx.submitAcceptance(o, sub, d, false))
}

// mustDeactivate deactivates the record of p with its strongest key.
func (fx *fixture) mustDeactivate(p *person) {
	fx.t.Helper()
	fx.mustApply(p, fx.signOp(p, registry.Deactivate, firstKey, noUndo, nil))
}

// mustErase erases the record of p with its strongest key.
func (fx *fixture) mustErase(p *person) {
	fx.t.Helper()
	fx.mustApply(p, fx.signOp(p, registry.Erase, firstKey, noUndo, nil))
}

// createPassport creates a passport with new keys and these strands.
func (fx *fixture) createPassport(d ...registry.Disclosure) *person {
	fx.t.Helper()
	p := newPerson(fx.t)
	fx.mustApply(p, fx.signOp(p, registry.Create, firstKey, noUndo, p.record(digests(d)...), d...))
	return p
}

func digests(ds []registry.Disclosure) (out []registry.Digest) {
	for _, d := range ds {
		out = append(out, d.Digest)
	}
	return out
}

type org struct {
	person
	signKey jws.PrivateKey
	name    string
	url     string
}

func (o *org) orgRecord() *registry.Record {
	return &registry.Record{
		Kind:         registry.Organisation,
		Rotation:     []jws.Multikey{o.keys[0].Public().Multikey(), o.keys[1].Public().Multikey()},
		Keys:         []registry.Key{{ID: "sign-1", Key: o.signKey.Public().Multikey(), Use: []registry.Use{registry.UseSign}}},
		Name:         o.name,
		Jurisdiction: "fi",
		Roles:        []registry.Role{registry.RoleProvider},
		Domain:       "vault.example",
		Endpoints:    []registry.Endpoint{{Protocol: "https://solidproject.org/TR/protocol", URL: o.url}},
	}
}

// createOrganisation creates a provider that is not accredited yet.
func (fx *fixture) createOrganisation(name string) *org {
	fx.t.Helper()
	o := &org{person: *newPerson(fx.t), signKey: testkit.Key(), name: name, url: "https://vault.example/"}
	fx.mustApply(&o.person, fx.signOp(&o.person, registry.Create, firstKey, noUndo, o.orgRecord()))
	return o
}

// createProvider creates a provider and accredits it.
func (fx *fixture) createProvider(name string) *org {
	fx.t.Helper()
	o := fx.createOrganisation(name)
	fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgActive, 1))
	return o
}

// newStrand returns the disclosure of a new public strand.
func (fx *fixture) newStrand(id string, provider registry.ID) registry.Disclosure {
	fx.t.Helper()
	d, err := registry.NewDisclosure(registry.Strand{
		ID:         id,
		Provider:   provider,
		Path:       "s/" + id,
		Visibility: registry.Public,
		Class:      []string{purchases},
		Tags:       []string{"frequent-flyer"},
	})
	must(fx.t, err)
	return d
}

// dump returns every replicated row, and the index and the hash of the state.
func dump(t failer, s *Store) []string {
	t.Helper()
	var rows []string
	must(t, s.ForEachRow(context.Background(), func(k, v []byte) error {
		rows = append(rows, fmt.Sprintf("%q = %x", k, v))
		return nil
	}))
	index, hash := s.StateHash()
	return append(rows, fmt.Sprintf("%d %x", index, hash))
}

// wantSameDump fails the test at the first row in which two dumps differ.
func wantSameDump(t failer, what string, got, want []string) {
	t.Helper()
	for i := range max(len(got), len(want)) {
		if i >= len(got) || i >= len(want) || got[i] != want[i] {
			t.Fatalf("%s: row %d differs (got %d rows, want %d):\ngot  %s\nwant %s",
				what, i, len(got), len(want), rowAt(got, i), rowAt(want, i))
		}
	}
}

// wantSameTrees checks that two stores have the same log and the same map.
func wantSameTrees(t failer, got, want *Store) {
	t.Helper()
	g := got.visible.Load().trees
	w := want.visible.Load().trees
	if g.Log.Size() != w.Log.Size() || g.Log.Root() != w.Log.Root() || g.Map.Root() != w.Map.Root() {
		t.Fatalf("log of %d leaves, root %s, and map %s; want %d, %s and %s",
			g.Log.Size(), g.Log.Root(), g.Map.Root(), w.Log.Size(), w.Log.Root(), w.Map.Root())
	}
}

func rowAt(rows []string, i int) string {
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
