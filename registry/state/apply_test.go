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
	fx := &fixture{t: t, store: s, now: start}
	p := newPerson(t)
	op := fx.signOp(p, registry.Create, firstKey, noUndo, p.record())
	_, _, err := s.Check(op, fx.now)
	if !errors.Is(err, registry.Unavailable) || err.Error() != "registry has no policy yet" {
		t.Errorf("Check: got %v, want unavailable for lack of a policy", err)
	}
	if r := fx.propose(Command{Type: OperationCommand, Bytes: op.Bytes()})[0]; !errors.Is(r.Err, registry.Unavailable) {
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
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := newPerson(t)
	rec := p.record(registry.PadStrands([]registry.Digest{d.Digest})...)
	op := fx.signOp(p, registry.Create, firstKey, noUndo, rec, d)
	first := fx.mustApply(p, op)

	// Positions 0 to 3 are the policy and the provider's three entries.
	switch {
	case first.ID != op.ID:
		t.Errorf("result of the create: ID = %v, want %v", first.ID, op.ID)
	case first.Op != op.Name:
		t.Errorf("result of the create: Op = %v, want %v", first.Op, op.Name)
	case first.Seq != 0:
		t.Errorf("result of the create: Seq = %v, want 0", first.Seq)
	case first.Known:
		t.Error("result of the create: Known = true, want false")
	case first.Position != 4:
		t.Errorf("result of the create: Position = %v, want 4", first.Position)
	}
	v := fx.record(op.ID)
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
	again := fx.mustSucceed(fx.submitOp(op))
	switch {
	case !again.Known:
		t.Error("second submission: Known = false, want true")
	case again.Position != first.Position:
		t.Errorf("second submission: Position = %v, want %v", again.Position, first.Position)
	case again.Op != first.Op:
		t.Errorf("second submission: Op = %v, want %v", again.Op, first.Op)
	}
	fx.now += 365 * 24 * hourMillis
	if again := fx.mustSucceed(fx.submitOp(op)); !again.Known {
		t.Error("a year later: Known = false, want true")
	}
	fx.checkIntegrity()
}

func TestAcceptance(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := fx.createPassport(d)
	before := fx.record(p.id)
	r := fx.mustSucceed(fx.submitAcceptance(o, p.id, d.Digest, true))
	switch {
	case r.Seq != 0:
		t.Errorf("result of the acceptance: Seq = %v, want 0", r.Seq)
	case r.ID != p.id:
		t.Errorf("result of the acceptance: ID = %v, want %v", r.ID, p.id)
	}
	if fx.store.Current(before.Stamp) {
		t.Error("the view before the acceptance is current")
	}
	v := fx.record(p.id)
	switch s := v.Strands[0]; {
	case s.Withheld != "":
		t.Errorf("accepted strand: Withheld = %q, want it empty", s.Withheld)
	case len(s.Endpoints) != 1:
		t.Errorf("accepted strand: len(Endpoints) = %v, want 1", len(s.Endpoints))
	case s.Strand.Endpoint(s.Endpoints[0]) != "https://vault.example/s/purchases/":
		t.Errorf("accepted strand: URL = %v, want https://vault.example/s/purchases/",
			s.Strand.Endpoint(s.Endpoints[0]))
	}
	switch {
	case v.Position != r.Position:
		t.Errorf("view after the acceptance: Position = %v, want %v", v.Position, r.Position)
	case !fx.store.Current(v.Stamp):
		t.Error("view after the acceptance: Current(Stamp) = false, want true")
	}

	// The provider withdraws.
	fx.now += 1000
	fx.mustWithdraw(o, p.id, d.Digest)
	switch s := fx.record(p.id).Strands[0]; {
	case s.Withheld != registry.Withdrawn:
		t.Errorf("withdrawn strand: Withheld = %v, want %v", s.Withheld, registry.Withdrawn)
	case s.Acceptance.Count != 2:
		t.Errorf("withdrawn strand: Acceptance.Count = %v, want 2", s.Acceptance.Count)
	}

	// Another provider cannot accept the strand, and nobody can accept a decoy.
	stranger := fx.createProvider("Other")
	a := fx.signAcceptance(stranger, p.id, d.Digest, true)
	_, _, err := fx.store.Check(a, fx.now)
	fx.wantRefused(registry.Forbidden, err)
	fx.wantRefused(registry.NotFound, errorOf(fx.submitAcceptance(o, p.id, registry.NewDecoy(), true)))
	fx.checkIntegrity()
}

