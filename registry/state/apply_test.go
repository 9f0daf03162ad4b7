package state

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

func TestWritesAreUnavailableBeforeFirstPolicy(t *testing.T) {
	t.Parallel()
	s := openMem(t, vfs.NewMem())
	defer s.Close()
	w := &world{t: t, s: s, now: start}
	p := newPerson(t)
	op := w.op(p, registry.Create, firstKey, noUndo, p.record())
	_, _, err := s.Check(op, w.now)
	if !errors.Is(err, registry.Unavailable) || err.Error() != "registry has no policy yet" {
		t.Errorf("Check: got %v, want unavailable for lack of a policy", err)
	}
	if r := w.propose(Command{Type: OperationCommand, Bytes: op.Bytes()})[0]; !errors.Is(r.Err, registry.Unavailable) {
		t.Errorf("Apply: got %v, want unavailable", r.Err)
	}
	switch {
	case s.Policy() != nil:
		t.Errorf("after the refusal: Policy() = %v, want nil", s.Policy())
	case s.NextPosition() != 0:
		t.Errorf("after the refusal: NextPosition() = %v, want 0", s.NextPosition())
	case s.Level() != 1:
		t.Errorf("after the refusal: Level() = %v, want 1", s.Level())
	}
}

func TestCreateAndReadBack(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	d := w.strand("purchases", o.id)
	p := newPerson(t)
	rec := p.record(registry.PadStrands([]registry.Digest{d.Digest})...)
	op := w.op(p, registry.Create, firstKey, noUndo, rec, d)
	first := w.do(p, op)

	// Positions 0 to 3 are the policy and the provider's three entries.
	switch {
	case first.ID != op.ID:
		t.Errorf("result of the create: first.ID = %v, want %v", first.ID, op.ID)
	case first.Op != op.Name:
		t.Errorf("result of the create: first.Op = %v, want %v", first.Op, op.Name)
	case first.Seq != 0:
		t.Errorf("result of the create: first.Seq = %v, want 0", first.Seq)
	case first.Known:
		t.Error("result of the create: first.Known = true, want false")
	case first.Position != 4:
		t.Errorf("result of the create: first.Position = %v, want 4", first.Position)
	}
	v := w.record(op.ID)
	switch {
	case v.Kind != registry.Passport:
		t.Errorf("view: Kind = %v, want %v", v.Kind, registry.Passport)
	case v.Status != registry.Active:
		t.Errorf("view: Status = %v, want %v", v.Status, registry.Active)
	case v.Head != op.Name:
		t.Errorf("view: Head = %v, want %v", v.Head, op.Name)
	case v.Seq != 0:
		t.Errorf("view: Seq = %v, want 0", v.Seq)
	case v.Position != 4:
		t.Errorf("view: Position = %v, want 4", v.Position)
	case v.Created != v.Updated:
		t.Errorf("view: Created = %v, want %v", v.Created, v.Updated)
	case v.Version != op.Name:
		t.Errorf("view: Version = %v, want %v", v.Version, op.Name)
	case string(v.RecordJSON) != string(op.RecordJSON()):
		t.Errorf("view: RecordJSON = %v, want %v", string(v.RecordJSON), string(op.RecordJSON()))
	case !slices.Equal(v.Rotation, rec.Rotation):
		t.Errorf("view: Rotation = %v, want %v", v.Rotation, rec.Rotation)
	case len(v.Keys) != 1:
		t.Errorf("view: len(Keys) = %v, want 1", len(v.Keys))
	case v.Keys[0].ID != "grant-1":
		t.Errorf("view: Keys[0].ID = %v, want grant-1", v.Keys[0].ID)
	case v.FinalAt != 0:
		t.Errorf("view: FinalAt = %v, want 0", v.FinalAt)
	}
	switch {
	case len(v.Strands) != 1:
		t.Errorf("strand in the view: len(Strands) = %v, want 1", len(v.Strands))
	case v.Strands[0].Text != d.Text:
		t.Errorf("strand in the view: Strands[0].Text = %v, want %v", v.Strands[0].Text, d.Text)
	case v.Strands[0].Digest != d.Digest:
		t.Errorf("strand in the view: Strands[0].Digest = %v, want %v", v.Strands[0].Digest, d.Digest)
	case v.Strands[0].Strand.Path != d.Strand.Path:
		t.Errorf("strand in the view: Strands[0].Strand.Path = %v, want %v", v.Strands[0].Strand.Path, d.Strand.Path)
	case v.Strands[0].Withheld != registry.NotAccepted:
		t.Errorf("strand in the view: Strands[0].Withheld = %v, want %v", v.Strands[0].Withheld, registry.NotAccepted)
	case v.Strands[0].Endpoints != nil:
		t.Errorf("strand in the view: Strands[0].Endpoints = %v, want nil", v.Strands[0].Endpoints)
	}

	// Submitting the operation again returns the first result, even a year later.
	again := w.ok(w.operation(op))
	switch want := first; {
	case !again.Known:
		t.Error("second submission: again.Known = false, want true")
	case again.Position != want.Position:
		t.Errorf("second submission: again.Position = %v, want %v", again.Position, want.Position)
	case again.Op != want.Op:
		t.Errorf("second submission: again.Op = %v, want %v", again.Op, want.Op)
	}
	w.now += 365 * 24 * 3600 * 1000
	if again := w.ok(w.operation(op)); !again.Known {
		t.Error("a year later: Known = false, want true")
	}
	w.verify()
}

