package state

import (
	"errors"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
)

// An empty store has no policy. Both ValidateAndBuildProposal and ApplyBatch then reject an operation, and nothing is written.
func TestWritesAreUnavailableBeforeFirstPolicy(t *testing.T) {
	t.Parallel()
	s := openMem(t, vfs.NewMem())
	defer s.Close()
	fx := &fixture{t: t, store: s, now: start}
	p := newPerson(t)
	op := fx.signOp(p, registry.Create, firstKey, noUndo, p.record())
	_, _, err := s.ValidateAndBuildProposal(op, fx.now)
	if !errors.Is(err, registry.Unavailable) || err.Error() != "registry has no policy yet" {
		t.Errorf("Check: got %v, want unavailable for lack of a policy", err)
	}
	if r := fx.propose(Command{Type: OperationCommand, Bytes: op.Bytes()})[0]; !errors.Is(r.Err, registry.Unavailable) {
		t.Errorf("Apply: got %v, want unavailable", r.Err)
	}

	switch {
	case s.Policy() != nil:
		t.Errorf("after the refusal: Policy() = %v, want nil", s.Policy())
	case s.NextLogPosition() != 0:
		t.Errorf("after the refusal: NextPosition() = %v, want 0", s.NextLogPosition())
	case s.ClusterVersion() != 1:
		t.Errorf("after the refusal: ClusterVersion() = %v, want 1", s.ClusterVersion())
	}
}

// A new passport reads back with its keys and its strand. The strand has no endpoint, as its provider has not accepted it
// yet.
func TestNewPassportCanBeReadBack(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := newPerson(t)
	rec := p.record(registry.PadStrands([]registry.Digest{d.Digest})...)
	op := fx.signOp(p, registry.Create, firstKey, noUndo, rec, d)
	first := fx.mustApply(p, op)

	// Log positions 0 to 3 hold the policy, and the provider's create operation, "pending" status and accreditation.
	switch {
	case first.ID != op.ID:
		t.Errorf("result of the create: ID = %v, want %v", first.ID, op.ID)
	case first.Op != op.Name:
		t.Errorf("result of the create: Op = %v, want %v", first.Op, op.Name)
	case first.Seq != 0:
		t.Errorf("result of the create: Seq = %v, want 0", first.Seq)
	case first.Duplicate:
		t.Error("result of the create: Duplicate = true, want false")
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
	case !again.Duplicate:
		t.Error("second submission: Duplicate = false, want true")
	case again.Position != first.Position:
		t.Errorf("second submission: Position = %v, want %v", again.Position, first.Position)
	case again.Op != first.Op:
		t.Errorf("second submission: Op = %v, want %v", again.Op, first.Op)
	}

	fx.now += 365 * 24 * hourMillis
	if again := fx.mustSucceed(fx.submitOp(op)); !again.Duplicate {
		t.Error("a year later: Duplicate = false, want true")
	}
	fx.checkIntegrity()
}

// A strand shows its provider's endpoint from the provider's acceptance until its withdrawal.
func TestStrandHasEndpointOnlyWhileAccepted(t *testing.T) {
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

	// The acceptance must invalidate the view that was read before it.
	if fx.store.IsStampCurrent(before.Stamp) {
		t.Error("the view before the acceptance is current")
	}

	// The URL joins the fixture's provider endpoint and the strand's path.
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
	case !fx.store.IsStampCurrent(v.Stamp):
		t.Error("view after the acceptance: IsCurrent(Stamp) = false, want true")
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
	_, _, err := fx.store.ValidateAndBuildProposal(a, fx.now)
	fx.wantRefused(registry.Forbidden, err)
	fx.wantRefused(registry.NotFound, errorOf(fx.submitAcceptance(o, p.id, registry.NewDecoy(), true)))
	fx.checkIntegrity()
}

func errorOf(_ Result, err error) error { return err }