// errorOf returns only the error of a call.
func errorOf(_ Result, err error) error { return err }

// If a provider moves or is suspended, every strand placed with it shows that, and cached views of them are
// not current any more.
func TestProviderMovesAndIsSuspended(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := fx.createPassport(d)
	fx.mustAccept(o, p.id, d.Digest)
	v := fx.record(p.id)
	o.url = "https://elsewhere.example/"
	fx.mustUpdate(&o.person, firstKey, o.orgRecord())
	if fx.store.Current(v.Stamp) {
		t.Error("a view with the old endpoint is current")
	}
	v = fx.record(p.id)
	if got := v.Strands[0].Endpoints; len(got) != 1 || got[0].URL != o.url {
		t.Errorf("after the move: got endpoints %v, want only %s", got, o.url)
	}
	fx.now += 1000
	fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgSuspended, 1))
	if fx.store.Current(v.Stamp) {
		t.Error("a view with a suspended provider's endpoint is current")
	}
	switch got := fx.record(p.id).Strands[0]; {
	case got.Withheld != registry.ProviderSuspended:
		t.Errorf("strand at a suspended provider: Withheld = %v, want %v", got.Withheld, registry.ProviderSuspended)
	case got.Endpoints != nil:
		t.Errorf("strand at a suspended provider: Endpoints = %v, want nil", got.Endpoints)
	}
	fx.checkIntegrity()
}

func TestStandingOfOrganisations(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	first := fx.store.NextPosition()
	o := fx.createOrganisation("Vault")
	wantStanding := func(want registry.OrgStatus) {
		t.Helper()
		if got := fx.record(o.id).Organisation.Standing; got != want {
			t.Fatalf("standing %s, want %s", got, want)
		}
	}
	wantStanding(registry.OrgPending)
	accredited := fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgActive, 1))
	wantStanding(registry.OrgActive)

	// A new name makes the organisation pending. Undoing the change makes it active again.
	fx.now += 1000
	o.name = "Fault"
	renamed := fx.signOp(&o.person, registry.Update, secondKey, noUndo, o.orgRecord())
	fx.mustApply(&o.person, renamed)
	wantStanding(registry.OrgPending)
	o.name = "Vault"
	fx.now += 1000
	fx.mustRecover(&o.person, firstKey, renamed.Name, o.orgRecord())
	wantStanding(registry.OrgActive)

	// A status cannot name the undone operation, and a revocation is final.
	fx.now += 1000
	fx.wantRefused(registry.Conflict, errorOf(fx.submitStatus(o.id, renamed.Name, registry.OrgActive, 1)))
	fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgRevoked, 2))
	wantStanding(registry.OrgRevoked)
	fx.wantRefused(registry.Conflict, errorOf(fx.submitStatus(o.id, o.head, registry.OrgActive, 2)))

	// In the journal, operations and changes of standing are numbered separately.
	entries, err := fx.store.Journal(first, 100)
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
	want := []registry.EntryType{
		registry.EntryCreate, registry.EntryPending, registry.EntryActive, registry.EntryUpdate,
		registry.EntryPending, registry.EntryRecover, registry.EntryActive, registry.EntryRevoked,
	}
	if !slices.Equal(got, want) {
		t.Errorf("types %v, want %v", got, want)
	}
	if again := fx.mustSucceed(fx.submit(Proposal{}, &Result{Known: true}, nil)); !again.Known {
		t.Error("submit dropped the Known flag of a result")
	}
	if accredited.Position != first+2 {
		t.Errorf("accredited at position %d, want %d", accredited.Position, first+2)
	}
	fx.checkIntegrity()
}