func TestAcceptance(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	d := w.strand("purchases", o.id)
	p := w.create(d)
	before := w.record(p.id)
	r := w.ok(w.acceptance(o, p.id, d.Digest, true))
	switch {
	case r.Seq != 0:
		t.Errorf("result of the acceptance: Seq = %v, want 0", r.Seq)
	case r.ID != p.id:
		t.Errorf("result of the acceptance: ID = %v, want %v", r.ID, p.id)
	}
	if w.s.Current(before.Stamp) {
		t.Error("the view before the acceptance is current")
	}
	v := w.record(p.id)
	switch s := v.Strands[0]; {
	case s.Withheld != "":
		t.Errorf("accepted strand: Withheld = %q, want it empty", s.Withheld)
	case len(s.Endpoints) != 1:
		t.Errorf("accepted strand: len(Endpoints) = %v, want 1", len(s.Endpoints))
	case s.Strand.Endpoint(s.Endpoints[0]) != "https://vault.example/s/purchases/":
		t.Errorf("accepted strand: Strand.Endpoint(Endpoints[0]) = %v, want https://vault.example/s/purchases/", s.Strand.Endpoint(s.Endpoints[0]))
	}
	switch {
	case v.Position != r.Position:
		t.Errorf("view after the acceptance: Position = %v, want %v", v.Position, r.Position)
	case !w.s.Current(v.Stamp):
		t.Error("view after the acceptance: Current(Stamp) = false, want true")
	}

	// The provider withdraws.
	w.now += 1000
	w.ok(w.acceptance(o, p.id, d.Digest, false))
	switch s := w.record(p.id).Strands[0]; {
	case s.Withheld != registry.Withdrawn:
		t.Errorf("withdrawn strand: Withheld = %v, want %v", s.Withheld, registry.Withdrawn)
	case s.Acceptance.Count != 2:
		t.Errorf("withdrawn strand: Acceptance.Count = %v, want 2", s.Acceptance.Count)
	}

	// Another provider cannot accept the strand, and nobody can accept a decoy.
	stranger := w.provider("Other")
	a := w.acceptanceOf(stranger, p.id, d.Digest, true)
	_, _, err := w.s.Check(a, w.now)
	w.refused(registry.Forbidden, err)
	w.refused(registry.NotFound, second(w.acceptance(o, p.id, registry.NewDecoy(), true)))
	w.verify()
}

// second returns only the error of a call.
func second(_ Result, err error) error { return err }

// If a provider moves or is suspended, every strand placed with it shows that, and cached views of them are
// not current any more.
func TestProviderMovesAndIsSuspended(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	d := w.strand("purchases", o.id)
	p := w.create(d)
	w.ok(w.acceptance(o, p.id, d.Digest, true))
	v := w.record(p.id)
	o.url = "https://elsewhere.example/"
	w.mustUpdate(&o.person, firstKey, o.orgRecord())
	if w.s.Current(v.Stamp) {
		t.Error("a view with the old endpoint is current")
	}
	v = w.record(p.id)
	if got := v.Strands[0].Endpoints; len(got) != 1 || got[0].URL != o.url {
		t.Errorf("after the move: got endpoints %v, want only %s", got, o.url)
	}
	w.now += 1000
	w.ok(w.status(o.id, o.head, registry.OrgSuspended, 1))
	if w.s.Current(v.Stamp) {
		t.Error("a view with a suspended provider's endpoint is current")
	}
	switch got := w.record(p.id).Strands[0]; {
	case got.Withheld != registry.ProviderSuspended:
		t.Errorf("strand at a suspended provider: got.Withheld = %v, want %v", got.Withheld, registry.ProviderSuspended)
	case got.Endpoints != nil:
		t.Errorf("strand at a suspended provider: got.Endpoints = %v, want nil", got.Endpoints)
	}
	w.verify()
}

