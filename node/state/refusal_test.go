package state

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
)

// These tests cover commands and Raft entries that the store must not apply.

// Each kind of invalid operation is rejected with the matching error kind.
func TestInvalidOperationsGetMatchingErrorKind(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := fx.createPassport()

	// An operation that follows an outdated head.
	stale := fx.signOp(p, registry.Update, firstKey, noUndo, p.record())
	fx.now += 1000
	fx.mustUpdate(p, firstKey, p.record())
	_, err := fx.submitOp(stale)

	var e *registry.Error
	if !errors.As(err, &e) || e.Kind != registry.Conflict || e.Head != p.head {
		t.Errorf("stale operation: got %v, want a conflict that names the head %s", err, p.head)
	}

	// An operation signed with an unknown key.
	stranger := newPerson(t)
	stranger.id = p.id
	stranger.head = p.head
	stranger.seq = p.seq
	fx.wantRefused(registry.Forbidden, errorOf(fx.submitOp(fx.signOp(stranger, registry.Update, firstKey, noUndo, stranger.record()))))

	// An operation that was signed 11 minutes ago. The limit is 10.
	old := fx.signOp(p, registry.Update, firstKey, noUndo, p.record())
	fx.now += 11 * minuteMillis
	fx.wantRefused(registry.Invalid, errorOf(fx.submitOp(old)))

	// An operation on an unknown record.
	unknown := newPerson(t)
	unknown.id = registry.NewID(testCountry, p.head)
	unknown.head = p.head
	fx.wantRefused(registry.NotFound, errorOf(fx.submitOp(fx.signOp(unknown, registry.Update, firstKey, noUndo, unknown.record()))))

	_, err = fx.store.Record(unknown.id)
	fx.wantRefused(registry.NotFound, err)
	_, err = fx.store.Record("did:dcann:")
	fx.wantRefused(registry.NotFound, err)

	// A create operation for another country.
	foreign := newPerson(t)
	c := registry.Content{Act: registry.Create, Country: "qz", Iat: fx.now.Unix(), Record: foreign.record()}
	op, err := c.Sign(foreign.keys[0])
	must(t, err)
	fx.wantRefused(registry.Misdirected, errorOf(fx.submitOp(op)))

	// The create operation, the update above and these 8 updates use up the hourly quota of 10, so the next one is refused.
	for range 8 {
		fx.mustUpdate(p, firstKey, p.record())
	}

	_, err = fx.submitOp(fx.signOp(p, registry.Update, firstKey, noUndo, p.record()))
	if !errors.As(err, &e) || e.Kind != registry.Quota || e.RetryAfter <= 0 || e.RetryAfter > time.Hour {
		t.Errorf("over the quota: got %v, want a quota error with a wait of at most an hour", err)
	}
	fx.checkIntegrity()
}

// Each command is validated again when it is applied, so a proposer with a stale state cannot get an invalid operation accepted.
func TestApplyRevalidatesCommands(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	p := fx.createPassport()
	a := fx.signOp(p, registry.Update, firstKey, noUndo, p.record())
	b := fx.signOp(p, registry.Update, secondKey, noUndo, p.record())

	// The operations "a" and "b" follow the same head, and both pass ValidateAndBuildProposal. They are applied in the order "a",
	// "b", "a": the first succeeds, the second conflicts, and the third is a duplicate.
	var commands []Command
	for _, op := range []*registry.Operation{a, b, a} {
		c, known, err := fx.store.ValidateAndBuildProposal(op, fx.now)
		must(t, err)
		if known != nil {
			t.Fatalf("Check = %+v, want the operation to be new", known)
		}
		commands = append(commands, c.Command())
	}

	got := fx.propose(commands...)
	switch {
	case got[0].Err != nil:
		t.Errorf("operation a: Err = %v, want nil", got[0].Err)
	case !errors.Is(got[1].Err, registry.Conflict):
		t.Errorf("operation b: Err = %v, want %v", got[1].Err, registry.Conflict)
	case got[2].Err != nil:
		t.Errorf("operation a again: Err = %v, want nil", got[2].Err)
	case !got[2].Duplicate:
		t.Error("operation a again: Duplicate = false, want true")
	case got[2].Position != got[0].Position:
		t.Errorf("operation a again: Position = %v, want %v", got[2].Position, got[0].Position)
	}

	fx.checkIntegrity()
}

// ValidateAndBuildProposal saves the head of the provider's record in the command. If that record changes before the command is
// applied, the command is refused. The caller can then validate the request again.
func TestApplyRejectsCommandIfProviderRecordHasChanged(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := fx.createPassport(d)
	prop, _, err := fx.store.ValidateAndBuildProposal(fx.signAcceptance(o, p.id, d.Digest, true), fx.now)
	must(t, err)

	fx.mustUpdate(&o.person, firstKey, o.orgRecord())
	if r := fx.propose(prop.Command())[0]; !r.PinChanged || r.Err == nil || r.Duplicate {
		t.Errorf("got %+v, want a refusal with Moved set", r)
	}
	if fx.record(p.id).Strands[0].Acceptance != nil {
		t.Error("the refused acceptance was stored")
	}

	// After a new validation, the acceptance is applied. Submitting it again reports a duplicate.
	a := fx.signAcceptance(o, p.id, d.Digest, true)
	first := fx.mustSucceed(fx.submit(fx.store.ValidateAndBuildProposal(a, fx.now)))
	again := fx.mustSucceed(fx.submit(fx.store.ValidateAndBuildProposal(a, fx.now)))
	switch {
	case !again.Duplicate:
		t.Error("second submission: Duplicate = false, want true")
	case again.Position != first.Position:
		t.Errorf("second submission: Position = %v, want %v", again.Position, first.Position)
	case again.ID != p.id:
		t.Errorf("second submission: ID = %v, want %v", again.ID, p.id)
	}
}

// If an entry cannot be decoded, ApplyBatch fails and applies nothing, not even the valid entry before the bad one.
func TestUnknownOrDamagedEntryFailsWholeBatch(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	good, err := (&Batch{Time: fx.now, Commands: []Command{{Type: TickCommand}}}).Encode()
	must(t, err)

	// Two entries as a newer release might write them: one has an unknown encoding, the other an unknown cluster version.
	newer := append([]byte{2}, good[1:]...)
	raise := Command{Type: ClusterVersionCommand, Bytes: clusterVersionBytes(MaxClusterVersion + 1)}
	upgrade, err := (&Batch{Time: fx.now, Commands: []Command{raise}}).Encode()
	must(t, err)

	before := dump(t, fx.store)
	for name, data := range map[string][]byte{"version": newer, "cluster version": upgrade} {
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

// Reapplying Raft entries changes nothing. Their commands get an Unavailable error, and a configuration entry gets no result.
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
