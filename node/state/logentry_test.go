package state

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// Each log entry's commitment matches its salt and signed object. Timestamps increase, except between the entries of one command.
// An entry's Merkle leaf has the same values as the entry.
func TestLogEntriesHaveValidCommitmentsAndLeaves(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	grown := fx.store.NextAppendSignal(false) // closed by the next entry that is not a seal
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

	// The entries are the policy (0), the provider's create operation and its "pending" and "active" statuses (1 to 3), the
	// passport's create and update operations (4 and 5), and the acceptance (6).
	entries, err := fx.store.LogEntries(0, 100)
	must(t, err)
	switch {
	case len(entries) != 7:
		t.Fatalf("journal: len(entries) = %v, want 7", len(entries))
	case fx.store.NextLogPosition() != 7:
		t.Fatalf("journal: NextPosition() = %v, want 7", fx.store.NextLogPosition())
	}

	for i, e := range entries {
		if e.Position != uint64(i) {
			t.Errorf("entry %d has position %d", i, e.Position)
		}

		// Entries 1 and 2 both come from the provider's create operation.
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

	// A passport's log entry reveals neither the passport's identifier nor the signed operation.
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

	some, err := fx.store.LogEntries(4, 1)
	must(t, err)
	if len(some) != 1 || some[0].Position != 4 {
		t.Errorf("Journal(4, 1) = %+v, want the entry at position 4", some)
	}
	if *entries[1].Salt == *entries[2].Salt {
		t.Error("two entries of one command have the same salt")
	}
}

// Registry time follows the leader's clock, however many commands arrive at once. If it ran ahead, it would shift every recovery
// window.
func TestRegistryTimeDoesNotRunAheadUnderLoad(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	g := &createGenerator{
		rng:       rand.NewChaCha8([32]byte{9}),
		iat:       fx.now.Unix(),
		providers: []registry.ID{fx.createProvider("Vault").id},
		signed:    true,
	}

	began := fx.store.LastLogEntryTime()
	var entries []Entry
	index, term := fx.store.AppliedIndexAndTerm()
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

	if got := fx.store.LastLogEntryTime(); got != began+3 {
		t.Errorf("150 commands in 3 entries moved registry time by %d ms, want 3", got-began)
	}
}

func commitmentOf(salt [32]byte, jws string) [32]byte {
	return sum256(append(salt[:], jws...))
}

// RecordHistory lists all operations of a record, including undone ones, and each earlier version can still be read.
func TestRecordHistoryAndEarlierVersionsAreReadable(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	one, two := fx.newStrand("one", o.id), fx.newStrand("two", o.id)

	// Four operations, a minute apart: a create operation, an update, a deactivation, and a recovery that undoes the last two.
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

	entries, more, err := fx.store.RecordHistory(p.id, nil, 10)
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
	if entries, more, err = fx.store.RecordHistory(p.id, &seq, 1); err != nil || !more || len(entries) != 1 || entries[0].Seq != 2 {
		t.Errorf("page after seq 1: got %v, more %t, %v, want only seq 2 and more", entries, more, err)
	}

	// Each version can be looked up by its operation ID and by its time.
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

	// The "entries" slice still holds the history page that follows sequence number 1, so entries[0] is the deactivation.
	v, err := fx.store.RecordAtTime(p.id, entries[0].Time-1)
	must(t, err)
	if v.Version != update.Name {
		t.Errorf("1 ms before the deactivation: got version %s, want %s", v.Version, update.Name)
	}

	// There is no version before the create operation, and none for an operation of another record.
	_, err = fx.store.RecordAtTime(p.id, start-1)
	fx.wantRefused(registry.NotFound, err)
	_, err = fx.store.RecordAtVersion(p.id, o.head)
	fx.wantRefused(registry.NotFound, err)
	fx.checkIntegrity()
}