func TestStandingOfOrganisations(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	first := w.s.NextPosition()
	o := w.organisation("Vault")
	standing := func(want registry.OrgStatus) {
		t.Helper()
		if got := w.record(o.id).Organisation.Standing; got != want {
			t.Fatalf("standing %s, want %s", got, want)
		}
	}
	standing(registry.OrgPending)
	accredited := w.ok(w.status(o.id, o.head, registry.OrgActive, 1))
	standing(registry.OrgActive)

	// A new name makes the organisation pending. Undoing the change makes it active again.
	w.now += 1000
	o.name = "Fault"
	renamed := w.op(&o.person, registry.Update, secondKey, noUndo, o.orgRecord())
	w.do(&o.person, renamed)
	standing(registry.OrgPending)
	o.name = "Vault"
	w.now += 1000
	w.do(&o.person, w.op(&o.person, registry.Recover, firstKey, renamed.Name, o.orgRecord()))
	standing(registry.OrgActive)

	// A status cannot name the undone operation, and a revocation is final.
	w.now += 1000
	w.refused(registry.Conflict, second(w.status(o.id, renamed.Name, registry.OrgActive, 1)))
	w.ok(w.status(o.id, o.head, registry.OrgRevoked, 2))
	standing(registry.OrgRevoked)
	w.refused(registry.Conflict, second(w.status(o.id, o.head, registry.OrgActive, 2)))

	// In the journal, operations and changes of standing are numbered separately.
	entries, err := w.s.Journal(first, 100)
	must(t, err)
	var got []registry.EntryType
	seqs := map[bool]uint64{}
	for _, e := range entries {
		got = append(got, e.Type)
		isStanding := e.Type >= registry.EntryActive && e.Type <= registry.EntryPending
		switch {
		case e.ID != o.id:
			t.Errorf("entry %d: ID = %v, want %v", e.Position, e.ID, o.id)
		case e.Subject != o.id.Subject():
			t.Errorf("entry %d: Subject = %v, want %v", e.Position, e.Subject, o.id.Subject())
		case e.Seq != seqs[isStanding]:
			t.Errorf("entry %d: Seq = %v, want %v", e.Position, e.Seq, seqs[isStanding])
		case len(e.Object) == 0:
			t.Errorf("entry %d: len(Object) is not set", e.Position)
		}
		seqs[isStanding]++
	}
	want := []registry.EntryType{registry.EntryCreate, registry.EntryPending, registry.EntryActive, registry.EntryUpdate, registry.EntryPending, registry.EntryRecover, registry.EntryActive, registry.EntryRevoked}
	if !slices.Equal(got, want) {
		t.Errorf("types %v, want %v", got, want)
	}
	if again := w.ok(w.submit(Proposal{}, &Result{Known: true}, nil)); !again.Known {
		t.Error("submit dropped the Known flag of a result")
	}
	if accredited.Position != first+2 {
		t.Errorf("accredited at position %d, want %d", accredited.Position, first+2)
	}
	w.verify()
}