// Each entry's commitment matches its salt and text. Times rise, except between the entries of one command. An entry's
// Merkle leaf has the same values as the entry.
func TestJournal(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	grown := fx.store.Grown(false)
	o := fx.createProvider("Vault")
	select {
	case <-grown:
	default:
		t.Error("the channel from Grown is still open after a write")
	}
	d := fx.newStrand("purchases", o.id)
	p := fx.createPassport(d)
	op := p.last
	fx.now += 1000
	fx.mustUpdate(p, firstKey, p.record(d.Digest))
	fx.mustAccept(o, p.id, d.Digest)
	entries, err := fx.store.Journal(0, 100)
	must(t, err)
	switch {
	case len(entries) != 7:
		t.Fatalf("journal: len(entries) = %v, want 7", len(entries))
	case fx.store.NextPosition() != 7:
		t.Fatalf("journal: NextPosition() = %v, want 7", fx.store.NextPosition())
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
		t.Errorf("entry of the passport: ID = %q, want it empty", create.ID)
	case create.Object != nil:
		t.Errorf("entry of the passport: Object = %v, want nil", create.Object)
	case create.Subject != p.id.Subject():
		t.Errorf("entry of the passport: Subject = %v, want %v", create.Subject, p.id.Subject())
	case create.Type != registry.EntryCreate:
		t.Errorf("entry of the passport: Type = %v, want %v", create.Type, registry.EntryCreate)
	case commitmentOf(*create.Salt, op.Message().Compact()) != create.Commitment:
		t.Errorf("entry of the passport: recomputed commitment = %x, want %x",
			commitmentOf(*create.Salt, op.Message().Compact()), create.Commitment)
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
		t.Errorf("leaf of the create: Subject = %v, want %v",
			registry.SubjectKey(leaf.Subject()), create.Subject)
	case leaf.Commitment() != create.Commitment:
		t.Errorf("leaf of the create: leaf.Commitment() = %v, want %v", leaf.Commitment(), create.Commitment)
	}
	some, err := fx.store.Journal(4, 1)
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
	fx := newFixture(t)
	g := &createGenerator{
		rng:       rand.NewChaCha8([32]byte{9}),
		iat:       fx.now.Unix(),
		providers: []registry.ID{fx.createProvider("Vault").id},
	}
	began := fx.store.LastTime()
	var entries []Entry
	index, term := fx.store.Applied()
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
	results, err := fx.store.ApplyBatch(entries)
	must(t, err)
	for _, r := range slices.Concat(results...) {
		must(t, r.Err)
	}
	if got := fx.store.LastTime(); got != began+3 {
		t.Errorf("150 commands in 3 entries moved registry time by %d ms, want 3", got-began)
	}
}

func commitmentOf(salt [32]byte, jws string) [32]byte {
	return sum256(append(salt[:], jws...))
}

