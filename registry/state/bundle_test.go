package state

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// signed returns the command that publishes c, signed with a key that depends only on the country.
func (w *world) signed(c proof.Checkpoint) Command {
	w.t.Helper()
	private, public, err := note.GenerateKey(bytes.NewReader(append([]byte(w.country), make([]byte, 32)...)), c.Origin)
	must(w.t, err)
	signer, err := note.NewSigner(private)
	must(w.t, err)
	text, err := note.Sign(&note.Note{Text: c.Text()}, signer)
	must(w.t, err)
	p, err := CheckpointProposal(public, string(text))
	must(w.t, err)
	return p.Command()
}

// unpublished returns the checkpoint of the last seal, which must not be published yet.
func (w *world) unpublished() proof.Checkpoint {
	w.t.Helper()
	c, ok := w.s.Log().Unpublished("registry.example")
	if !ok {
		w.t.Fatalf("there is nothing to publish")
	}
	return c
}

// publish seals the journal and publishes the seal.
func (w *world) publish() {
	w.t.Helper()
	w.seal()
	must(w.t, w.propose(w.signed(w.unpublished()))[0].Err)
	if _, isBenchmark := w.t.(*testing.B); !isBenchmark {
		must(w.t, audited(w.s))
	}
}

func (w *world) bundle(id registry.ID, q proof.Query) (*proof.Bundle, error) {
	return w.s.Log().Bundle(context.Background(), id, q, func() error { return nil })
}

// memory is what an asker has proved so far.
type memory map[merkle.Key]*proof.Subject

// proved fetches all pages that an asker with this memory needs, and verifies them.
func (w *world) proved(id registry.ID, m memory, version registry.OpID) *proof.Answer {
	w.t.Helper()
	own, policy := merkle.RecordKey(string(id)), merkle.PolicyKey(string(testCountry))
	q := proof.Query{From: m[own].From(), PolicyFrom: m[policy].From(), Version: version}
	var pages []byte
	for more := true; more; {
		page, err := w.bundle(id, q)
		must(w.t, err)
		pages = append(pages, page.JSON()...)
		q.From, more = page.Next()
	}
	b, err := proof.ParsePages(pages)
	must(w.t, err)
	text, err := proof.TrustOnly(w.s.Log().Published().Key)
	must(w.t, err)
	trust, err := proof.ParseTrust(text)
	must(w.t, err)
	a, err := proof.Verify(b, trust, func(k merkle.Key) *proof.Subject { return m[k] }, b.Seal.Time.Time())
	must(w.t, err)
	for _, k := range []merkle.Key{own, policy} {
		if s := a.Subject(k); s != nil {
			m[k] = s
		}
	}
	return a
}

// publishAndProve checks that all records can still be proved under the last checkpoint, whatever has
// happened since. Then it publishes another one. Under that, the proofs must say what the state's views say.
func (a *actor) publishAndProve() {
	var ids []registry.ID
	for _, o := range a.orgs { // providers first
		ids = append(ids, o.id)
	}
	for _, p := range a.people {
		ids = append(ids, p.id)
	}
	for _, id := range ids {
		if a.s.Log().Published() != nil && a.record(id).Status != registry.Erased {
			a.proved(id, memory{}, "")
		}
	}
	a.seal()
	at := a.m.tick(a.now)
	must(a.rt, a.propose(a.signed(a.unpublished()))[0].Err)
	a.m.sweep(at)
	must(a.rt, audited(a.s))
	for _, id := range ids {
		answer, v := a.proved(id, a.remembered, ""), a.record(id)
		s := answer.Record(id)
		if s.Status() != v.Status || v.Status != registry.Erased && s.History().Lineage().Head != v.Head {
			a.rt.Fatalf("%s is proved to be %s: the state says %s, with the head %s", id, s.Status(), v.Status, v.Head)
		}
		if v.Organisation != nil && s.Standing() != v.Organisation.Standing {
			a.rt.Fatalf("%s is proved to be %s: the state says %s", id, s.Standing(), v.Organisation.Standing)
		}
		same := func(p proof.Strand, v StrandView) bool { return p.Digest == v.Digest && p.Withheld == v.Withheld }
		if v.Status == registry.Active && !slices.EqualFunc(answer.Strands, v.Strands, same) {
			a.rt.Fatalf("proved strands %+v: the state shows %+v", answer.Strands, v.Strands)
		}
	}
}

// audited replays the published log as an auditor does. What the state accepts, an auditor must accept.
func audited(s *Store) error {
	p := s.Log().Published()
	b, err := s.Log().SubjectBundle(context.Background(), merkle.PolicyKey(string(s.Policy().Country)))
	if err != nil {
		return err
	}
	r := audit.NewReplay(p.Origin)
	r.Learn(b.Policy.Entries)
	leaves, err := readLeaves(s.db, 0, uint64(p.Size))
	return cmp.Or(err, r.Add(leaves...), r.End())
}

