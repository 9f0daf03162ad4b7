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

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// checkpointCommand returns the command that publishes c, signed with a key that depends only on the country.
func (fx *fixture) checkpointCommand(c proof.Checkpoint) Command {
	fx.t.Helper()
	private, public, err := note.GenerateKey(bytes.NewReader(append([]byte(fx.country), make([]byte, 32)...)), c.Origin)
	must(fx.t, err)
	signer, err := note.NewSigner(private)
	must(fx.t, err)
	text, err := note.Sign(&note.Note{Text: c.Text()}, signer)
	must(fx.t, err)

	p, err := CheckpointProposal(public, string(text))
	must(fx.t, err)
	return p.Command()
}

// unpublished returns the checkpoint of the last seal, which must not be published yet.
func (fx *fixture) unpublished() proof.Checkpoint {
	fx.t.Helper()
	c, ok := fx.store.Log().UnpublishedCheckpoint("registry.example")
	if !ok {
		fx.t.Fatalf("there is nothing to publish")
	}
	return c
}

// publish appends a seal and publishes its checkpoint.
func (fx *fixture) publish() {
	fx.t.Helper()
	fx.seal()
	must(fx.t, fx.propose(fx.checkpointCommand(fx.unpublished()))[0].Err)
	if _, isBenchmark := fx.t.(*testing.B); !isBenchmark {
		must(fx.t, auditLog(fx.store))
	}
}

func (fx *fixture) bundle(id registry.ID, q proof.Query) (*proof.Bundle, error) {
	return fx.store.Log().BuildBundle(context.Background(), id, q, func() error { return nil })
}

// provedSubjects caches the subjects that a verifying client has proved so far.
type provedSubjects map[merkle.Key]*proof.Subject

// fetchAndVerify fetches the part of a record's proof that m lacks, verifies it, and adds the result to m. If the version
// argument is not empty, that earlier version of the record is proved as well.
func (fx *fixture) fetchAndVerify(id registry.ID, m provedSubjects, version registry.OpID) *proof.Answer {
	fx.t.Helper()
	own := merkle.RecordKey(string(id))
	policy := merkle.PolicyKey(string(testCountry))
	q := proof.Query{From: m[own].From(), PolicyFrom: m[policy].From(), Version: version}

	var pages []byte
	for more := true; more; {
		page, err := fx.bundle(id, q)
		must(fx.t, err)
		pages = append(pages, page.JSON()...)
		q.From, more = page.Next()
	}

	b, err := proof.ParsePages(pages)
	must(fx.t, err)
	text, err := proof.TrustOnly(fx.store.Log().CurrentPublication().Key)
	must(fx.t, err)
	trust, err := proof.ParseTrust(text)
	must(fx.t, err)

	a, err := proof.Verify(b, trust, func(k merkle.Key) *proof.Subject { return m[k] }, b.Seal.Time.Time())
	must(fx.t, err)
	for _, k := range []merkle.Key{own, policy} {
		if s := a.Subject(k); s != nil {
			m[k] = s
		}
	}
	return a
}

// publishAndProve checks that all records can still be proved against the last checkpoint, despite later writes. Then it
// publishes a new checkpoint, and checks that the proofs against it match the store's views.
func (a *actor) publishAndProve() {
	var ids []registry.ID
	for _, o := range a.orgs { // providers first
		ids = append(ids, o.id)
	}

	for _, p := range a.people {
		ids = append(ids, p.id)
	}

	for _, id := range ids {
		if a.store.Log().CurrentPublication() != nil && a.record(id).Status != registry.Erased {
			a.fetchAndVerify(id, provedSubjects{}, "")
		}
	}

	a.seal()
	at := a.m.nextTime(a.now)
	must(a.rt, a.propose(a.checkpointCommand(a.unpublished()))[0].Err)
	a.m.sweep(at)
	must(a.rt, auditLog(a.store))

	for _, id := range ids {
		answer := a.fetchAndVerify(id, a.remembered, "")
		v := a.record(id)
		s := answer.Record(id)
		if s.Status() != v.Status || v.Status != registry.Erased && s.History().Lineage().Head != v.Head {
			a.rt.Fatalf("%s is proved to be %s: the state says %s, with the head %s", id, s.Status(), v.Status, v.Head)
		}
		if v.Organisation != nil && s.OrgStatus() != v.Organisation.OrgStatus {
			a.rt.Fatalf("%s is proved to be %s: the state says %s", id, s.OrgStatus(), v.Organisation.OrgStatus)
		}

		same := func(p proof.Strand, v view.Strand) bool { return p.Digest == v.Digest && p.Withheld == v.Withheld }
		if v.Status == registry.Active && !slices.EqualFunc(answer.Strands, v.Strands, same) {
			a.rt.Fatalf("proved strands %+v: the state shows %+v", answer.Strands, v.Strands)
		}
	}
}

