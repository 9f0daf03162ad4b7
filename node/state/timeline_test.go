package state

import (
	"errors"
	"math"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// A timeline is a registry's history between two restores. It shares a prefix with the previous timeline. Timeline.Position is
// the length of that prefix in the registry's log, and Timeline.Index is the prefix's length in the Raft log.

// A registry gets its random ID and its first timeline when its cluster version rises above 1. Each write then reports the
// timeline in which it was made.
func TestFirstTimelineBeginsAtClusterVersion2(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	fx := fixtureAtVersion1(t, openMem(t, fs), testkit.Key())
	fx.createPassport()
	if _, ok := fx.store.RegistryID(); ok || len(fx.store.Timelines()) != 0 {
		t.Fatalf("at cluster version 1 there is a timeline: %+v", fx.store.Timelines())
	}

	p := newPerson(t)
	if r := fx.mustApply(p, fx.signOp(p, registry.Create, firstKey, noUndo, p.record())); r.TimelineNumber != 0 {
		t.Errorf("a write at cluster version 1 has epoch %d, want 0", r.TimelineNumber)
	}

	fx.raiseToMaxClusterVersion()
	name, ok := fx.store.RegistryID()
	first := fx.store.Timelines().Current()
	if !ok || name == [16]byte{} {
		t.Errorf("Registry() = %x, %t, want a name", name, ok)
	}
	if first.Number < uint64(fx.now) {
		t.Errorf("first timeline: Epoch = %d, want at least the time, %d", first.Number, fx.now)
	}

	// Position is 2, because the log held the two passports' entries when the cluster version rose.
	wantFirst := Timeline{Number: first.Number, Name: name, Position: 2, Index: fx.index, StartIndex: fx.index}
	if first != wantFirst {
		t.Errorf("first timeline: got %+v, want %+v", first, wantFirst)
	}

	// A restore to position 1 and Raft index 2 begins a second timeline. Its timeline number is higher, although the clock has
	// not advanced.
	r := fx.mustSucceed(fx.submit(TimelineProposal(1, 2), nil, nil))
	second := fx.store.Timelines().Current()
	switch {
	case r.Seq != second.Number:
		t.Errorf("second timeline: Seq = %v, want %v", r.Seq, second.Number)
	case second.Number <= first.Number:
		t.Errorf("second timeline: Epoch = %v, want more than %v", second.Number, first.Number)
	case second.Name == first.Name:
		t.Errorf("second timeline: Name = %v, want anything but %v", second.Name, first.Name)
	case second.Position != 1:
		t.Errorf("second timeline: Position = %v, want 1", second.Position)
	case second.Index != 2:
		t.Errorf("second timeline: Index = %v, want 2", second.Index)
	case second.StartIndex != fx.index:
		t.Errorf("second timeline: Began = %v, want %v", second.StartIndex, fx.index)
	}

	if again, _ := fx.store.RegistryID(); again != name {
		t.Errorf("the registry's name has changed from %x to %x", name, again)
	}

	p = newPerson(t)
	op := fx.signOp(p, registry.Create, firstKey, noUndo, p.record())
	if r := fx.mustApply(p, op); r.TimelineNumber != second.Number {
		t.Errorf("a write has epoch %d, want %d", r.TimelineNumber, second.Number)
	}
	if _, known, err := fx.store.ValidateAndBuildProposal(op, fx.now); err != nil || known == nil || known.TimelineNumber != second.Number {
		t.Errorf("known write: got %+v, %v, want epoch %d", known, err, second.Number)
	}

	// Timelines survive a restart, and another node derives the same ones from the Raft log.
	fx.checkIntegrity()
	want := dump(t, fx.store)
	all := fx.store.Timelines()
	must(t, fx.store.Close())
	fx.store = openMem(t, fs)
	defer fx.store.Close()

	wantSameDump(t, "opened again", dump(t, fx.store), want)
	if got := fx.store.Timelines(); len(got) != 2 || got[0] != all[0] || got[1] != all[1] {
		t.Errorf("opened again: got %+v, want %+v", got, all)
	}

	other := openMem(t, vfs.NewMem())
	defer other.Close()
	_, err := other.ApplyBatch(fx.log)
	must(t, err)
	wantSameDump(t, "another node", dump(t, other), want)
}

// A new timeline is refused if its Position or Index lies beyond the end of the registry's log or the Raft log.
func TestTimelineCannotBeginBeyondEndOfLog(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	next := fx.store.NextLogPosition()
	before := len(fx.store.Timelines())

	for what, c := range map[string]Command{
		"a future position": TimelineProposal(next+1, 0).Command(),
		"a future index":    TimelineProposal(next, fx.index+10).Command(),
	} {
		if r := fx.propose(c)[0]; !errors.Is(r.Err, registry.Invalid) {
			t.Errorf("%s: got %v, want it to be invalid", what, r.Err)
		}
	}

	if got := len(fx.store.Timelines()); got != before {
		t.Errorf("%d timelines, want %d", got, before)
	}
}

// At cluster version 1, the store treats the timeline command as unreadable, just like a release that predates the command.
func TestTimelineCommandNeedsClusterVersion2(t *testing.T) {
	t.Parallel()
	fx := fixtureAtVersion1(t, openMem(t, vfs.NewMem()), testkit.Key())
	defer fx.store.Close()
	b := Batch{Time: fx.now, Commands: []Command{TimelineProposal(0, 0).Command()}}
	data, err := b.Encode()
	must(t, err)

	_, err = fx.store.ApplyBatch([]Entry{{Index: fx.index + 1, Term: 1, Data: data}})
	if _, ok := errors.AsType[*UnreadableCommandError](err); !ok {
		t.Errorf("got %v, want an *UnreadableError", err)
	}
}

// Timelines.SharedHistoryEnd returns how much of an earlier timeline's history is still part of the current timeline.
func TestEarlierTimelineSharesHistoryUpToRestorePoint(t *testing.T) {
	t.Parallel()
	const all = math.MaxUint64
	l := Timelines{
		{Number: 10, Position: 2, Index: 9},
		{Number: 20, Position: 7, Index: 30},
		{Number: 30, Position: 3, Index: 12},
		{Number: 40, Position: 5, Index: 20},
	}

	// The keys are timeline numbers. Timelines 11 and 50 never existed.
	cases := map[uint64]struct {
		position, index uint64
		known           bool
	}{
		0:  {position: all, index: all, known: true}, // 0 means the current timeline
		40: {position: all, index: all, known: true},
		30: {position: 5, index: 20, known: true},
		20: {position: 3, index: 12, known: true}, // the minimum over all later restores
		10: {position: 3, index: 12, known: true},
		11: {position: 0, index: 0, known: false},
		50: {position: 0, index: 0, known: false},
	}

	for number, want := range cases {
		if position, index, known := l.SharedHistoryEnd(number); position != want.position || index != want.index || known != want.known {
			t.Errorf("Shared(%d) = %d, %d, %t, want %+v", number, position, index, known, want)
		}
	}

	if position, _, known := Timelines(nil).SharedHistoryEnd(0); position != all || !known {
		t.Errorf("without timelines: Shared(0) = %d, %t, want everything and true", position, known)
	}
}