// Each entry's commitment matches its salt and text. Times rise, except between the entries of one command. An entry's
// Merkle leaf has the same values as the entry.
func TestJournal(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	grown := w.s.Grown(false)
	o := w.provider("Vault")
	select {
	case <-grown:
	default:
		t.Error("the channel from Grown is still open after a write")
	}
	d := w.strand("purchases", o.id)
	p := w.create(d)
	op := p.last
	w.now += 1000
	w.mustUpdate(p, firstKey, p.record(d.Digest))
	w.ok(w.acceptance(o, p.id, d.Digest, true))
	entries, err := w.s.Journal(0, 100)
	must(t, err)
	switch {
	case len(entries) != 7:
		t.Fatalf("journal: len(entries) = %v, want 7", len(entries))
	case w.s.NextPosition() != 7:
		t.Fatalf("journal: NextPosition() = %v, want 7", w.s.NextPosition())
	}
	for i, e := range entries {
		if e.Position != uint64(i) {
			t.Errorf("entry %d has position %d", i, e.Position)
		}
		// Entries 1 and 2 both come from the provider's create.
		if i > 0 && i != 2 && e.Time <= entries[i-1].Time {
			t.Errorf("entry %d has time %d, want more than %d", i, e.Time, entries[i-1].Time)
		}
		if e.Salt == nil || e.Object != nil && commitmentOf(*e.Salt, string(e.Object)) != e.Commitment {
			t.Errorf("entry %d: the commitment does not match salt and text", i)
		}
	}
	if entries[1].Time != entries[2].Time {
		t.Errorf("two entries of one command have the times %d and %d, want the same", entries[1].Time, entries[2].Time)
	}
	create := entries[4]
	switch {
	case create.ID != "":
		t.Errorf("entry of the passport: create.ID = %q, want it empty", create.ID)
	case create.Object != nil:
		t.Errorf("entry of the passport: create.Object = %v, want nil", create.Object)
	case create.Subject != p.id.Subject():
		t.Errorf("entry of the passport: create.Subject = %v, want %v", create.Subject, p.id.Subject())
	case create.Type != registry.EntryCreate:
		t.Errorf("entry of the passport: create.Type = %v, want %v", create.Type, registry.EntryCreate)
	case commitmentOf(*create.Salt, op.Message().Compact()) != create.Commitment:
		t.Errorf("entry of the passport: commitmentOf(*create.Salt, Message().Compact()) = %v, want %v", commitmentOf(*create.Salt, op.Message().Compact()), create.Commitment)
	}
	switch e := entries[6]; {
	case e.Subject != d.Subject(p.id):
		t.Errorf("entry of the strand: Subject = %v, want %v", e.Subject, d.Subject(p.id))
	case e.Type != registry.EntryAccepted:
		t.Errorf("entry of the strand: Type = %v, want %v", e.Type, registry.EntryAccepted)
	case e.Seq != 0:
		t.Errorf("entry of the strand: Seq = %v, want 0", e.Seq)
	}
	leaf, err := create.Leaf()
	must(t, err)
	switch {
	case leaf.Type() != merkle.TypeCreate:
		t.Errorf("leaf of the create: leaf.Type() = %v, want %v", leaf.Type(), merkle.TypeCreate)
	case registry.SubjectKey(leaf.Subject()) != create.Subject:
		t.Errorf("leaf of the create: registry.SubjectKey(leaf.Subject()) = %v, want %v", registry.SubjectKey(leaf.Subject()), create.Subject)
	case leaf.Commitment() != create.Commitment:
		t.Errorf("leaf of the create: leaf.Commitment() = %v, want %v", leaf.Commitment(), create.Commitment)
	}
	some, err := w.s.Journal(4, 1)
	must(t, err)
	if len(some) != 1 || some[0].Position != 4 {
		t.Errorf("Journal(4, 1) = %+v, want the entry at position 4", some)
	}
	if *entries[1].Salt == *entries[2].Salt {
		t.Error("two entries of one command have the same salt")
	}
}

// However many commands come at once, registry time stays with the leader's clock. If it ran ahead, it would
// shift every recovery window.
func TestRegistryTimeDoesNotRunAheadUnderLoad(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	g := &synthetic{rng: rand.NewChaCha8([32]byte{9}), iat: w.now.Unix(), providers: []registry.ID{w.provider("Vault").id}}
	began := w.s.LastTime()
	var entries []Entry
	index, term := w.s.Applied()
	for i := range 3 {
		b := Batch{Time: began + 1 + registry.Millis(i)}
		for range 50 {
			b.Commands = append(b.Commands, Command{Type: OperationCommand, Bytes: g.create()})
		}
		data, err := b.Encode()
		must(t, err)
		index++
		entries = append(entries, Entry{Index: index, Term: term, Data: data})
	}
	results, err := w.s.ApplyBatch(entries)
	must(t, err)
	for _, r := range slices.Concat(results...) {
		must(t, r.Err)
	}
	if got := w.s.LastTime(); got != began+3 {
		t.Errorf("150 commands in 3 entries moved registry time by %d ms, want 3", got-began)
	}
}