// auditLog replays the published log as an auditor does. An auditor must accept everything that the state machine has accepted.
func auditLog(s *Store) error {
	p := s.Log().CurrentPublication()
	b, err := s.Log().BuildSubjectBundle(context.Background(), merkle.PolicyKey(string(s.Policy().Country)))
	if err != nil {
		return err
	}
	r := audit.NewReplay(p.Origin)
	r.Learn(b.Policy.Entries)
	leaves, err := readLeaves(s.db, 0, uint64(p.Size))
	return cmp.Or(err, r.Add(leaves...), r.End())
}

func TestBundlesAreUnchangedUntilNextCheckpoint(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	fx := fixtureOn(t, openMem(t, fs))
	defer func() { _ = fx.store.Close() }()
	vault := fx.createProvider("Vault")
	d := fx.newStrand("purchases", vault.id)
	alice := fx.createPassport(d)
	if _, err := fx.bundle(alice.id, proof.Query{}); !errors.Is(err, ErrNoPublishedCheckpoint) {
		t.Fatalf("before the first checkpoint: got %v, want ErrUnpublished", err)
	}

	fx.publish()
	want, err := fx.bundle(alice.id, proof.Query{})
	must(t, err)

	// Write and seal four times without publishing. The provider withdraws and accepts in turn, and the store restarts
	// twice.
	for i := range 4 {
		fx.now += 1000
		fx.mustSucceed(fx.submitAcceptance(vault, alice.id, d.Digest, i%2 == 1))
		fx.mustUpdate(alice, firstKey, alice.record(d.Digest))
		fx.applySyntheticCreates(1)

		fx.seal()
		if i%2 == 1 {
			must(t, fx.store.Close())
			fx.store = openMem(t, fs)
		}
		if got, err := fx.bundle(alice.id, proof.Query{}); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("after %d more seals: the bundle has changed (error: %v)", i+1, err)
		}
	}

	if _, err := fx.store.Log().Tile(merkle.Tile{Width: 256}); !errors.Is(err, registry.NotFound) {
		t.Errorf("Tile, sealed but not published: got %v, want not-found", err)
	}
	if _, err := fx.store.Log().TileIncludingUnpublished(merkle.Tile{Width: 256}); err != nil {
		t.Errorf("PendingTile: unexpected error: %v", err)
	}

	// The next checkpoint makes the changes visible.
	fx.publish()
	m := provedSubjects{}
	fx.fetchAndVerify(vault.id, m, "")
	if s := fx.fetchAndVerify(alice.id, m, "").Strands[0]; len(s.Endpoints) != 1 || s.Accepted.Count != 4 {
		t.Errorf("got %+v, want the fourth statement, and an endpoint", s)
	}

	fx.checkIntegrity()

	// Corrupt a stored link of a subject's hash chain.
	fx.flipBit("lC", 0)
	if err := fx.store.VerifyContent(t.Context()); err == nil || !strings.Contains(err.Error(), "link") {
		t.Errorf("VerifyContent with a corrupt link: got %v, want an error that names the link", err)
	}
}

// flipBit flips a bit in the first row with this prefix. It writes through Pebble, so Pebble's checksums stay valid.
func (fx *fixture) flipBit(prefix string, at int) {
	fx.t.Helper()
	it, err := fx.store.db.NewIter(&pebble.IterOptions{LowerBound: []byte(prefix), UpperBound: prefixEnd([]byte(prefix))})
	must(fx.t, err)
	defer it.Close()
	it.First()
	value := slices.Clone(it.Value())
	value[at] ^= 1
	must(fx.t, fx.store.db.Set(it.Key(), value, pebble.NoSync))
}

// A node detects corruption of its log and its map without comparing with other nodes.
func TestCorruptHashIsDetectedBeforeSigning(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.createPassport()
	fx.seal()
	c := fx.unpublished()
	must(t, fx.store.Log().CheckRoot(c.Size, c.Root))
	if err := fx.store.Log().CheckRoot(c.Size, merkle.Hash{1}); !errors.Is(err, proof.ErrOtherRoot) {
		t.Errorf("CheckRoot with another root: got %v, want ErrOtherRoot", err)
	}

	fx.flipBit("lL", 0) // a tile of the log
	if err := fx.store.Log().CheckRoot(c.Size, c.Root); err == nil || errors.Is(err, proof.ErrOtherRoot) {
		t.Errorf("CheckRoot with a corrupt tile: got %v, want an error other than ErrOtherRoot", err)
	}

	fx.createPassport()
	must(t, fx.store.DryRunSeal())
	fx.flipBit("lM", 30) // a row of the map
	if err := fx.store.DryRunSeal(); !errors.Is(err, merkle.Damaged) {
		t.Errorf("DryRunSeal with a corrupt map: got %v, want merkle.Damaged", err)
	}
}