func TestHistoryAndVersions(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	one, two := fx.newStrand("one", o.id), fx.newStrand("two", o.id)

	// Four operations, a minute apart: a create, an update, a deactivation, and a recover that undoes the last two.
	p := fx.createPassport(one)
	created := p.last
	fx.now += minuteMillis
	update := fx.signOp(p, registry.Update, secondKey, noUndo, p.record(two.Digest), two)
	fx.mustApply(p, update)
	fx.now += minuteMillis
	deactivation := fx.signOp(p, registry.Deactivate, secondKey, noUndo, nil)
	fx.mustApply(p, deactivation)
	switch v := fx.record(p.id); {
	case v.Status != registry.Deactivated:
		t.Errorf("after the deactivation: Status = %v, want %v", v.Status, registry.Deactivated)
	case v.Version != deactivation.Name:
		t.Errorf("after the deactivation: Version = %v, want %v", v.Version, deactivation.Name)
	case v.FinalAt == 0:
		t.Error("after the deactivation: FinalAt is not set")
	case len(v.Strands) != 1:
		t.Errorf("after the deactivation: len(Strands) = %v, want 1", len(v.Strands))
	}
	fx.wantRefused(registry.Gone, errorOf(fx.submitOp(fx.signOp(p, registry.Update, firstKey, noUndo, p.record()))))
	fx.now += minuteMillis
	recovery := fx.signOp(p, registry.Recover, firstKey, update.Name, p.record(one.Digest))
	fx.mustApply(p, recovery)

	entries, more, err := fx.store.History(p.id, nil, 10)
	must(t, err)
	switch {
	case len(entries) != 4:
		t.Fatalf("History: len(entries) = %v, want 4", len(entries))
	case more:
		t.Fatal("History: more = true, want false")
	}
	cases := []struct {
		op     *registry.Operation
		undone bool
	}{
		{created, false},
		{update, true},
		{deactivation, true},
		{recovery, false},
	}
	for i, want := range cases {
		e := entries[i]
		switch {
		case e.Seq != uint64(i):
			t.Errorf("operation %d: Seq = %v, want %v", i, e.Seq, uint64(i))
		case e.Undone != want.undone:
			t.Errorf("operation %d: Undone = %v, want %v", i, e.Undone, want.undone)
		case e.Operation.Name != want.op.Name:
			t.Errorf("operation %d: Operation.Name = %v, want %v", i, e.Operation.Name, want.op.Name)
		case e.Operation.Message().Compact() != want.op.Message().Compact():
			t.Errorf("operation %d: Operation.Message().Compact() = %v, want %v",
				i, e.Operation.Message().Compact(), want.op.Message().Compact())
		}
	}
	if n := len(entries[0].Operation.Disclosures); n != 1 {
		t.Errorf("the create has %d disclosures, want 1", n)
	}
	if n := len(entries[1].Operation.Disclosures); n != 0 {
		t.Errorf("the undone update has %d disclosures, want 0", n)
	}
	seq := uint64(1)
	if entries, more, err = fx.store.History(p.id, &seq, 1); err != nil || !more || len(entries) != 1 || entries[0].Seq != 2 {
		t.Errorf("page after seq 1: got %v, more %t, %v, want only seq 2 and more", entries, more, err)
	}

	// Each version can be read by its name and by its time.
	for _, c := range []struct {
		op     *registry.Operation
		status registry.Status
		next   registry.OpID
		undone bool
	}{
		{op: created, status: registry.Active, next: update.Name, undone: false},
		{op: update, status: registry.Active, next: deactivation.Name, undone: true},
		{op: deactivation, status: registry.Deactivated, next: recovery.Name, undone: true},
		{op: recovery, status: registry.Active, undone: false},
	} {
		v, err := fx.store.RecordAtVersion(p.id, c.op.Name)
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
		case v.Head != recovery.Name:
			t.Errorf("version after the %s: Head = %v, want %v", c.op.Act, v.Head, recovery.Name)
		}
		at, err := fx.store.RecordAtTime(p.id, v.VersionTime)
		must(t, err)
		if at.Version != c.op.Name {
			t.Errorf("at the time of the %s: got version %s, want %s", c.op.Act, at.Version, c.op.Name)
		}
	}
	v, err := fx.store.RecordAtTime(p.id, entries[0].Time-1)
	must(t, err)
	if v.Version != update.Name {
		t.Errorf("1 ms before the deactivation: got version %s, want %s", v.Version, update.Name)
	}
	_, err = fx.store.RecordAtTime(p.id, start-1)
	fx.wantRefused(registry.NotFound, err)
	_, err = fx.store.RecordAtVersion(p.id, o.head)
	fx.wantRefused(registry.NotFound, err)
	fx.checkIntegrity()
}

