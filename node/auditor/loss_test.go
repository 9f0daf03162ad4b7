package auditor

import (
	"maps"
	"os"
	"testing"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

type counts = map[registry.EntryType]int64

// restore goes on from a backup under a new log, and has the auditor approve that.
func (w *world) restore(backup *rogue.Registry) {
	w.Helper()
	epoch := w.Epoch + 1
	w.Registry = backup.Fork()
	w.Epoch = epoch
	w.Origin = proof.Origin("heir.example", rogue.Country, epoch)

	w.config.Trust = rogue.Must(proof.ParseLogs([]byte("log " + w.Key())))
	w.restart()
	w.audits(w.Seal(), nil, "")
}

func TestLossCountsWhatALaterLogLacks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	restoreLoses := func(name string, backup *rogue.Registry, want counts) {
		t.Helper()
		w.audits(w.Seal(), nil, "")
		former := w.Origin
		w.restore(backup)

		got, err := w.Loss(t.Context(), w.Origin)
		if err != nil || got.Former != former || !maps.Equal(got.Entries, want) {
			t.Errorf("%s: got %+v, %v: expected %v of %s", name, got, err, want, former)
		}
	}

	restoreLoses("only a seal is lost", w.Fork(), counts{})

	backup := w.Fork()
	w.Update()
	w.Update()
	w.Deactivate()
	restoreLoses("a shorter log", backup, counts{registry.EntryUpdate: 2, registry.EntryDeactivate: 1})

	w.Update()
	longer := backup.Fork()
	longer.Grow(10)
	restoreLoses("a longer log, from the same backup", longer, counts{registry.EntryUpdate: 1})

	w.restore(rogue.New())
	got, err := w.Loss(t.Context(), w.Origin)
	if err != nil || got.Entries[registry.EntryPolicy] != 1 || got.Entries[registry.EntryCreate] < 11 {
		t.Errorf("a log that shares no leaf: got %+v, %v: expected the policy and all passports", got, err)
	}
}

func TestLossIsUnknownWithoutTheFormerLog(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.restore(w.Registry)
	if got, err := w.Loss(t.Context(), w.Origin); err != nil || got.Former != "" {
		t.Errorf("a new auditor: got %+v, %v: expected no former log", got, err)
	}

	leaves := w.file(leavesFile)
	w.restore(w.Registry)
	rogue.Must(0, os.Truncate(leaves, 100))
	if got, err := w.Loss(t.Context(), w.Origin); err == nil {
		t.Errorf("the former log is cut off: got %+v: expected an error", got)
	}
}