func TestStaleOrForgedCheckpointIsNotPublished(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.seal()
	overtaken := fx.checkpointCommand(fx.unpublished())
	fx.seal()
	c := fx.unpublished()

	// A checkpoint is rejected if there is a later seal, or if it shares its Raft entry with another command.
	fx.wantRefused(registry.Conflict, fx.propose(overtaken)[0].Err)
	fx.wantRefused(registry.Invalid, fx.propose(fx.checkpointCommand(c), TickProposal().Command())[0].Err)

	// A checkpoint with a wrong signature or root stops the node.
	forged := fx.checkpointCommand(c)

	// The log has 3 leaves: the policy and two seals. Changing this size breaks the signature.
	forged.Bytes = bytes.Replace(forged.Bytes, []byte("\n3\n"), []byte("\n2\n"), 1)
	c.Root[0] ^= 1

	for want, command := range map[string]Command{RootMismatchAdvice: fx.checkpointCommand(c), "invalid signature": forged} {
		data, err := (&Batch{Time: fx.now, Commands: []Command{command}}).Encode()
		must(t, err)
		if _, err := fx.store.ApplyBatch([]Entry{{Index: fx.index + 1, Term: 1, Data: data}}); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want the node to stop with %q", err, want)
		}
	}

	if p := fx.store.Log().CurrentPublication(); p != nil {
		t.Errorf("got the published checkpoint %s, want none", p.Note)
	}
}

// A restore from a backup begins a new timeline. The log gets a new origin, and a checkpoint from the old timeline is refused.
func TestNewTimelineStartsNewLog(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.publish()
	old := fx.store.Log().CurrentPublication()
	fx.seal()
	late := fx.checkpointCommand(fx.unpublished())
	timeline := fx.mustSucceed(fx.submit(TimelineProposal(fx.store.NextLogPosition(), fx.index), nil, nil)).Seq
	fx.wantRefused(registry.Conflict, fx.propose(late)[0].Err)

	for range 2 { // the second iteration runs after a reload from disk
		_, due := fx.store.Log().UnpublishedCheckpoint("registry.example")
		if log := fx.store.Log(); due || log.CurrentPublication() != nil || !slices.Equal(log.EarlierTimelineCheckpoints(), []string{old.Note}) {
			t.Fatalf("due %v, published %v, former %q, want only the old checkpoint, as a former one",
				due, log.CurrentPublication(), log.EarlierTimelineCheckpoints())
		}
		must(t, fx.store.load())
	}

	fx.publish()
	if got := fx.store.Log().CurrentPublication().Origin; old.Origin != "registry.example/qm" ||
		got != proof.Origin("registry.example", testCountry, timeline) {
		t.Errorf("got the origins %s and then %s, want registry.example/qm and then the one of epoch %d", old.Origin, got, timeline)
	}
}

// Erased data must disappear from the files even if no checkpoint is published after the erasure.
func TestOldCheckpointDoesNotDelayErasure(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	alice := fx.createPassport(fx.newStrand("purchases", fx.createProvider("Vault").id))
	fx.mustDeactivate(alice)
	fx.publish()
	fx.fetchAndVerify(alice.id, provedSubjects{}, "")

	fx.now += 2 * window
	fx.mustErase(alice)
	fx.seal()
	if n := fx.store.db.Metrics().Snapshots.Count; n > 0 {
		t.Fatalf("%d snapshots keep erased rows", n)
	}

	must(t, fx.store.CompactErased(t.Context()))
	if _, err := fx.bundle(alice.id, proof.Query{}); !errors.Is(err, registry.Unavailable) {
		t.Errorf("bundle of an erased record under an older seal: got %v, want unavailable", err)
	}

	fx.publish()
	if got := fx.fetchAndVerify(alice.id, provedSubjects{}, "").Record(alice.id).Status(); got != registry.Erased {
		t.Errorf("proved status %s, want erased", got)
	}
}