func commitmentOf(salt [32]byte, jws string) [32]byte {
	return sum256(append(salt[:], jws...))
}

func TestHistoryAndVersions(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	one, two := w.strand("one", o.id), w.strand("two", o.id)

	// Four operations, a minute apart: a create, an update, a deactivation, and a recover that undoes the last two.
	p := w.create(one)
	created := p.last
	w.now += 60_000
	update := w.op(p, registry.Update, secondKey, noUndo, p.record(two.Digest), two)
	w.do(p, update)
	w.now += 60_000
	gone := w.op(p, registry.Deactivate, secondKey, noUndo, nil)
	w.do(p, gone)
	switch v := w.record(p.id); {
	case v.Status != registry.Deactivated:
		t.Errorf("after the deactivation: Status = %v, want %v", v.Status, registry.Deactivated)
	case v.Version != gone.Name:
		t.Errorf("after the deactivation: Version = %v, want %v", v.Version, gone.Name)
	case v.FinalAt == 0:
		t.Error("after the deactivation: FinalAt is not set")
	case len(v.Strands) != 1:
		t.Errorf("after the deactivation: len(Strands) = %v, want 1", len(v.Strands))
	}
	w.refused(registry.Gone, second(w.operation(w.op(p, registry.Update, firstKey, noUndo, p.record()))))
	w.now += 60_000
	rescue := w.op(p, registry.Recover, firstKey, update.Name, p.record(one.Digest))
	w.do(p, rescue)

	entries, more, err := w.s.History(p.id, nil, 10)
	must(t, err)
	switch {
	case len(entries) != 4:
		t.Fatalf("History: len(entries) = %v, want 4", len(entries))
	case more:
		t.Fatal("History: more = true, want false")
	}
	for i, want := range []struct {
		op     *registry.Operation
		undone bool
	}{{created, false}, {update, true}, {gone, true}, {rescue, false}} {
		e := entries[i]
		switch {
		case e.Seq != uint64(i):
			t.Errorf("operation %d: Seq = %v, want %v", i, e.Seq, uint64(i))
		case e.Undone != want.undone:
			t.Errorf("operation %d: Undone = %v, want %v", i, e.Undone, want.undone)
		case e.Operation.Name != want.op.Name:
			t.Errorf("operation %d: Operation.Name = %v, want %v", i, e.Operation.Name, want.op.Name)
		case e.Operation.Message().Compact() != want.op.Message().Compact():
			t.Errorf("operation %d: Operation.Message().Compact() = %v, want %v", i, e.Operation.Message().Compact(), want.op.Message().Compact())
		}
	}
	if n := len(entries[0].Operation.Disclosures); n != 1 {
		t.Errorf("the create has %d disclosures, want 1", n)
	}
	if n := len(entries[1].Operation.Disclosures); n != 0 {
		t.Errorf("the undone update has %d disclosures, want 0", n)
	}
	seq := uint64(1)
	if entries, more, err = w.s.History(p.id, &seq, 1); err != nil || !more || len(entries) != 1 || entries[0].Seq != 2 {
		t.Errorf("page after seq 1: got %v, more %t, %v, want only seq 2 and more", entries, more, err)
	}

	// Each version can be read by its name and by its time.
	for _, c := range []struct {
		op     *registry.Operation
		status registry.Status
		next   registry.OpID
		undone bool
	}{{created, registry.Active, update.Name, false}, {update, registry.Active, gone.Name, true},
		{gone, registry.Deactivated, rescue.Name, true}, {rescue, registry.Active, "", false}} {
		v, err := w.s.RecordAtVersion(p.id, c.op.Name)
		must(t, err)
		switch {
		case v.Version != c.op.Name:
			t.Errorf("version after the %s: Version = %v, want %v", c.op.Act, v.Version, c.op.Name)
		case v.Status != c.status:
			t.Errorf("version after the %s: Status = %v, want %v", c.op.Act, v.Status, c.status)
		case v.NextVersion != c.next:
			t.Errorf("version after the %s: NextVersion = %v, want %v", c.op.Act, v.NextVersion, c.next)
		case v.Undone != c.undone:
			t.Errorf("version after the %s: Undone = %v, want %v", c.op.Act, v.Undone, c.undone)
		case v.Head != rescue.Name:
			t.Errorf("version after the %s: Head = %v, want %v", c.op.Act, v.Head, rescue.Name)
		}
		at, err := w.s.RecordAtTime(p.id, v.VersionTime)
		must(t, err)
		if at.Version != c.op.Name {
			t.Errorf("at the time of the %s: got version %s, want %s", c.op.Act, at.Version, c.op.Name)
		}
	}
	v, err := w.s.RecordAtTime(p.id, entries[0].Time-1)
	must(t, err)
	if v.Version != update.Name {
		t.Errorf("1 ms before the deactivation: got version %s, want %s", v.Version, update.Name)
	}
	_, err = w.s.RecordAtTime(p.id, start-1)
	w.refused(registry.NotFound, err)
	_, err = w.s.RecordAtVersion(p.id, o.head)
	w.refused(registry.NotFound, err)
	w.verify()
}

