package state

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// These tests cover how long the store retains the disclosure of a strand that was removed from its record (DESIGN 5).

// rows counts the rows whose keys begin with space.
func (w *world) rows(space byte) (n int) {
	w.t.Helper()
	must(w.t, w.s.Scan(w.t.(*testing.T).Context(), func(k, _ []byte) error {
		if k[0] == space {
			n++
		}
		return nil
	}))
	return n
}

// shows fails the test unless the record of p discloses exactly these strands.
func (w *world) shows(p *person, want ...registry.Disclosure) {
	w.t.Helper()
	v := w.record(p.id)
	if len(v.Strands) != len(want) {
		w.t.Fatalf("%d strands are disclosed, want %d", len(v.Strands), len(want))
	}
	for _, d := range want {
		if s, ok := v.Disclosed(d.Digest); !ok || s.Text != d.Text {
			w.t.Fatalf("strand %s is not disclosed", d.Strand.ID)
		}
	}
}

// If a weaker key removes a disclosure, it is kept as long as a stronger key can bring it back. It need not
// be sent again within this time. After it, the disclosure is gone.
func TestRemovedDisclosureIsRetainedForRecoveryWindow(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		wait registry.Millis
		want int // disclosures kept
	}{{"at the end of the window", window, 1}, {"a moment later", window + 1, 0}} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			d := w.strand("purchases", w.provider("Vault").id)
			p := w.create(d)
			w.mustUpdate(p, secondKey, p.record())
			w.shows(p)
			taken := w.record(p.id).Updated
			w.now = taken + c.wait
			w.propose(TickProposal().Command())
			if got := w.rows(spaceDisclosure); got != c.want {
				t.Errorf("%d disclosures are kept, want %d", got, c.want)
			}
			w.mustUpdate(p, firstKey, p.record(d.Digest))
			if c.want == 1 {
				w.shows(p, d)
			} else {
				w.shows(p)
			}
			w.verify()
		})
	}
}

// Nobody can bring back what the strongest key has removed. So it is dropped at once.
func TestStrongestKeyDropsDisclosureAtOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d := w.strand("purchases", w.provider("Vault").id)
	p := w.create(d)
	w.mustUpdate(p, firstKey, p.record())
	if n := w.rows(spaceDisclosure); n != 0 {
		t.Errorf("%d disclosures are kept, want 0", n)
	}
	if w.s.ErasureIndex() != w.index {
		t.Errorf("erasure index %d, want %d", w.s.ErasureIndex(), w.index)
	}
	w.verify()
}

// A weak operation that can still be undone has the disclosure in its base. A strong operation on top of it
// must not drop the disclosure.
func TestDisclosureIsRetainedWhileEarlierUpdateIsUndoable(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d := w.strand("purchases", w.provider("Vault").id)
	p := w.create(d)
	weak := w.op(p, registry.Update, secondKey, noUndo, p.record(d.Digest))
	w.do(p, weak)
	w.now += 1000
	stolen := p.record(d.Digest)
	stolen.Rotation[0], stolen.Rotation[1] = stolen.Rotation[1], stolen.Rotation[0]
	w.mustUpdate(p, secondKey, stolen) // the weaker key makes itself the first
	w.now += 1000
	strong := p.record()
	strong.Rotation = stolen.Rotation
	w.mustUpdate(p, secondKey, strong)
	if n := w.rows(spaceDisclosure); n != 1 {
		t.Fatalf("%d disclosures are kept, want 1", n)
	}
	w.now += 1000
	w.do(p, w.op(p, registry.Recover, firstKey, weak.Name, p.record(d.Digest)))
	w.shows(p, d)
	w.verify()
}

