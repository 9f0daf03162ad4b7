package state

import (
	"errors"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
)

// These tests cover how long the store retains the disclosure of a removed strand. A signed record lists only a strand's digest,
// and the disclosure is the text behind that digest.
//
// firstKey is the strongest rotation key, and window is the length of the recovery window. p.record lists exactly the digests
// that it is given, so p.record() removes all strands. Times are in milliseconds.

// countRows counts the rows whose keys begin with space.
func (fx *fixture) countRows(space byte) (n int) {
	fx.t.Helper()
	must(fx.t, fx.store.ForEachRow(fx.t.(*testing.T).Context(), func(k, _ []byte) error {
		if k[0] == space {
			n++
		}
		return nil
	}))
	return n
}

// wantStrands fails the test unless the record of p discloses exactly these strands.
func (fx *fixture) wantStrands(p *person, want ...registry.Disclosure) {
	fx.t.Helper()
	v := fx.record(p.id)
	if len(v.Strands) != len(want) {
		fx.t.Fatalf("%d strands are disclosed, want %d", len(v.Strands), len(want))
	}

	for _, d := range want {
		if s, ok := disclosed(v, d.Digest); !ok || s.Text != d.Text {
			fx.t.Fatalf("strand %s is not disclosed", d.Strand.ID)
		}
	}
}

// When a weaker key removes a disclosure, the disclosure is retained as long as a stronger key can undo the removal. During that
// time the holder need not send the disclosure again. Afterwards the disclosure is deleted.
func TestRemovedDisclosureIsRetainedForRecoveryWindow(t *testing.T) {
	t.Parallel()
	cases := []struct {
		name string
		wait registry.Millis
		want int // the number of retained disclosures
	}{
		{"at the end of the window", window, 1},
		{"a moment later", window + 1, 0},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t)
			d := fx.newStrand("purchases", fx.createProvider("Vault").id)
			p := fx.createPassport(d)
			fx.mustUpdate(p, secondKey, p.record())
			fx.wantStrands(p)

			taken := fx.record(p.id).Updated
			fx.now = taken + c.wait
			fx.propose(TickProposal().Command())
			if got := fx.countRows(spaceDisclosure); got != c.want {
				t.Errorf("%d disclosures are kept, want %d", got, c.want)
			}

			// List the digest again without sending its disclosure. The strand reappears only if the disclosure was retained.
			fx.mustUpdate(p, firstKey, p.record(d.Digest))
			if c.want == 1 {
				fx.wantStrands(p, d)
			} else {
				fx.wantStrands(p)
			}
			fx.checkIntegrity()
		})
	}
}

// A removal by the strongest key cannot be undone, so the disclosure is dropped at once.
func TestIrreversibleRemovalDeletesDisclosureImmediately(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	d := fx.newStrand("purchases", fx.createProvider("Vault").id)
	p := fx.createPassport(d)
	fx.mustUpdate(p, firstKey, p.record())
	if n := fx.countRows(spaceDisclosure); n != 0 {
		t.Errorf("%d disclosures are kept, want 0", n)
	}
	if fx.store.LastErasureIndex() != fx.index {
		t.Errorf("erasure index %d, want %d", fx.store.LastErasureIndex(), fx.index)
	}
	fx.checkIntegrity()
}

// A weaker key promotes itself to first rank, and then removes a disclosure. The promotion can still be undone, which would
// restore a record that has the disclosure. The store must therefore keep the disclosure.
func TestDisclosureIsRetainedWhileKeyPromotionCanBeUndone(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	d := fx.newStrand("purchases", fx.createProvider("Vault").id)
	p := fx.createPassport(d)
	weak := fx.signOp(p, registry.Update, secondKey, noUndo, p.record(d.Digest))
	fx.mustApply(p, weak)

	fx.now += 1000
	stolen := p.record(d.Digest)
	stolen.Rotation[0], stolen.Rotation[1] = stolen.Rotation[1], stolen.Rotation[0]
	fx.mustUpdate(p, secondKey, stolen) // the weaker key promotes itself to first rank

	fx.now += 1000
	strong := p.record()
	strong.Rotation = stolen.Rotation
	fx.mustUpdate(p, secondKey, strong)
	if n := fx.countRows(spaceDisclosure); n != 1 {
		t.Fatalf("%d disclosures are kept, want 1", n)
	}

	fx.now += 1000
	fx.mustRecover(p, firstKey, weak.Name, p.record(d.Digest))
	fx.wantStrands(p, d)
	fx.checkIntegrity()
}