func TestInvalidOperationsAreRefusedByKind(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.create()

	// An operation on an old head.
	stale := w.op(p, registry.Update, firstKey, noUndo, p.record())
	w.now += 1000
	w.mustUpdate(p, firstKey, p.record())
	_, err := w.operation(stale)
	var e *registry.Error
	if !errors.As(err, &e) || e.Kind != registry.Conflict || e.Head != p.head {
		t.Errorf("stale operation: got %v, want a conflict that names the head %s", err, p.head)
	}

	// An unknown key.
	stranger := newPerson(t)
	stranger.id, stranger.head, stranger.seq = p.id, p.head, p.seq
	w.refused(registry.Forbidden, second(w.operation(w.op(stranger, registry.Update, firstKey, noUndo, stranger.record()))))

	// An iat that is 11 minutes old.
	old := w.op(p, registry.Update, firstKey, noUndo, p.record())
	w.now += 11 * 60_000
	w.refused(registry.Invalid, second(w.operation(old)))

	// An unknown record.
	ghost := newPerson(t)
	ghost.id, ghost.head = registry.NewID(testCountry, p.head), p.head
	w.refused(registry.NotFound, second(w.operation(w.op(ghost, registry.Update, firstKey, noUndo, ghost.record()))))
	_, err = w.s.Record(ghost.id)
	w.refused(registry.NotFound, err)
	_, err = w.s.Record("did:dcann:")
	w.refused(registry.NotFound, err)

	// Another country.
	foreign := newPerson(t)
	c := registry.Content{Act: registry.Create, Country: "qz", Iat: w.now.Unix(), Record: foreign.record()}
	op, err := c.Sign(foreign.keys[0])
	must(t, err)
	w.refused(registry.Misdirected, second(w.operation(op)))

	// The eleventh operation within an hour.
	for range 8 {
		w.mustUpdate(p, firstKey, p.record())
	}
	_, err = w.operation(w.op(p, registry.Update, firstKey, noUndo, p.record()))
	if !errors.As(err, &e) || e.Kind != registry.Quota || e.RetryAfter <= 0 || e.RetryAfter > time.Hour {
		t.Errorf("over the quota: got %v, want a quota error with a wait of at most an hour", err)
	}
	w.verify()
}

// Apply judges everything again, by its own state. So a proposer whose state is behind cannot get a wrong
// operation accepted.
func TestApplyRevalidatesCommands(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	p := w.create()
	a := w.op(p, registry.Update, firstKey, noUndo, p.record())
	b := w.op(p, registry.Update, secondKey, noUndo, p.record())
	var commands []Command
	for _, op := range []*registry.Operation{a, b, a} {
		c, known, err := w.s.Check(op, w.now)
		must(t, err)
		if known != nil {
			t.Fatalf("Check = %+v, want the operation to be new", known)
		}
		commands = append(commands, c.Command())
	}
	got := w.propose(commands...)
	switch {
	case got[0].Err != nil:
		t.Errorf("results of a, b and a again: got[0].Err = %v, want nil", got[0].Err)
	case !errors.Is(got[1].Err, registry.Conflict):
		t.Errorf("results of a, b and a again: got[1].Err = %v, want %v", got[1].Err, registry.Conflict)
	case got[2].Err != nil:
		t.Errorf("results of a, b and a again: got[2].Err = %v, want nil", got[2].Err)
	case !got[2].Known:
		t.Error("results of a, b and a again: got[2].Known = false, want true")
	case got[2].Position != got[0].Position:
		t.Errorf("results of a, b and a again: got[2].Position = %v, want %v", got[2].Position, got[0].Position)
	}
	w.verify()
}