// A recovery drops at once what only the undone operations referred to. It keeps the disclosures in the base
// of the first undone operation, for a recovery window of its own.
func TestRecoverRecomputesRetainedDisclosures(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	a, b, c := w.strand("a", o.id), w.strand("b", o.id), w.strand("c", o.id)
	p := &person{use: testkit.Key()}
	for range 3 {
		p.keys = append(p.keys, testkit.Key())
	}
	w.do(p, w.op(p, registry.Create, firstKey, noUndo, p.record(a.Digest), a))
	w.now += 1000
	first := w.op(p, registry.Update, thirdKey, noUndo, p.record(b.Digest), b)
	w.do(p, first)
	w.now += 1000
	w.mustUpdate(p, thirdKey, p.record(c.Digest), c)
	if n := w.rows(spaceDisclosure); n != 2 {
		t.Fatalf("%d disclosures are kept, want a and b", n)
	}
	w.now += window / 2
	w.do(p, w.op(p, registry.Recover, secondKey, first.Name, p.record()))
	if n := w.rows(spaceDisclosure); n != 1 {
		t.Fatalf("%d disclosures are kept, want a", n)
	}
	w.verify()
	w.now += window - 1000 // more than a window after the removal of a, less than one after the recovery
	w.do(p, w.op(p, registry.Recover, firstKey, p.head, p.record(a.Digest, b.Digest)))
	w.shows(p, a)
	w.verify()
}

// If a dropped disclosure is sent again, its strand continues where it was, and so does the strand's log.
func TestResentDisclosureContinuesStrandLog(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	d := w.strand("purchases", o.id)
	p := w.create(d)
	w.ok(w.acceptance(o, p.id, d.Digest, true))
	w.now += 1000
	w.mustUpdate(p, firstKey, p.record())
	if n := w.rows(spaceStrand); n != 1 {
		t.Fatalf("%d dropped strands are remembered, want 1", n)
	}
	w.refused(registry.NotFound, second(w.acceptance(o, p.id, d.Digest, false)))

	// The digest alone does not bring the strand back. Its disclosure does.
	w.mustUpdate(p, firstKey, p.record(d.Digest))
	w.shows(p)
	w.mustUpdate(p, firstKey, p.record(d.Digest), d)
	if s := w.record(p.id).Strands[0]; s.Acceptance == nil || !s.Acceptance.Accepted || s.Withheld != "" {
		t.Errorf("got strand %+v, want it accepted and shown", s)
	}
	w.now += 1000
	if r := w.ok(w.acceptance(o, p.id, d.Digest, false)); r.Seq != 1 {
		t.Errorf("seq %d, want 1", r.Seq)
	}
	if n := w.rows(spaceStrand); n != 0 {
		t.Errorf("%d dropped strands are still remembered, want 0", n)
	}
	w.verify()
}

// If a disclosure leaves the record and comes back, so does its acceptance.
func TestRestoredStrandKeepsAcceptance(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	d := w.strand("purchases", o.id)
	p := w.create(d)
	w.ok(w.acceptance(o, p.id, d.Digest, true))
	w.now += 1000
	w.mustUpdate(p, secondKey, p.record())
	w.mustUpdate(p, secondKey, p.record(d.Digest))
	if s := w.record(p.id).Strands[0]; s.Withheld != "" {
		t.Errorf("got strand %+v, want it shown", s)
	}
	if w.rows(spaceDisclosure) != 0 || w.rows(spaceDue) != 0 {
		t.Error("rows of a kept disclosure are left over")
	}
	if w.s.DueTick(w.now + 2*window) {
		t.Error("DueTick = true with nothing retained, want false")
	}
	w.verify()
}

// Submitting a known operation again with an additional disclosure does not store that disclosure.
func TestReplayedOperationStoresNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d := w.strand("purchases", w.provider("Vault").id)
	p := newPerson(t)
	hidden := w.op(p, registry.Create, firstKey, noUndo, p.record(d.Digest))
	w.do(p, hidden)
	open, err := registry.ParseOperation(registry.AppendOperation(nil, hidden.Message(), []registry.Disclosure{d}))
	must(t, err)
	before := dump(t, w.s)
	if r := w.propose(Command{Type: OperationCommand, Bytes: open.Bytes()})[0]; !r.Known {
		t.Errorf("got %+v, want a known result", r)
	}
	after := dump(t, w.s)
	sameDump(t, "replay", after[:len(after)-1], before[:len(before)-1])
	w.shows(p)
}