// A recover operation immediately drops a disclosure if only the undone operations referred to it. The disclosures that the
// record had before those operations are retained for a new recovery window.
func TestRecoveryDeletesDisclosuresOfUndoneOperations(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	a := fx.newStrand("a", o.id)
	b := fx.newStrand("b", o.id)
	c := fx.newStrand("c", o.id)
	p := &person{grantKey: testkit.Key()}

	for range 3 {
		p.keys = append(p.keys, testkit.Key())
	}

	// The record starts with strand "a". The weakest key replaces it by "b", and then by "c".
	fx.mustApply(p, fx.signOp(p, registry.Create, firstKey, noUndo, p.record(a.Digest), a))
	fx.now += 1000
	first := fx.signOp(p, registry.Update, thirdKey, noUndo, p.record(b.Digest), b)
	fx.mustApply(p, first)

	fx.now += 1000
	fx.mustUpdate(p, thirdKey, p.record(c.Digest), c)
	if n := fx.countRows(spaceDisclosure); n != 2 {
		t.Fatalf("%d disclosures are kept, want a and b", n)
	}

	// The second key undoes both updates, and leaves the record without strands.
	fx.now += window / 2
	fx.mustRecover(p, secondKey, first.Name, p.record())
	if n := fx.countRows(spaceDisclosure); n != 1 {
		t.Fatalf("%d disclosures are kept, want a", n)
	}

	fx.checkIntegrity()
	fx.now += window - 1000 // the window has passed for the removal of strand "a", but not for the recovery
	fx.mustRecover(p, firstKey, p.head, p.record(a.Digest, b.Digest))
	fx.wantStrands(p, a)
	fx.checkIntegrity()
}

// If a dropped disclosure is sent again, the strand keeps its acceptance, and the sequence numbers of its log entries continue.
func TestStrandStaysAcceptedAfterDisclosureIsResubmitted(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := fx.createPassport(d)
	fx.mustAccept(o, p.id, d.Digest)

	fx.now += 1000
	fx.mustUpdate(p, firstKey, p.record())
	if n := fx.countRows(spaceStrand); n != 1 {
		t.Fatalf("%d dropped strands are remembered, want 1", n)
	}

	fx.wantRefused(registry.NotFound, errorOf(fx.submitAcceptance(o, p.id, d.Digest, false)))

	// Listing the digest again does not bring the strand back. Sending the disclosure does.
	fx.mustUpdate(p, firstKey, p.record(d.Digest))
	fx.wantStrands(p)

	fx.mustUpdate(p, firstKey, p.record(d.Digest), d)
	if s := fx.record(p.id).Strands[0]; s.Acceptance == nil || !s.Acceptance.Accepted || s.Withheld != "" {
		t.Errorf("got strand %+v, want it accepted and shown", s)
	}

	fx.now += 1000
	if r := fx.mustSucceed(fx.submitAcceptance(o, p.id, d.Digest, false)); r.Seq != 1 {
		t.Errorf("seq %d, want 1", r.Seq)
	}
	if n := fx.countRows(spaceStrand); n != 0 {
		t.Errorf("%d dropped strands are still remembered, want 0", n)
	}
	fx.checkIntegrity()
}

func TestRemovedStrandKeepsAcceptanceWhenAddedAgain(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	d := fx.newStrand("purchases", o.id)
	p := fx.createPassport(d)
	fx.mustAccept(o, p.id, d.Digest)

	fx.now += 1000
	fx.mustUpdate(p, secondKey, p.record())
	fx.mustUpdate(p, secondKey, p.record(d.Digest))
	if s := fx.record(p.id).Strands[0]; s.Withheld != "" {
		t.Errorf("got strand %+v, want it shown", s)
	}
	if fx.countRows(spaceDisclosure) != 0 || fx.countRows(spaceDue) != 0 {
		t.Error("rows of a kept disclosure are left over")
	}
	if fx.store.IsTickDue(fx.now + 2*window) {
		t.Error("IsTickDue = true with nothing retained, want false")
	}

	fx.checkIntegrity()
}

// Resubmitting an already applied operation with an additional disclosure does not store that disclosure.
func TestDuplicateOperationDoesNotStoreExtraDisclosure(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	d := fx.newStrand("purchases", fx.createProvider("Vault").id)
	p := newPerson(t)
	undisclosed := fx.signOp(p, registry.Create, firstKey, noUndo, p.record(d.Digest))
	fx.mustApply(p, undisclosed)
	open, err := registry.ParseOperation(registry.AppendOperation(nil, undisclosed.Message(), []registry.Disclosure{d}))
	must(t, err)

	before := dump(t, fx.store)
	if r := fx.propose(Command{Type: OperationCommand, Bytes: open.Bytes()})[0]; !r.Duplicate {
		t.Errorf("got %+v, want a known result", r)
	}

	after := dump(t, fx.store)
	wantSameDump(t, "replay", after[:len(after)-1], before[:len(before)-1])
	fx.wantStrands(p)
}

