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

// A strand points from a passport to data at a provider. The signed record lists only its digest; the text behind that
// digest is the strand's disclosure. These tests cover how long the store retains the disclosure of a removed strand.
// Keys are ranked, with firstKey the strongest, and window is the time in which a stronger key may undo an
// operation. p.record lists exactly the digests that it is given, so p.record() removes all strands. Times are in
// milliseconds.

// countRows counts the rows whose keys begin with space.
func (fx *fixture) countRows(space byte) (n int) {
	fx.t.Helper()
	must(fx.t, fx.store.Scan(fx.t.(*testing.T).Context(), func(k, _ []byte) error {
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

// If a weaker key removes a disclosure, it is kept as long as a stronger key can bring it back. It need not
// be sent again within this time. After it, the disclosure is gone.
func TestRemovedDisclosureIsRetainedForRecoveryWindow(t *testing.T) {
	t.Parallel()
	cases := []struct {
		name string
		wait registry.Millis
		want int // disclosures kept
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

			// List the digest again without sending its disclosure. The strand returns only if that was retained.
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

// Nobody can bring back what the strongest key has removed. So it is dropped at once.
func TestStrongestKeyDropsDisclosureAtOnce(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	d := fx.newStrand("purchases", fx.createProvider("Vault").id)
	p := fx.createPassport(d)
	fx.mustUpdate(p, firstKey, p.record())
	if n := fx.countRows(spaceDisclosure); n != 0 {
		t.Errorf("%d disclosures are kept, want 0", n)
	}
	if fx.store.ErasureIndex() != fx.index {
		t.Errorf("erasure index %d, want %d", fx.store.ErasureIndex(), fx.index)
	}
	fx.checkIntegrity()
}

// A weak operation that can still be undone has the disclosure in its base. A strong operation on top of it
// must not drop the disclosure.
func TestDisclosureIsRetainedWhileEarlierUpdateIsUndoable(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	d := fx.newStrand("purchases", fx.createProvider("Vault").id)
	p := fx.createPassport(d)
	weak := fx.signOp(p, registry.Update, secondKey, noUndo, p.record(d.Digest))
	fx.mustApply(p, weak)

	fx.now += 1000
	stolen := p.record(d.Digest)
	stolen.Rotation[0], stolen.Rotation[1] = stolen.Rotation[1], stolen.Rotation[0]
	fx.mustUpdate(p, secondKey, stolen) // the weaker key makes itself the first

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

// A recovery drops at once what only the undone operations referred to. It keeps the disclosures in the base
// of the first undone operation, for a recovery window of its own.
func TestRecoverRecomputesRetainedDisclosures(t *testing.T) {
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

	// The record starts with strand a. The weakest key replaces it by b, and then by c.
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
	fx.now += window - 1000 // more than a window after the removal of a, less than one after the recovery
	fx.mustRecover(p, firstKey, p.head, p.record(a.Digest, b.Digest))
	fx.wantStrands(p, a)
	fx.checkIntegrity()
}

// If a dropped disclosure is sent again, its strand continues where it was, and so does the strand's log.
func TestResentDisclosureContinuesStrandLog(t *testing.T) {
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

	// The digest alone does not bring the strand back. Its disclosure does.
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

// If a disclosure leaves the record and comes back, so does its acceptance.
func TestRestoredStrandKeepsAcceptance(t *testing.T) {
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
	if fx.store.DueTick(fx.now + 2*window) {
		t.Error("DueTick = true with nothing retained, want false")
	}

	fx.checkIntegrity()
}

// Submitting a known operation again with an additional disclosure does not store that disclosure.
func TestReplayedOperationStoresNothing(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	d := fx.newStrand("purchases", fx.createProvider("Vault").id)
	p := newPerson(t)
	hidden := fx.signOp(p, registry.Create, firstKey, noUndo, p.record(d.Digest))
	fx.mustApply(p, hidden)
	open, err := registry.ParseOperation(registry.AppendOperation(nil, hidden.Message(), []registry.Disclosure{d}))
	must(t, err)

	before := dump(t, fx.store)
	if r := fx.propose(Command{Type: OperationCommand, Bytes: open.Bytes()})[0]; !r.Known {
		t.Errorf("got %+v, want a known result", r)
	}

	after := dump(t, fx.store)
	wantSameDump(t, "replay", after[:len(after)-1], before[:len(before)-1])
	fx.wantStrands(p)
}

// A strand whose disclosure is held, and not sent again, must not have the same id as a new one.
func TestNewStrandCannotReuseHeldID(t *testing.T) {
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

// One entry drops only a bounded number of disclosures, however many are due. Ticks drop the rest.
func TestSweepIsBounded(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createProvider("Vault")

	// Six passports with 60 strands each give 360 disclosures: more than maxSweep, and fewer than twice that.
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

	if fx.store.DueTick(fx.now) || fx.countRows(spaceDisclosure) != 360 {
		t.Fatalf("%d disclosures are kept, want 360 and no tick due", fx.countRows(spaceDisclosure))
	}
	fx.now += window + 100
	if !fx.store.DueTick(fx.now) {
		t.Fatal("DueTick = false after the recovery window, want true")
	}

	fx.propose(TickProposal().Command())
	if n := fx.countRows(spaceDisclosure); n != 360-maxSweep || !fx.store.DueTick(fx.now) {
		t.Errorf("%d disclosures are left after one tick, want %d and another tick due", n, 360-maxSweep)
	}

	fx.propose(TickProposal().Command())
	if n := fx.countRows(spaceDisclosure); n != 0 || fx.store.DueTick(fx.now+window) {
		t.Errorf("%d disclosures are left after two ticks, want 0 and no tick due", n)
	}

	fx.checkIntegrity()
	fx.checkReplay()
}

// Once the first key has signed on top of a weaker key's operation, nobody can undo that operation any more.
// What was kept only for an undo is dropped.
func TestUpdateByStrongestKeyEndsRetention(t *testing.T) {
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

// checkReplay applies the log to other stores, in other batches. They must get the same bytes.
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

// If two disclosures are removed one after the other, the first is also dropped first.
func TestSweepDropsOnlyDueDisclosures(t *testing.T) {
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
	case fx.store.DueTick(fx.now):
		t.Error("at the end of the second window: DueTick(now) = true, want false")
	case !fx.store.DueTick(fx.now + 1):
		t.Error("at the end of the second window: DueTick(now+1) = false, want true")
	}
}

// disclosed returns the strand of v whose disclosure has this digest.
func disclosed(v *view.Record, d registry.Digest) (*view.Strand, bool) {
	i := slices.IndexFunc(v.Strands, func(s view.Strand) bool { return s.Digest == d })
	if i < 0 {
		return nil, false
	}
	return &v.Strands[i], true
}