// A history of more than proof.MaxEntries entries is served in pages, which together prove the record's head.
func TestLongHistoriesArePaginated(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	vault := fx.createProvider("Vault")
	alice := fx.createPassport()

	for i := range proof.MaxEntries + 5 {
		fx.now += hourMillis
		fx.mustUpdate(alice, firstKey, alice.record())
		if i%2 == 0 { // renaming makes the provider pending, and the status statement reactivates it
			vault.name = "Vault " + strconv.Itoa(i)
			fx.mustUpdate(&vault.person, firstKey, vault.orgRecord())
			fx.mustSucceed(fx.submitStatus(vault.id, vault.head, registry.OrgActive, 1))
		}
	}

	fx.publish()
	for _, p := range []*person{alice, &vault.person} {
		if first, err := fx.bundle(p.id, proof.Query{}); err != nil || !first.Record.More {
			t.Errorf("%s: want a first page with More set, got error %v", p.id, err)
		}
		if head := fx.fetchAndVerify(p.id, provedSubjects{}, "").Record(p.id).History().Lineage().Head; head != p.head {
			t.Errorf("proved the head %s, want %s", head, p.head)
		}
	}

	fx.wantHistories(t, wire.HistoryCheck{Verified: 2})

	// A query is rejected if it starts between the two leaves of one operation, or beyond the end of the history.
	for _, q := range []proof.Query{{From: 1}, {From: 10_000}, {PolicyFrom: 2}} { // the create operation has two leaves
		_, err := fx.bundle(vault.id, q)
		fx.wantRefused(registry.Conflict, err)
	}
}

// A page of an organisation's history is the same whether the cursor seeks from the start or from the end. Building a page near
// the end reads only the last entries.
func TestOrganisationBundleCanStartAtAnyEntry(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	vault := fx.createProvider("Vault")
	change := func(name string) {
		fx.now += hourMillis
		vault.name = name
		fx.mustUpdate(&vault.person, firstKey, vault.orgRecord())
	}
	for i := range 3 {
		accredited := vault.name
		change(accredited)
		change("Pending")
		change(accredited)
		change("Vault " + strconv.Itoa(i))
		fx.mustSucceed(fx.submitStatus(vault.id, vault.head, registry.OrgActive, 1))
	}
	fx.publish()
	change("Not sealed") // make the stored history longer than the published history

	whole, err := fx.bundle(vault.id, proof.Query{})
	must(t, err)
	all := whole.Record.Entries
	var from uint64
	for i, e := range all {
		steps := 0
		b, err := fx.store.Log().BuildBundle(t.Context(), vault.id, proof.Query{From: from, PolicyFrom: 1}, func() error {
			steps++
			return nil
		})
		must(t, err)
		if !reflect.DeepEqual(b.Record.Entries, all[i:]) {
			t.Errorf("from %d: got %d entries, want the last %d", from, len(b.Record.Entries), len(all)-i)
		}
		if i == len(all)-1 && steps > 3 {
			t.Errorf("the last entry took %d steps, want at most 3", steps)
		}

		from++
		if e.OrgStatus != nil {
			_, err := fx.bundle(vault.id, proof.Query{From: from})
			fx.wantRefused(registry.Conflict, err)
			from++
		}
	}
}

// A passport can be proved no matter which records its strands name as providers. Private strands are omitted from its bundle.
func TestPassportBundleVerifiesDespiteInvalidProviders(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	alice := fx.createPassport()
	vault := fx.createProvider("Vault")

	granted, err := registry.NewDisclosure(registry.Strand{
		ID:         "hidden",
		Provider:   vault.id,
		Path:       "s/h",
		Visibility: registry.Granted,
	})
	must(t, err)

	// The four public strands name odd providers: the passport itself, another passport, a foreign record and an unknown
	// one.
	all := []registry.Disclosure{
		granted,
		fx.newStrand("own", alice.id),
		fx.newStrand("person", fx.createPassport().id),
		fx.newStrand("foreign", registry.NewID("de", vault.head)),
		fx.newStrand("nobody", registry.NewID(testCountry, registry.OpIDOf([32]byte{1}))),
	}

	fx.mustUpdate(alice, firstKey, alice.record(digests(all)...), all...)
	fx.mustAccept(vault, alice.id, granted.Digest)
	version := alice.head
	fx.mustUpdate(alice, secondKey, alice.record())
	fx.publish()

	a := fx.fetchAndVerify(alice.id, provedSubjects{}, version)
	if len(a.Strands) != 0 || len(a.Version.Strands) != 4 || a.Record(vault.id) != nil {
		t.Errorf("got %+v, want the four public strands of the version, and no word of the vault", a.Version.Strands)
	}

	// A client that has the disclosure can still look up the private strand.
	subject := merkle.StrandKey(string(alice.id), granted.Text)
	b, err := fx.store.Log().BuildSubjectBundle(t.Context(), subject)
	must(t, err)
	if o, err := merkle.VerifyMapProof(b.Subject.Map, merkle.Hash(b.Seal.Root), subject); err != nil ||
		merkle.LeafType(o.Status) != merkle.TypeAccepted {
		t.Errorf("granted strand: got %+v, %v, want it accepted", o, err)
	}

	// A version that is not published yet cannot be proved.
	fx.mustUpdate(alice, firstKey, alice.record())
	_, err = fx.bundle(alice.id, proof.Query{Version: alice.head})
	fx.wantRefused(registry.NotFound, err)
}
