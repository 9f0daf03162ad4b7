package gate_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
)

// journalAfterRevocation revokes a new grant, and returns the text of the gate's journal.
func (s storeScene) journalAfterRevocation() string {
	must(s.holder().Revoke(s.Context(), s.giveGrant(nil).Name))
	return string(must(os.ReadFile(s.vault.Config.Revocations)))
}

func readersOf(texts ...string) (all []io.Reader) {
	for _, text := range texts {
		all = append(all, strings.NewReader(text))
	}
	return all
}

// journalStates returns the states of a restore's journals, in alphabetical order.
func journalStates(r gate.RestoreResult) string {
	var states []string
	for _, j := range r.JournalReports() {
		states = append(states, string(j.State))
	}
	slices.Sort(states)
	return strings.Join(states, " ")
}

func TestRestorePausesGrantsUnlessJournalsAreComplete(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		w := gatetest.NewForSynctest(t)
		s := storeSceneIn(w, w.CreateMissingStores)
		retired := s.journalAfterRevocation()
		s.start(s.withNewJournal(s.vault.Config))
		s.AdvanceClock(2 * time.Hour)

		// The backup has two live grants. It is made before a heartbeat has recorded the journal's latest size.
		s.giveGrant(nil)
		revokedLater := s.giveGrant(nil)
		short := s.journalAfterRevocation()
		atBackup := s.journalAfterRevocation()
		backup := s.backup(false)
		must(s.holder().Revoke(t.Context(), revokedLater.Name))
		whole := s.journalAfterRevocation()
		s.start(s.withNewJournal(s.vault.Config))
		begunSince := s.journalAfterRevocation()

		for name, test := range map[string]struct {
			live, copies []io.Reader
			states       string
			paused       int
		}{
			"live":                  {live: readersOf(whole), states: "live"},
			"missing":               {states: "missing", paused: 2},
			"short":                 {live: readersOf(short), states: "short", paused: 2},
			"longest counts":        {live: readersOf(short, whole, short), states: "live"},
			"copy":                  {copies: readersOf(whole), states: "copy", paused: 1},
			"accepted copy":         {live: readersOf(atBackup), states: "live"},
			"short copy":            {copies: readersOf(short), states: "short", paused: 2},
			"copies beside live":    {live: readersOf(whole), copies: readersOf(short, whole), states: "live"},
			"copy longer than live": {live: readersOf(atBackup), copies: readersOf(whole), states: "copy", paused: 1},
			"copy of a new journal": {live: readersOf(whole), copies: readersOf(begunSince), states: "copy live", paused: 1},
			"copy of a retired one": {live: readersOf(whole), copies: readersOf(retired), states: "live"},
		} {
			o := gate.RestoreOptions{Journals: test.live, JournalCopies: test.copies}
			restored := must(gate.Restore(t.Context(), bytes.NewReader(backup), s.configWith(noRows).Rows, nil, o))
			s.equal(name+": journals", journalStates(restored), test.states)
			s.equal(name+": paused grants", restored.Paused, test.paused)
		}
	})
}

func TestRestoreDetectsTruncatedJournalOfAnotherGate(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		w := gatetest.NewForSynctest(t)
		s := storeSceneIn(w, w.CreateMissingStores)
		short := s.journalAfterRevocation()
		whole := s.journalAfterRevocation()
		s.start(s.withNewJournal(s.vault.Config))
		own := s.journalAfterRevocation()

		backup := bytes.NewReader(s.backup(false))
		got := must(gate.Restore(t.Context(), backup, s.configWith(noRows).Rows, nil,
			gate.RestoreOptions{Journals: readersOf(own, short)})).JournalReports()
		want := gate.RestoredJournal{ID: strings.Fields(short)[2], State: gate.JournalShort,
			Size: int64(len(short)), SizeAtBackup: int64(len(whole))}
		if !slices.Contains(got, want) {
			t.Errorf("got the journals %+v, want %+v among them", got, want)
		}
	})
}

func TestMigrationRejectsTruncatedJournal(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onHeartbeatDir(t)
		short := s.journalAfterRevocation()
		s.journalAfterRevocation()
		s.restart(func(c *gate.Config) { c.ReadOnly = true })

		backup := bytes.NewReader(s.backup(false))
		path := filepath.Join(t.TempDir(), "revocations")
		s.noError(os.WriteFile(path, []byte(short), 0o600))
		_, err := gate.MigrateFromBackup(t.Context(), backup, s.configWith(noRows).Rows, nil, path)
		if err == nil || !strings.Contains(err.Error(), "bytes, but had") {
			t.Errorf("got %v, want a refusal that names the sizes", err)
		}
	})
}

func TestJournalFlushFailsIfJournalCannotBeWritten(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		ctx := t.Context()
		s := newJournalScene(t, nil)
		revoked := s.giveGrant(nil)
		broken := s.vault.Gate
		s.noError(broken.BreakJournal())
		must(s.holder().Revoke(ctx, revoked.Name))
		s.errorIs(broken.RunMaintenance(ctx), os.ErrClosed) // the failure postpones the job's next attempt
		s.errorIs(broken.FlushJournal(ctx), os.ErrClosed)

		s.errorIs(broken.Close(), os.ErrClosed)
		s.noError(s.start("a").FlushJournal(ctx))
		journal := string(must(os.ReadFile(s.vault.Config.Revocations)))
		s.equal("entries of the grant", strings.Count(journal, string(revoked.Name)), 1)
	})
}