// If a provider changes its URL or is suspended, the strands that it stores reflect the change, and their cached views become
// stale.
func TestProviderUpdateInvalidatesCachedPassports(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := fx.createPassport(d)
	fx.mustAccept(o, p.id, d.Digest)
	v := fx.record(p.id)
	o.url = "https://elsewhere.example/"
	fx.mustUpdate(&o.person, firstKey, o.orgRecord())
	if fx.store.IsStampCurrent(v.Stamp) {
		t.Error("a view with the old endpoint is current")
	}

	v = fx.record(p.id)
	if got := v.Strands[0].Endpoints; len(got) != 1 || got[0].URL != o.url {
		t.Errorf("after the move: got endpoints %v, want only %s", got, o.url)
	}

	fx.now += 1000
	fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgSuspended, 1))
	if fx.store.IsStampCurrent(v.Stamp) {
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

// An organisation's status changes when the operator sends a status statement, and when the organisation changes its name. Each
// change gets a log entry.
func TestOrganisationStatusDependsOnAccreditationAndName(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	first := fx.store.NextLogPosition()
	o := fx.createOrganisation("Vault")

	wantOrgStatus := func(want registry.OrgStatus) {
		t.Helper()
		if got := fx.record(o.id).Organisation.OrgStatus; got != want {
			t.Fatalf("status %s, want %s", got, want)
		}
	}

	wantOrgStatus(registry.OrgPending)
	accredited := fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgActive, 1))
	wantOrgStatus(registry.OrgActive)

	// A new name makes the organisation pending. Undoing the change makes it active again.
	fx.now += 1000
	o.name = "Fault"
	renamed := fx.signOp(&o.person, registry.Update, secondKey, noUndo, o.orgRecord())
	fx.mustApply(&o.person, renamed)
	wantOrgStatus(registry.OrgPending)

	o.name = "Vault"
	fx.now += 1000
	fx.mustRecover(&o.person, firstKey, renamed.Name, o.orgRecord())
	wantOrgStatus(registry.OrgActive)

	// A status statement cannot refer to the undone operation, and a revocation is final.
	fx.now += 1000
	fx.wantRefused(registry.Conflict, errorOf(fx.submitStatus(o.id, renamed.Name, registry.OrgActive, 1)))

	fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgRevoked, 2))
	wantOrgStatus(registry.OrgRevoked)
	fx.wantRefused(registry.Conflict, errorOf(fx.submitStatus(o.id, o.head, registry.OrgActive, 2)))

	// In the log, operations and status changes are numbered separately.
	entries, err := fx.store.LogEntries(first, 100)
	must(t, err)

	var got []registry.EntryType
	seqs := map[bool]uint64{}
	for _, e := range entries {
		got = append(got, e.Type)
		isOrgStatus := e.Type >= registry.EntryActive && e.Type <= registry.EntryPending
		switch {
		case e.ID != o.id:
			t.Errorf("entry %d: ID = %v, want %v", e.Position, e.ID, o.id)
		case e.Subject != o.id.Subject():
			t.Errorf("entry %d: Subject = %v, want %v", e.Position, e.Subject, o.id.Subject())
		case e.Seq != seqs[isOrgStatus]:
			t.Errorf("entry %d: Seq = %v, want %v", e.Position, e.Seq, seqs[isOrgStatus])
		case len(e.Object) == 0:
			t.Errorf("entry %d: len(Object) is not set", e.Position)
		}

		seqs[isOrgStatus]++
	}

	want := []registry.EntryType{
		registry.EntryCreate, registry.EntryPending, registry.EntryActive, registry.EntryUpdate,
		registry.EntryPending, registry.EntryRecover, registry.EntryActive, registry.EntryRevoked,
	}

	if !slices.Equal(got, want) {
		t.Errorf("types %v, want %v", got, want)
	}
	if again := fx.mustSucceed(fx.submit(Proposal{}, &Result{Duplicate: true}, nil)); !again.Duplicate {
		t.Error("submit dropped the Known flag of a result")
	}
	if accredited.Position != first+2 { // two entries come first: the create operation and the "pending" status
		t.Errorf("accredited at position %d, want %d", accredited.Position, first+2)
	}
	fx.checkIntegrity()
}

// The store saves Raft's membership configuration without changing the state hash. The cluster version can neither be lowered nor
// exceed MaxClusterVersion.
func TestStoreSavesMembershipAndClusterVersion(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	_, before := fx.store.StateHash()
	if _, err := fx.store.ApplyBatch([]Entry{{Index: 40, Term: 3, Configuration: true, Data: []byte("servers")}}); err != nil {
		t.Fatal(err)
	}

	data, index := fx.store.RaftConfiguration()
	applied, term := fx.store.AppliedIndexAndTerm()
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

	must(t, fx.store.SetRaftConfiguration([]byte("fewer"), 41))
	switch data, index := fx.store.RaftConfiguration(); {
	case string(data) != "fewer":
		t.Errorf("after SetConfiguration: data = %v, want fewer", string(data))
	case index != 41:
		t.Errorf("after SetConfiguration: index = %v, want 41", index)
	}

	// The fixture is at MaxClusterVersion, and can go neither beyond it nor back.
	if _, err := fx.store.ClusterVersionProposal(MaxClusterVersion + 1); !errors.Is(err, registry.Invalid) {
		t.Errorf("proposing an unknown cluster version: got %v, want invalid", err)
	}
	if _, err := fx.store.ClusterVersionProposal(1); !errors.Is(err, registry.Conflict) {
		t.Errorf("proposing a lower cluster version: got %v, want a conflict", err)
	}
}