// A strand whose disclosure is held, and not sent again, must not have the same id as a new one.
func TestNewStrandCannotReuseHeldID(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	one, other := w.strand("same", o.id), w.strand("same", o.id)
	p := w.create(one)
	ds := registry.PadStrands([]registry.Digest{one.Digest, other.Digest})
	_, err := w.operation(w.op(p, registry.Update, firstKey, noUndo, p.record(ds...), other))
	if !errors.Is(err, registry.Invalid) {
		t.Errorf("got %v, want invalid", err)
	}
}

// One entry drops only a bounded number of disclosures, however many are due. Ticks drop the rest.
func TestSweepIsBounded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	var people []*person
	for range 6 {
		var ds []registry.Disclosure
		for i := range 60 {
			ds = append(ds, w.strand("s"+string(rune('a'+i/26))+string(rune('a'+i%26)), o.id))
		}
		p := newPerson(t)
		w.do(p, w.op(p, registry.Create, firstKey, noUndo, p.record(registry.PadStrands(digests(ds))...), ds...))
		people = append(people, p)
	}
	for _, p := range people {
		w.mustUpdate(p, secondKey, p.record())
	}
	if w.s.DueTick(w.now) || w.rows(spaceDisclosure) != 360 {
		t.Fatalf("%d disclosures are kept, want 360 and no tick due", w.rows(spaceDisclosure))
	}
	w.now += window + 100
	if !w.s.DueTick(w.now) {
		t.Fatal("DueTick = false after the recovery window, want true")
	}
	w.propose(TickProposal().Command())
	if n := w.rows(spaceDisclosure); n != 360-maxSweep || !w.s.DueTick(w.now) {
		t.Errorf("%d disclosures are left after one tick, want %d and another tick due", n, 360-maxSweep)
	}
	w.propose(TickProposal().Command())
	if n := w.rows(spaceDisclosure); n != 0 || w.s.DueTick(w.now+window) {
		t.Errorf("%d disclosures are left after two ticks, want 0 and no tick due", n)
	}
	w.verify()
	w.replays()
}

// Once the first key has signed on top of a weaker key's operation, nobody can undo that operation any more.
// What was kept only for an undo is dropped.
func TestUpdateByStrongestKeyEndsRetention(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	d := w.strand("purchases", w.provider("Vault").id)
	p := w.create(d)
	w.mustUpdate(p, secondKey, p.record())
	if n := w.rows(spaceDisclosure); n != 1 {
		t.Fatalf("%d disclosures are kept, want 1", n)
	}
	w.mustUpdate(p, firstKey, p.record())
	if n := w.rows(spaceDisclosure) + w.rows(spaceDue); n != 0 {
		t.Errorf("%d rows are left, want 0", n)
	}
	w.verify()
}

// replays applies the log to other stores, in other batches. They must get the same bytes.
func (w *world) replays() {
	w.t.Helper()
	want := dump(w.t, w.s)
	for _, cut := range []int{1, len(w.log) - 3, len(w.log) - 2} {
		s := openMem(w.t, vfs.NewMem())
		for _, entries := range [][]Entry{w.log[:cut], w.log[cut:]} {
			_, err := s.ApplyBatch(entries)
			must(w.t, err)
		}
		sameDump(w.t, "the log in two batches", dump(w.t, s), want)
		must(w.t, s.Close())
	}
}

// If two disclosures are removed one after the other, the first is also dropped first.
func TestSweepDropsOnlyDueDisclosures(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o := w.provider("Vault")
	one, two := w.strand("one", o.id), w.strand("two", o.id)
	p := w.create(one, two)
	w.mustUpdate(p, secondKey, p.record(two.Digest))
	w.now += 5000
	w.mustUpdate(p, secondKey, p.record())
	w.now = w.record(p.id).Updated + window
	w.propose(TickProposal().Command())
	if n := w.rows(spaceDisclosure); n != 1 {
		t.Errorf("%d disclosures are kept, want one", n)
	}
	switch {
	case w.s.DueTick(w.now):
		t.Error("at the end of the second window: DueTick(now) = true, want false")
	case !w.s.DueTick(w.now + 1):
		t.Error("at the end of the second window: DueTick(now+1) = false, want true")
	}
}
