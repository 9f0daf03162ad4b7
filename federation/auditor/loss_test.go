package auditor

import (
	"maps"
	"os"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

type counts = map[registry.EntryType]int64

// The method restore replaces the registry with a backup, under a new log origin, and audits the new log.
func (f *fixture) restore(backup *rogue.Registry) {
	f.Helper()
	f.continueFrom(backup)
	f.expectAudit(f.SealAndSnapshot(), nil, "")
}

// continueFrom is like f.restore, but runs no audit.
func (f *fixture) continueFrom(backup *rogue.Registry) {
	timeline := f.TimelineNumber + 1
	f.Registry = backup.Fork()
	f.TimelineNumber = timeline
	f.Origin = proof.Origin("heir.example", rogue.DefaultCountry, timeline)

	f.config.Trust = rogue.Must(proof.ParseLogs([]byte("log " + f.VerifierKey())))
	f.restart()
}

// After a restore, FindLostEntries counts, by type, the entries that the former log had and the new log lacks. Seals are
// excluded. The Fork method copies the registry, and the copy serves as a backup.
func TestLostEntriesAreCountedAfterRestore(t *testing.T) {
	t.Parallel()
	f := newFixture(t)

	// expectLoss audits the current log, restores the given backup, and checks the loss.
	expectLoss := func(name string, backup *rogue.Registry, want counts) {
		t.Helper()
		f.expectAudit(f.SealAndSnapshot(), nil, "")
		former := f.Origin
		f.restore(backup)

		got, err := f.FindLostEntries(t.Context(), f.Origin)
		if err != nil || got.Former != former || !maps.Equal(got.Entries, want) {
			t.Errorf("%s: got %+v, %v, want %v of %s", name, got, err, want, former)
		}
	}

	expectLoss("only a seal is lost", f.Fork(), counts{})

	backup := f.Fork()
	f.UpdateAlice()
	f.UpdateAlice()
	f.DeactivateAlice()
	expectLoss("a shorter log", backup, counts{registry.EntryUpdate: 2, registry.EntryDeactivate: 1})

	f.UpdateAlice()
	longer := backup.Fork()
	longer.AppendFillerLeaves(10)
	expectLoss("a longer log, from the same backup", longer, counts{registry.EntryUpdate: 1})

	// Everything is lost, including the fixture's passport and the ten passports from AppendFillerLeaves.
	f.restore(rogue.New())
	got, err := f.FindLostEntries(t.Context(), f.Origin)
	if err != nil || got.Entries[registry.EntryPolicy] != 1 || got.Entries[registry.EntryCreate] < 11 {
		t.Errorf("a log that shares no leaf: got %+v, %v, want the policy and all passports", got, err)
	}
}

// FindLostEntries needs the auditor's own copy of the former log. It leaves LostEntries.Former empty if the auditor never audited
// that log, and fails if the copy is truncated.
func TestCountingLostEntriesNeedsLogFromBeforeRestore(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.restore(f.Registry)
	if got, err := f.FindLostEntries(t.Context(), f.Origin); err != nil || got.Former != "" {
		t.Errorf("a new auditor: got %+v, %v, want no former log", got, err)
	}

	leaves := f.file(leavesFile)
	f.restore(f.Registry)
	mustSucceed(os.Truncate(leaves, 100))
	if got, err := f.FindLostEntries(t.Context(), f.Origin); err == nil {
		t.Errorf("the former log is cut off: got %+v, want an error", got)
	}
}

// restoreReplacing starts a new log that equals the current one, except for the entry at the given index. That entry is replaced
// by the given number of new passports.
func (h *history) restoreReplacing(index, others int) {
	former := h.leaves
	h.restoreTo(index)
	h.ledger = h.restored(index)
	h.timeline = h.TimelineNumber

	for range others {
		h.append(rogue.Must(merkle.NewLeaf(merkle.TypeCreate, h.newKey(), 0, former[index].Time(), h.newKey())))
	}
	for _, leaf := range former[index+1:] {
		if leaf.Type() == merkle.TypeSeal {
			leaf = rogue.Must(merkle.NewSeal(h.whole.Root(), h.timeline, leaf.Time()))
		}
		h.append(leaf)
	}
}

// The two logs can differ in the middle. A dishonest restore can replace one entry. After that entry, only the seals differ. An
// honest restore omits a write that it cannot verify, and so shifts the later entries.
func TestLostEntryInMiddleOfLogIsCounted(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ index, others int }{{0, 1}, {7, 1}, {301, 1}, {598, 1}, {301, 0}, {7, 2}} {
		h := newHistory(t, 1)
		for range 120 {
			for range 4 {
				h.add(merkle.TypeCreate, h.newKey(), 0)
			}
			h.seal()
		}

		h.restoreReplacing(c.index, c.others)
		h.expectApproval()

		got, err := h.FindLostEntries(t.Context(), h.Origin)
		if want := (counts{registry.EntryCreate: 1}); err != nil || !maps.Equal(got.Entries, want) {
			t.Errorf("with leaf %d replaced by %d: got %v, %v, want %v", c.index, c.others, got.Entries, err, want)
		}
	}
}