// Nothing that happens after a checkpoint changes its bundles: not later seals, and not a restart.
func TestBundlesStayAtPublishedSeal(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	w := bareWorld(t, openMem(t, fs))
	defer func() { _ = w.s.Close() }()
	vault := w.provider("Vault")
	d := w.strand("purchases", vault.id)
	alice := w.create(d)
	if _, err := w.bundle(alice.id, proof.Query{}); !errors.Is(err, ErrUnpublished) {
		t.Fatalf("before the first checkpoint: got %v, want ErrUnpublished", err)
	}
	w.publish()
	want, err := w.bundle(alice.id, proof.Query{})
	must(t, err)
	for i := range 4 {
		w.now += 1000
		w.ok(w.acceptance(vault, alice.id, d.Digest, i%2 == 1))
		w.mustUpdate(alice, firstKey, alice.record(d.Digest))
		w.creates(1)
		w.seal()
		if i%2 == 1 {
			must(t, w.s.Close())
			w.s = openMem(t, fs)
		}
		if got, err := w.bundle(alice.id, proof.Query{}); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("after %d more seals: the bundle has changed (error: %v)", i+1, err)
		}
	}
	if _, err := w.s.Log().Tile(merkle.Tile{Width: 256}); !errors.Is(err, registry.NotFound) {
		t.Errorf("Tile, sealed but not published: got %v, want not-found", err)
	}
	if _, err := w.s.Log().PendingTile(merkle.Tile{Width: 256}); err != nil {
		t.Errorf("PendingTile: unexpected error: %v", err)
	}
	w.publish()
	m := memory{}
	w.proved(vault.id, m, "")
	if s := w.proved(alice.id, m, "").Strands[0]; len(s.Endpoints) != 1 || s.Accepted.Count != 4 {
		t.Errorf("got %+v, want the fourth statement, and an endpoint", s)
	}
	w.verify()

	// Corrupt a stored link of a subject's hash chain.
	w.flip("lC", 0)
	if err := w.s.VerifyContent(t.Context()); err == nil || !strings.Contains(err.Error(), "link") {
		t.Errorf("VerifyContent with a corrupt link: got %v, want an error that names the link", err)
	}
}

// flip flips a bit in the first row with this prefix. Pebble's checksums stay right.
func (w *world) flip(prefix string, at int) {
	w.t.Helper()
	it, err := w.s.db.NewIter(&pebble.IterOptions{LowerBound: []byte(prefix), UpperBound: prefixEnd([]byte(prefix))})
	must(w.t, err)
	defer it.Close()
	it.First()
	value := slices.Clone(it.Value())
	value[at] ^= 1
	must(w.t, w.s.db.Set(it.Key(), value, pebble.NoSync))
}

// A node detects corruption of its log and its map without comparing with other nodes.
func TestCorruptHashIsDetectedBeforeSigning(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.create()
	w.seal()
	c := w.unpublished()
	must(t, w.s.Log().Holds(c.Size, c.Root))
	if err := w.s.Log().Holds(c.Size, merkle.Hash{1}); !errors.Is(err, proof.ErrOtherRoot) {
		t.Errorf("Holds with another root: got %v, want ErrOtherRoot", err)
	}
	w.flip("lL", 0) // a tile of the log
	if err := w.s.Log().Holds(c.Size, c.Root); err == nil || errors.Is(err, proof.ErrOtherRoot) {
		t.Errorf("Holds with a corrupt tile: got %v, want an error other than ErrOtherRoot", err)
	}
	w.create()
	must(t, w.s.TrySeal())
	w.flip("lM", 30) // a row of the map
	if err := w.s.TrySeal(); !errors.Is(err, merkle.Damaged) {
		t.Errorf("TrySeal with a corrupt map: got %v, want merkle.Damaged", err)
	}
}

