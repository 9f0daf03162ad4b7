package state

import (
	"errors"
	"math"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// An incarnation is the life of a registry between two restores. Its Position and Index say how much of the journal
// and of the Raft log it shares with the incarnation before it.

func TestFirstIncarnationBeginsAtLevel2(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	w := foundedAtLevel1(t, openMem(t, fs), testkit.Key())
	w.create()
	if _, ok := w.s.Registry(); ok || len(w.s.Incarnations()) != 0 {
		t.Fatalf("at level 1 there is an incarnation: %+v", w.s.Incarnations())
	}
	p := newPerson(t)
	if r := w.do(p, w.op(p, registry.Create, firstKey, noUndo, p.record())); r.Incarnation != 0 {
		t.Errorf("a write at level 1 has incarnation %d, want 0", r.Incarnation)
	}
	w.raise()
	name, ok := w.s.Registry()
	first := w.s.Incarnations().Present()
	if !ok || name == [16]byte{} {
		t.Errorf("Registry() = %x, %t, want a name", name, ok)
	}
	if first.Number < uint64(w.now) {
		t.Errorf("first incarnation: Number = %d, want at least the time, %d", first.Number, w.now)
	}
	wantFirst := Incarnation{Number: first.Number, Name: name, Position: 2, Index: w.index, Began: w.index}
	if first != wantFirst {
		t.Errorf("first incarnation: got %+v, want %+v", first, wantFirst)
	}

	// The clock stands still, and the number rises all the same.
	r := w.ok(w.submit(IncarnationProposal(1, 2), nil, nil))
	second := w.s.Incarnations().Present()
	switch {
	case r.Seq != second.Number:
		t.Errorf("second incarnation: Seq = %v, want %v", r.Seq, second.Number)
	case second.Number <= first.Number:
		t.Errorf("second incarnation: second.Number = %v, want more than %v", second.Number, first.Number)
	case second.Name == first.Name:
		t.Errorf("second incarnation: second.Name = %v, want anything but %v", second.Name, first.Name)
	case second.Position != 1:
		t.Errorf("second incarnation: second.Position = %v, want 1", second.Position)
	case second.Index != 2:
		t.Errorf("second incarnation: second.Index = %v, want 2", second.Index)
	case second.Began != w.index:
		t.Errorf("second incarnation: second.Began = %v, want %v", second.Began, w.index)
	}
	if again, _ := w.s.Registry(); again != name {
		t.Errorf("the registry's name has changed from %x to %x", name, again)
	}
	p = newPerson(t)
	op := w.op(p, registry.Create, firstKey, noUndo, p.record())
	if r := w.do(p, op); r.Incarnation != second.Number {
		t.Errorf("a write is of incarnation %d, want %d", r.Incarnation, second.Number)
	}
	if _, known, err := w.s.Check(op, w.now); err != nil || known == nil || known.Incarnation != second.Number {
		t.Errorf("a known write is of %+v, %v, want incarnation %d", known, err, second.Number)
	}

	// Incarnations survive a restart, and another node derives the same ones from the log.
	w.verify()
	want, all := dump(t, w.s), w.s.Incarnations()
	must(t, w.s.Close())
	w.s = openMem(t, fs)
	defer w.s.Close()
	sameDump(t, "opened again", dump(t, w.s), want)
	if got := w.s.Incarnations(); len(got) != 2 || got[0] != all[0] || got[1] != all[1] {
		t.Errorf("opened again: got %+v, want %+v", got, all)
	}

	other := openMem(t, vfs.NewMem())
	defer other.Close()
	_, err := other.ApplyBatch(w.log)
	must(t, err)
	sameDump(t, "another node", dump(t, other), want)
}

func TestIncarnationAtFuturePositionIsRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	next := w.s.NextPosition()
	before := len(w.s.Incarnations())
	for what, c := range map[string]Command{
		"a future position": IncarnationProposal(next+1, 0).Command(),
		"a future index":    IncarnationProposal(next, w.index+10).Command(),
	} {
		if r := w.propose(c)[0]; !errors.Is(r.Err, registry.Invalid) {
			t.Errorf("%s: got %v, want it to be invalid", what, r.Err)
		}
	}
	if got := len(w.s.Incarnations()); got != before {
		t.Errorf("%d incarnations, want %d", got, before)
	}
}

// A node at level 1 does not know the command, like a node of a release without it.
func TestIncarnationNeedsLevel2(t *testing.T) {
	t.Parallel()
	w := foundedAtLevel1(t, openMem(t, vfs.NewMem()), testkit.Key())
	defer w.s.Close()
	b := Batch{Time: w.now, Commands: []Command{IncarnationProposal(0, 0).Command()}}
	data, err := b.Encode()
	must(t, err)
	_, err = w.s.ApplyBatch([]Entry{{Index: w.index + 1, Term: 1, Data: data}})
	if _, ok := errors.AsType[*UnknownVersionError](err); !ok {
		t.Errorf("got %v, want an *UnknownVersionError", err)
	}
}

// Shared returns how much of an earlier incarnation's history is still part of the present one.
func TestSharedHistory(t *testing.T) {
	t.Parallel()
	const all = math.MaxUint64
	l := Incarnations{{Number: 10, Position: 2, Index: 9}, {Number: 20, Position: 7, Index: 30}, {Number: 30, Position: 3, Index: 12}, {Number: 40, Position: 5, Index: 20}}
	for number, want := range map[uint64]struct {
		position, index uint64
		known           bool
	}{
		0:  {all, all, true}, // the present one
		40: {all, all, true},
		30: {5, 20, true},
		20: {3, 12, true}, // the minimum over all later restores
		10: {3, 12, true},
		11: {0, 0, false},
		50: {0, 0, false},
	} {
		if position, index, known := l.Shared(number); position != want.position || index != want.index || known != want.known {
			t.Errorf("Shared(%d) = %d, %d, %t, want %+v", number, position, index, known, want)
		}
	}
	if position, _, known := Incarnations(nil).Shared(0); position != all || !known {
		t.Errorf("without incarnations: Shared(0) = %d, %t, want everything and true", position, known)
	}
}