func TestInvalidOperationsAreRefusedByKind(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := fx.createPassport()

	// An operation on an old head.
	stale := fx.signOp(p, registry.Update, firstKey, noUndo, p.record())
	fx.now += 1000
	fx.mustUpdate(p, firstKey, p.record())
	_, err := fx.submitOp(stale)
	var e *registry.Error
	if !errors.As(err, &e) || e.Kind != registry.Conflict || e.Head != p.head {
		t.Errorf("stale operation: got %v, want a conflict that names the head %s", err, p.head)
	}

	// An unknown key.
	stranger := newPerson(t)
	stranger.id = p.id
	stranger.head = p.head
	stranger.seq = p.seq
	fx.wantRefused(registry.Forbidden, errorOf(fx.submitOp(fx.signOp(stranger, registry.Update, firstKey, noUndo, stranger.record()))))

	// An iat that is 11 minutes old.
	old := fx.signOp(p, registry.Update, firstKey, noUndo, p.record())
	fx.now += 11 * minuteMillis
	fx.wantRefused(registry.Invalid, errorOf(fx.submitOp(old)))

	// An unknown record.
	unknown := newPerson(t)
	unknown.id = registry.NewID(testCountry, p.head)
	unknown.head = p.head
	fx.wantRefused(registry.NotFound, errorOf(fx.submitOp(fx.signOp(unknown, registry.Update, firstKey, noUndo, unknown.record()))))
	_, err = fx.store.Record(unknown.id)
	fx.wantRefused(registry.NotFound, err)
	_, err = fx.store.Record("did:dcann:")
	fx.wantRefused(registry.NotFound, err)

	// Another country.
	foreign := newPerson(t)
	c := registry.Content{Act: registry.Create, Country: "qz", Iat: fx.now.Unix(), Record: foreign.record()}
	op, err := c.Sign(foreign.keys[0])
	must(t, err)
	fx.wantRefused(registry.Misdirected, errorOf(fx.submitOp(op)))

	// The eleventh operation within an hour.
	for range 8 {
		fx.mustUpdate(p, firstKey, p.record())
	}
	_, err = fx.submitOp(fx.signOp(p, registry.Update, firstKey, noUndo, p.record()))
	if !errors.As(err, &e) || e.Kind != registry.Quota || e.RetryAfter <= 0 || e.RetryAfter > time.Hour {
		t.Errorf("over the quota: got %v, want a quota error with a wait of at most an hour", err)
	}
	fx.checkIntegrity()
}

// Apply validates each command again, against its own state. So a proposer whose state is behind cannot get a wrong
// operation accepted.
func TestApplyRevalidatesCommands(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := fx.createPassport()
	a := fx.signOp(p, registry.Update, firstKey, noUndo, p.record())
	b := fx.signOp(p, registry.Update, secondKey, noUndo, p.record())
	var commands []Command
	for _, op := range []*registry.Operation{a, b, a} {
		c, known, err := fx.store.Check(op, fx.now)
		must(t, err)
		if known != nil {
			t.Fatalf("Check = %+v, want the operation to be new", known)
		}
		commands = append(commands, c.Command())
	}
	got := fx.propose(commands...)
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
	fx.checkIntegrity()
}

// Check pins the head of the provider's record in the command. If that record changes before the command is applied,
// the command is refused and can be checked again.
func TestApplyRefusesCommandAfterPinnedRecordChanges(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := fx.createPassport(d)
	prop, _, err := fx.store.Check(fx.signAcceptance(o, p.id, d.Digest, true), fx.now)
	must(t, err)
	fx.mustUpdate(&o.person, firstKey, o.orgRecord())
	if r := fx.propose(prop.Command())[0]; !r.Moved || r.Err == nil || r.Known {
		t.Errorf("got %+v, want a refusal with Moved set", r)
	}
	if fx.record(p.id).Strands[0].Acceptance != nil {
		t.Error("the refused acceptance was stored")
	}
	a := fx.signAcceptance(o, p.id, d.Digest, true)
	first := fx.mustSucceed(fx.submit(fx.store.Check(a, fx.now)))
	again := fx.mustSucceed(fx.submit(fx.store.Check(a, fx.now)))
	switch {
	case !again.Known:
		t.Error("second submission: Known = false, want true")
	case again.Position != first.Position:
		t.Errorf("second submission: Position = %v, want %v", again.Position, first.Position)
	case again.ID != p.id:
		t.Errorf("second submission: ID = %v, want %v", again.ID, p.id)
	}
}