func TestStaleOrForgedCheckpointIsNotPublished(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.seal()
	overtaken := w.signed(w.unpublished())
	w.seal()
	c := w.unpublished()

	// A checkpoint is refused if there is a later seal, or if it shares its entry with another command.
	w.refused(registry.Conflict, w.propose(overtaken)[0].Err)
	w.refused(registry.Invalid, w.propose(w.signed(c), TickProposal().Command())[0].Err)

	// One with a wrong signature or root stops the node.
	forged := w.signed(c)
	forged.Bytes = bytes.Replace(forged.Bytes, []byte("\n3\n"), []byte("\n2\n"), 1)
	c.Root[0] ^= 1
	for want, command := range map[string]Command{IfRootDiffers: w.signed(c), "invalid signature": forged} {
		data, err := (&Batch{Time: w.now, Commands: []Command{command}}).Encode()
		must(t, err)
		if _, err := w.s.ApplyBatch([]Entry{{Index: w.index + 1, Term: 1, Data: data}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want the node to stop with %q", err, want)
		}
	}
	if p := w.s.Log().Published(); p != nil {
		t.Errorf("got the published checkpoint %s, want none", p.Note)
	}
}

func TestNewIncarnationStartsNewLog(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.publish()
	old := w.s.Log().Published()
	w.seal()
	late := w.signed(w.unpublished())
	epoch := w.ok(w.submit(IncarnationProposal(w.s.NextPosition(), w.index), nil, nil)).Seq
	w.refused(registry.Conflict, w.propose(late)[0].Err)
	for range 2 { // the second time after reloading from disk
		_, due := w.s.Log().Unpublished("registry.example")
		if log := w.s.Log(); due || log.Published() != nil || !slices.Equal(log.Former(), []string{old.Note}) {
			t.Fatalf("due %v, published %v, former %q, want only the old checkpoint, as a former one", due, log.Published(), log.Former())
		}
		must(t, w.s.load())
	}
	w.publish()
	if got := w.s.Log().Published().Origin; old.Origin != "registry.example/qm" || got != proof.Origin("registry.example", testCountry, epoch) {
		t.Errorf("got the origins %s and then %s, want registry.example/qm and then the one of epoch %d", old.Origin, got, epoch)
	}
}

// A checkpoint that is never replaced keeps nothing of an erased record in the files.
func TestOldCheckpointDoesNotDelayErasure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.create(w.strand("purchases", w.provider("Vault").id))
	w.mustDeactivate(alice)
	w.publish()
	w.proved(alice.id, memory{}, "")
	w.now += 2 * window
	w.mustErase(alice)
	w.seal()
	if n := w.s.db.Metrics().Snapshots.Count; n > 0 {
		t.Fatalf("%d snapshots keep erased rows", n)
	}
	must(t, w.s.CompactErased(t.Context()))
	if _, err := w.bundle(alice.id, proof.Query{}); !errors.Is(err, registry.Unavailable) {
		t.Errorf("bundle of an erased record under an older seal: got %v, want unavailable", err)
	}
	w.publish()
	if got := w.proved(alice.id, memory{}, "").Record(alice.id).Status(); got != registry.Erased {
		t.Errorf("proved status %s, want erased", got)
	}
}

func TestLongHistoriesHavePages(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	vault, alice := w.provider("Vault"), w.create()
	for i := range proof.MaxEntries + 5 {
		w.now += 3600_000
		w.mustUpdate(alice, firstKey, alice.record())
		if i%2 == 0 { // pending, and active again
			vault.name = "Vault " + strconv.Itoa(i)
			w.mustUpdate(&vault.person, firstKey, vault.orgRecord())
			w.ok(w.status(vault.id, vault.head, registry.OrgActive, 1))
		}
	}
	w.publish()
	for _, p := range []*person{alice, &vault.person} {
		if first, err := w.bundle(p.id, proof.Query{}); err != nil || !first.Record.More {
			t.Errorf("want a first page with More set, got error %v", err)
		}
		if head := w.proved(p.id, memory{}, "").Record(p.id).History().Lineage().Head; head != p.head {
			t.Errorf("proved the head %s, want %s", head, p.head)
		}
	}

	// Queries that begin within an operation, or beyond the end, are refused.
	for _, q := range []proof.Query{{From: 1}, {From: 10_000}, {PolicyFrom: 2}} { // the create has two leaves
		_, err := w.bundle(vault.id, q)
		w.refused(registry.Conflict, err)
	}
}

// Whatever a holder names as provider, the passport can be proved. Granted strands are never in a bundle.
func TestStrandsInBundles(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice, vault := w.create(), w.provider("Vault")
	granted, err := registry.NewDisclosure(registry.Strand{ID: "hidden", Provider: vault.id, Path: "s/h", Visibility: registry.Granted})
	must(t, err)
	all := []registry.Disclosure{
		granted, w.strand("own", alice.id), w.strand("person", w.create().id),
		w.strand("foreign", registry.NewID("de", vault.head)), w.strand("nobody", registry.NewID(testCountry, registry.OpIDOf([32]byte{1}))),
	}
	w.mustUpdate(alice, firstKey, alice.record(digests(all)...), all...)
	w.ok(w.acceptance(vault, alice.id, granted.Digest, true))
	version := alice.head
	w.mustUpdate(alice, secondKey, alice.record())
	w.publish()
	a := w.proved(alice.id, memory{}, version)
	if len(a.Strands) != 0 || len(a.Version.Strands) != 4 || a.Record(vault.id) != nil {
		t.Errorf("got %+v, want the four public strands of the version, and no word of the vault", a.Version.Strands)
	}

	// Somebody who has the disclosure can still look the granted strand up.
	subject := merkle.StrandKey(string(alice.id), granted.Text)
	b, err := w.s.Log().SubjectBundle(t.Context(), subject)
	must(t, err)
	if o, err := merkle.CheckSubject(b.Subject.Map, merkle.Hash(b.Seal.Root), subject); err != nil || merkle.Type(o.Standing) != merkle.TypeAccepted {
		t.Errorf("granted strand: got %+v, %v, want it accepted", o, err)
	}

	// A version that is not published yet cannot be proved.
	w.mustUpdate(alice, firstKey, alice.record())
	_, err = w.bundle(alice.id, proof.Query{Version: alice.head})
	w.refused(registry.NotFound, err)
}