// A new strand cannot have the same id as an existing strand, even if the update does not resend the existing strand's
// disclosure.
func TestNewStrandCannotReuseIDOfExistingStrand(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	one, other := fx.newStrand("same", o.id), fx.newStrand("same", o.id)
	p := fx.createPassport(one)
	ds := registry.PadStrands([]registry.Digest{one.Digest, other.Digest})
	_, err := fx.submitOp(fx.signOp(p, registry.Update, firstKey, noUndo, p.record(ds...), other))
	if !errors.Is(err, registry.Invalid) {
		t.Errorf("got %v, want invalid", err)
	}
}

// One Raft entry drops only a bounded number of disclosures, however many have expired. Later ticks drop the rest.
func TestExpiredDisclosuresAreDroppedInSteps(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")

	// Six passports with 60 strands each give 360 disclosures, which is between maxSweep and 2*maxSweep.
	var people []*person
	for range 6 {
		var ds []registry.Disclosure
		for i := range 60 {
			ds = append(ds, fx.newStrand("s"+string(rune('a'+i/26))+string(rune('a'+i%26)), o.id))
		}
		p := newPerson(t)
		fx.mustApply(p, fx.signOp(p, registry.Create, firstKey, noUndo, p.record(registry.PadStrands(digests(ds))...), ds...))
		people = append(people, p)
	}

	for _, p := range people {
		fx.mustUpdate(p, secondKey, p.record())
	}

	if fx.store.IsTickDue(fx.now) || fx.countRows(spaceDisclosure) != 360 {
		t.Fatalf("%d disclosures are kept, want 360 and no tick due", fx.countRows(spaceDisclosure))
	}
	fx.now += window + 100
	if !fx.store.IsTickDue(fx.now) {
		t.Fatal("IsTickDue = false after the recovery window, want true")
	}

	fx.propose(TickProposal().Command())
	if n := fx.countRows(spaceDisclosure); n != 360-maxSweep || !fx.store.IsTickDue(fx.now) {
		t.Errorf("%d disclosures are left after one tick, want %d and another tick due", n, 360-maxSweep)
	}

	fx.propose(TickProposal().Command())
	if n := fx.countRows(spaceDisclosure); n != 0 || fx.store.IsTickDue(fx.now+window) {
		t.Errorf("%d disclosures are left after two ticks, want 0 and no tick due", n)
	}

	fx.checkIntegrity()
	fx.checkReplay()
}

// When a weaker key removes disclosures, the store retains them in case the removal is undone. Once the strongest key has signed
// a later operation, the removal is final, and the store drops the disclosures.
func TestDisclosureIsDeletedWhenRemovalBecomesFinal(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	d := fx.newStrand("purchases", fx.createProvider("Vault").id)
	p := fx.createPassport(d)
	fx.mustUpdate(p, secondKey, p.record())
	if n := fx.countRows(spaceDisclosure); n != 1 {
		t.Fatalf("%d disclosures are kept, want 1", n)
	}

	fx.mustUpdate(p, firstKey, p.record())
	if n := fx.countRows(spaceDisclosure) + fx.countRows(spaceDue); n != 0 {
		t.Errorf("%d rows are left, want 0", n)
	}
	fx.checkIntegrity()
}

// checkReplay replays the Raft log into new stores, split into batches at different points. Each store must end up with identical
// rows.
func (fx *fixture) checkReplay() {
	fx.t.Helper()
	want := dump(fx.t, fx.store)
	for _, cut := range []int{1, len(fx.log) - 3, len(fx.log) - 2} {
		s := openMem(fx.t, vfs.NewMem())
		for _, entries := range [][]Entry{fx.log[:cut], fx.log[cut:]} {
			_, err := s.ApplyBatch(entries)
			must(fx.t, err)
		}
		wantSameDump(fx.t, "the log in two batches", dump(fx.t, s), want)
		must(fx.t, s.Close())
	}
}

// If two disclosures are removed at different times, each is dropped at the end of its own recovery window.
func TestSweepDropsOnlyExpiredDisclosures(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")
	one, two := fx.newStrand("one", o.id), fx.newStrand("two", o.id)
	p := fx.createPassport(one, two)
	fx.mustUpdate(p, secondKey, p.record(two.Digest))

	fx.now += 5000
	fx.mustUpdate(p, secondKey, p.record())
	fx.now = fx.record(p.id).Updated + window
	fx.propose(TickProposal().Command())
	if n := fx.countRows(spaceDisclosure); n != 1 {
		t.Errorf("%d disclosures are kept, want one", n)
	}
	switch {
	case fx.store.IsTickDue(fx.now):
		t.Error("at the end of the second window: IsTickDue(now) = true, want false")
	case !fx.store.IsTickDue(fx.now + 1):
		t.Error("at the end of the second window: IsTickDue(now+1) = false, want true")
	}
}

// The helper disclosed returns the strand of v whose disclosure has this digest.
func disclosed(v *view.Record, d registry.Digest) (*view.Strand, bool) {
	i := slices.IndexFunc(v.Strands, func(s view.Strand) bool { return s.Digest == d })
	if i < 0 {
		return nil, false
	}
	return &v.Strands[i], true
}