func TestUnknownOrDamagedEntryFailsWholeBatch(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	good, err := (&Batch{Time: fx.now, Commands: []Command{{Type: TickCommand}}}).Encode()
	must(t, err)

	// Entries of a newer release: an unknown encoding, command type and level.
	newer := append([]byte{2}, good[1:]...)
	command, err := (&Batch{Time: fx.now, Commands: []Command{{Type: 77}}}).Encode()
	must(t, err)
	level, err := (&Batch{Time: fx.now, Commands: []Command{{Type: LevelCommand, Bytes: levelBytes(MaxLevel + 1)}}}).Encode()
	must(t, err)
	before := dump(t, fx.store)
	for name, data := range map[string][]byte{"version": newer, "command": command, "level": level} {
		_, err := fx.store.ApplyBatch([]Entry{
			{Index: fx.index + 1, Term: 1, Data: good},
			{Index: fx.index + 2, Term: 1, Data: data},
		})
		var unknown *UnknownVersionError
		if !errors.As(err, &unknown) || !strings.Contains(err.Error(), "upgrade this node") {
			t.Errorf("unknown %s: got %v, want an *UnknownVersionError that asks for an upgrade", name, err)
		}
	}
	if _, err := fx.store.ApplyBatch([]Entry{{Index: fx.index + 1, Data: []byte{1, 0xff}}}); err == nil {
		t.Error("a damaged entry was applied")
	}
	wantSameDump(t, "after entries that stop a node", dump(t, fx.store), before)
	fx.propose(Command{Type: TickCommand}) // good entries can still be applied
}

func TestAlreadyAppliedEntriesAreSkipped(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	fx.createPassport()
	before := dump(t, fx.store)
	results, err := fx.store.ApplyBatch(append(slices.Clone(fx.log), Entry{Index: 1, Configuration: true}))
	must(t, err)
	switch {
	case len(results) != len(fx.log)+1:
		t.Errorf("applying the log again: len(results) = %v, want %v", len(results), len(fx.log)+1)
	case len(results[0]) != 1:
		t.Errorf("applying the log again: len(results[0]) = %v, want 1", len(results[0]))
	case !errors.Is(results[1][0].Err, registry.Unavailable):
		t.Errorf("applying the log again: results[1][0].Err = %v, want %v", results[1][0].Err, registry.Unavailable)
	case results[len(fx.log)] != nil:
		t.Errorf("applying the log again: results[len(log)] = %v, want nil", results[len(fx.log)])
	}
	wantSameDump(t, "entries applied twice", dump(t, fx.store), before)
}

func TestPolicyChain(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	next := *fx.store.Policy()
	key := testkit.KeyOf(jws.ES256)
	next.Version = 2
	next.Accreditation = []jws.Multikey{key.Public().Multikey()}
	next.PerHour = 1

	// Only the current accreditation key can sign the next policy.
	fx.wantRefused(registry.Forbidden, errorOf(fx.submitPolicy(next, key)))
	msg, err := next.Sign(fx.accreditationKey)
	must(t, err)
	r := fx.mustSucceed(fx.submit(checkPolicy(fx.store, []byte(msg.Compact()))))
	switch {
	case r.Seq != 2:
		t.Errorf("policy 2: Seq = %v, want 2", r.Seq)
	case fx.store.Policy().PerHour != 1:
		t.Errorf("policy 2: Policy().PerHour = %v, want 1", fx.store.Policy().PerHour)
	}
	switch again := fx.mustSucceed(fx.submit(checkPolicy(fx.store, []byte(msg.Compact())))); {
	case !again.Known:
		t.Error("policy 2 again: Known = false, want true")
	case again.Seq != 2:
		t.Errorf("policy 2 again: Seq = %v, want 2", again.Seq)
	}

	// There is only one version 2, its quota applies, and no policy can change the country.
	fork := next
	fork.PerHour = 5
	fx.wantRefused(registry.Conflict, errorOf(fx.submitPolicy(fork, fx.accreditationKey)))
	p := fx.createPassport()
	fx.wantRefused(registry.Quota, errorOf(fx.submitOp(fx.signOp(p, registry.Update, firstKey, noUndo, p.record()))))
	other := next
	other.Version, other.Country = 3, "qn"
	fx.wantRefused(registry.Forbidden, errorOf(fx.submitPolicy(other, key)))
	fx.checkIntegrity()
}