// Check pins the head of the provider's record in the command. If that record changes before the command is applied,
// the command is refused and can be checked again.
func TestApplyRefusesCommandAfterPinnedRecordChanges(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	d := w.strand("purchases", o.id)
	p := w.create(d)
	prop, _, err := w.s.Check(w.acceptanceOf(o, p.id, d.Digest, true), w.now)
	must(t, err)
	w.mustUpdate(&o.person, firstKey, o.orgRecord())
	if r := w.propose(prop.Command())[0]; !r.Moved || r.Err == nil || r.Known {
		t.Errorf("got %+v, want a refusal with Moved set", r)
	}
	if w.record(p.id).Strands[0].Acceptance != nil {
		t.Error("the refused acceptance was stored")
	}
	a := w.acceptanceOf(o, p.id, d.Digest, true)
	first := w.ok(w.submit(w.s.Check(a, w.now)))
	again := w.ok(w.submit(w.s.Check(a, w.now)))
	switch {
	case !again.Known:
		t.Error("second submission: again.Known = false, want true")
	case again.Position != first.Position:
		t.Errorf("second submission: again.Position = %v, want %v", again.Position, first.Position)
	case again.ID != p.id:
		t.Errorf("second submission: again.ID = %v, want %v", again.ID, p.id)
	}
}

func TestUnknownOrDamagedEntryFailsWholeBatch(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	good, err := (&Batch{Time: w.now, Commands: []Command{{Type: TickCommand}}}).Encode()
	must(t, err)

	// Entries of a newer release: an unknown encoding, command type and level.
	newer := append([]byte{2}, good[1:]...)
	command, err := (&Batch{Time: w.now, Commands: []Command{{Type: 77}}}).Encode()
	must(t, err)
	level, err := (&Batch{Time: w.now, Commands: []Command{{Type: LevelCommand, Bytes: levelBytes(MaxLevel + 1)}}}).Encode()
	must(t, err)
	before := dump(t, w.s)
	for name, data := range map[string][]byte{"version": newer, "command": command, "level": level} {
		_, err := w.s.ApplyBatch([]Entry{{Index: w.index + 1, Term: 1, Data: good}, {Index: w.index + 2, Term: 1, Data: data}})
		var unknown *UnknownVersionError
		if !errors.As(err, &unknown) || !strings.Contains(err.Error(), "upgrade this node") {
			t.Errorf("unknown %s: got %v, want an *UnknownVersionError that asks for an upgrade", name, err)
		}
	}
	if _, err := w.s.ApplyBatch([]Entry{{Index: w.index + 1, Data: []byte{1, 0xff}}}); err == nil {
		t.Error("a damaged entry was applied")
	}
	sameDump(t, "after entries that stop a node", dump(t, w.s), before)
	w.propose(Command{Type: TickCommand}) // good entries can still be applied
}

func TestAlreadyAppliedEntriesAreSkipped(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.create()
	before := dump(t, w.s)
	results, err := w.s.ApplyBatch(append(slices.Clone(w.log), Entry{Index: 1, Configuration: true}))
	must(t, err)
	switch {
	case len(results) != len(w.log)+1:
		t.Errorf("applying the log again: len(results) = %v, want %v", len(results), len(w.log)+1)
	case len(results[0]) != 1:
		t.Errorf("applying the log again: len(results[0]) = %v, want 1", len(results[0]))
	case !errors.Is(results[1][0].Err, registry.Unavailable):
		t.Errorf("applying the log again: results[1][0].Err = %v, want %v", results[1][0].Err, registry.Unavailable)
	case results[len(w.log)] != nil:
		t.Errorf("applying the log again: results[len(log)] = %v, want nil", results[len(w.log)])
	}
	sameDump(t, "entries applied twice", dump(t, w.s), before)
}