// TestKnownPolicy submits policies whose names are known. Only the policy in force counts as known, and only
// with its right signature.
func TestKnownPolicy(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	signed := func(p registry.Policy) (text, forged []byte) {
		msg, err := p.Sign(fx.accreditationKey)
		must(t, err)
		header, payload, sig := msg.Parts()
		bad := slices.Clone(sig)
		bad[0] ^= 1
		return []byte(msg.Compact()), []byte(jws.FromParts(header, payload, bad).Compact())
	}
	second := *fx.store.Policy()
	third := *fx.store.Policy()
	second.Version, third.Version = 2, 3
	text, forged := signed(second)
	fx.mustSucceed(fx.submit(checkPolicy(fx.store, text)))
	_, known, err := checkPolicy(fx.store, text)
	must(t, err)
	switch {
	case known == nil:
		t.Error("the policy in force again: known is not set")
	case !known.Known:
		t.Error("the policy in force again: Known = false, want true")
	case known.Seq != 2:
		t.Errorf("the policy in force again: Seq = %v, want 2", known.Seq)
	case known.Index != fx.index:
		t.Errorf("the policy in force again: Index = %v, want %v", known.Index, fx.index)
	}
	check := func(kind registry.Kind, raw []byte, wantText string) {
		t.Helper()
		_, known, err := checkPolicy(fx.store, raw)
		if !errors.Is(err, kind) || known != nil || !strings.Contains(err.Error(), wantText) {
			t.Errorf("got %+v, %v, want a refusal of kind %s that says %q", known, err, kind, wantText)
		}
	}
	check(registry.BadSignature, forged, "")
	next, _ := signed(third)
	fx.mustSucceed(fx.submit(checkPolicy(fx.store, next)))
	check(registry.Conflict, text, "policy.version is 2: that version is outdated, and version 3 is now")
	check(registry.BadSignature, forged, "")
}

func TestConfigurationAndLevel(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	_, before := fx.store.StateHash()
	if _, err := fx.store.ApplyBatch([]Entry{{Index: 40, Term: 3, Configuration: true, Data: []byte("servers")}}); err != nil {
		t.Fatal(err)
	}
	data, index := fx.store.Configuration()
	applied, term := fx.store.Applied()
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
	if _, after := fx.store.StateHash(); after != before {
		t.Error("the Raft configuration has changed the state hash")
	}
	must(t, fx.store.SetConfiguration([]byte("fewer"), 41))
	switch data, index := fx.store.Configuration(); {
	case string(data) != "fewer":
		t.Errorf("after SetConfiguration: data = %v, want fewer", string(data))
	case index != 41:
		t.Errorf("after SetConfiguration: index = %v, want 41", index)
	}
	if _, err := fx.store.LevelProposal(MaxLevel + 1); !errors.Is(err, registry.Invalid) {
		t.Errorf("proposing an unknown level: got %v, want invalid", err)
	}
	if _, err := fx.store.LevelProposal(1); !errors.Is(err, registry.Conflict) {
		t.Errorf("proposing a lower level: got %v, want a conflict", err)
	}
}