func TestPolicyChain(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	next := *w.s.Policy()
	key := testkit.KeyOf(jws.ES256)
	next.Version, next.Accreditation, next.PerHour = 2, []jws.Multikey{key.Public().Multikey()}, 1

	// Only the current accreditation key can sign the next policy.
	w.refused(registry.Forbidden, second(w.policy(next, key)))
	msg, err := next.Sign(w.acc)
	must(t, err)
	r := w.ok(w.submit(checkPolicy(w.s, []byte(msg.Compact()))))
	switch {
	case r.Seq != 2:
		t.Errorf("policy 2: Seq = %v, want 2", r.Seq)
	case w.s.Policy().PerHour != 1:
		t.Errorf("policy 2: Policy().PerHour = %v, want 1", w.s.Policy().PerHour)
	}
	switch again := w.ok(w.submit(checkPolicy(w.s, []byte(msg.Compact())))); {
	case !again.Known:
		t.Error("policy 2 again: again.Known = false, want true")
	case again.Seq != 2:
		t.Errorf("policy 2 again: again.Seq = %v, want 2", again.Seq)
	}

	// There is only one version 2, its quota applies, and no policy can change the country.
	fork := next
	fork.PerHour = 5
	w.refused(registry.Conflict, second(w.policy(fork, w.acc)))
	p := w.create()
	w.refused(registry.Quota, second(w.operation(w.op(p, registry.Update, firstKey, noUndo, p.record()))))
	other := next
	other.Version, other.Country = 3, "qn"
	w.refused(registry.Forbidden, second(w.policy(other, key)))
	w.verify()
}

// TestKnownPolicy submits policies whose names are known. Only the policy in force counts as known, and only
// with its right signature.
func TestKnownPolicy(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	signed := func(p registry.Policy) (text, forged []byte) {
		msg, err := p.Sign(w.acc)
		must(t, err)
		header, payload, sig := msg.Parts()
		bad := slices.Clone(sig)
		bad[0] ^= 1
		return []byte(msg.Compact()), []byte(jws.FromParts(header, payload, bad).Compact())
	}
	second, third := *w.s.Policy(), *w.s.Policy()
	second.Version, third.Version = 2, 3
	text, forged := signed(second)
	w.ok(w.submit(checkPolicy(w.s, text)))
	_, known, err := checkPolicy(w.s, text)
	must(t, err)
	switch {
	case known == nil:
		t.Error("the policy in force again: known is not set")
	case !known.Known:
		t.Error("the policy in force again: known.Known = false, want true")
	case known.Seq != 2:
		t.Errorf("the policy in force again: known.Seq = %v, want 2", known.Seq)
	case known.Index != w.index:
		t.Errorf("the policy in force again: known.Index = %v, want %v", known.Index, w.index)
	}
	check := func(kind registry.Kind, raw []byte, says string) {
		t.Helper()
		_, known, err := checkPolicy(w.s, raw)
		if !errors.Is(err, kind) || known != nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %+v, %v, want a refusal of kind %s that says %q", known, err, kind, says)
		}
	}
	check(registry.BadSignature, forged, "")
	next, _ := signed(third)
	w.ok(w.submit(checkPolicy(w.s, next)))
	check(registry.Conflict, text, "policy.version is 2: that version is outdated, and version 3 is now")
	check(registry.BadSignature, forged, "")
}

func TestConfigurationAndLevel(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, before := w.s.StateHash()
	if _, err := w.s.ApplyBatch([]Entry{{Index: 40, Term: 3, Configuration: true, Data: []byte("servers")}}); err != nil {
		t.Fatal(err)
	}
	data, index := w.s.Configuration()
	applied, term := w.s.Applied()
	switch {
	case string(data) != "servers":
		t.Errorf("after a configuration entry: data = %v, want servers", string(data))
	case index != 40:
		t.Errorf("after a configuration entry: index = %v, want 40", index)
	case applied != 40:
		t.Errorf("after a configuration entry: applied = %v, want 40", applied)
	case term != 3:
		t.Errorf("after a configuration entry: term = %v, want 3", term)
	}
	if _, after := w.s.StateHash(); after != before {
		t.Error("the Raft configuration has changed the state hash")
	}
	must(t, w.s.SetConfiguration([]byte("fewer"), 41))
	switch data, index := w.s.Configuration(); {
	case string(data) != "fewer":
		t.Errorf("after SetConfiguration: data = %v, want fewer", string(data))
	case index != 41:
		t.Errorf("after SetConfiguration: index = %v, want 41", index)
	}
	if _, err := w.s.LevelProposal(MaxLevel + 1); !errors.Is(err, registry.Invalid) {
		t.Errorf("proposing an unknown level: got %v, want invalid", err)
	}
	if _, err := w.s.LevelProposal(1); !errors.Is(err, registry.Conflict) {
		t.Errorf("proposing a lower level: got %v, want a conflict", err)
	}
}
