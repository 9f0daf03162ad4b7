package gatebackups

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/backups"
)

func TestRestoreOfLocalFilesPrefersBackupWithFiles(t *testing.T) {
	const older = "gate-a-20260101T000000Z-aaaaaaaaaaaa.backup"
	const withoutFiles = "gate-a-without-files-20260102T000000Z-aaaaaaaaaaaa.backup"
	const damaged = "gate-a-20260103T000000Z-aaaaaaaaaaaa.damaged.backup"
	both := []string{older, withoutFiles}

	for name, test := range map[string]struct {
		files                   []string
		gate                    RestoreOptions
		want, alternative, says string
	}{
		"on its disk":     {files: both, want: older, says: "is passed over"},
		"in a bucket":     {files: both, gate: RestoreOptions{HasBucket: true}, want: withoutFiles, says: "--until 2026-01-01"},
		"at an upstream":  {files: both, gate: RestoreOptions{HasUpstream: true}, want: withoutFiles},
		"unknown":         {files: both, gate: RestoreOptions{StoresUnknown: true}, want: withoutFiles, alternative: older},
		"in no backup":    {files: []string{withoutFiles}, want: withoutFiles, says: "the gate needs its bucket"},
		"some are broken": {files: []string{older, damaged}, want: damaged, says: "some files were damaged"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newJournalFixture(t)
			for _, file := range test.files {
				check(t, os.WriteFile(filepath.Join(f.output.Dir, file), nil, 0o600))
			}

			plan, err := f.plan(test.gate)
			check(t, err)
			_, alternative := filepath.Split(plan.Alternative)
			if filepath.Base(plan.Backup) != test.want || alternative != test.alternative {
				t.Errorf("got %q and the alternative %q, want %q and %q", plan.Backup, alternative, test.want, test.alternative)
			}
			f.expectWarning(test.says)
		})
	}
}

// entriesOf returns the entries of each journal, without its header line, joined by spaces.
func entriesOf(t *testing.T, journals []io.Reader) string {
	var all []string
	for _, journal := range journals {
		text, err := io.ReadAll(journal)
		check(t, err)
		_, entries, _ := strings.Cut(string(text), "\n")
		all = append(all, entries)
	}
	return strings.Join(all, " ")
}

// A plain copy is a journal file that was copied with a tool such as rsync. Like any copy, it makes the restore pause the grants.
// It can also be outdated, because "rsync --ignore-existing" copies new change files but never updates the journal. Here the
// change files hold the entries 1 and 2.
func TestRestoreAddsChangeFilesToManualJournalCopy(t *testing.T) {
	const leftOut = "is left out"
	for name, test := range map[string]struct {
		plain                                                   string // the plain copy's entries
		chosen, renamed, elsewhere, live, accepted, testRestore bool
		complete, pausing, says                                 string
	}{
		"up to date":                {plain: "12", pausing: "12"},
		"up to date, accepted":      {plain: "12", accepted: true, complete: "12"},
		"up to date, chosen backup": {plain: "12", chosen: true, pausing: "12"},
		"frozen":                    {plain: "1", pausing: "1 12"},
		"frozen, chosen backup":     {plain: "1", chosen: true, pausing: "1 12"},
		"frozen, accepted":          {plain: "1", accepted: true, complete: "1 12"},
		"with the live journal":     {plain: "1", live: true, complete: "1 12"},
		"in another directory":      {plain: "1", elsewhere: true, pausing: "1", says: "is only a copy of a journal"},
		"a renamed backup":          {plain: "1", renamed: true, pausing: "1 12"},
		"a drill has continued it":  {plain: "12", testRestore: true, pausing: "12", says: leftOut},
	} {
		t.Run(name, func(t *testing.T) {
			f := newJournalFixture(t)
			f.backUp(firstGate, "1")
			f.copy(firstGate, "12")
			if test.testRestore {
				f.copy(backups.JournalOrigin{Journal: firstGate.Journal, Owner: firstGate.Owner, Timeline: laterGate.Timeline}, "123")
			}

			if test.renamed || test.testRestore {
				f.choice.Timeline = firstGate.Timeline
			}
			switch {
			case test.renamed:
				f.choice.File = "latest.backup"
			case !test.chosen:
				f.choice.File = "gate-a-20260105T000100Z-aaaaaaaaaaaa.backup.age"
			}

			plain := filepath.Join(f.output.Dir, "journal-20260105T000000Z")
			if test.elsewhere {
				plain = filepath.Join(t.TempDir(), "journal-2026-01-05")
			}
			check(t, os.Rename(f.journal(firstGate, test.plain).Name(), plain))
			check(t, os.Chtimes(plain, f.now, f.now))
			gate := RestoreOptions{Replay: []string{plain}}
			if test.live {
				gate.Replay = append(gate.Replay, f.journal(firstGate, "12").Name())
			}
			if test.accepted {
				gate.AcceptedCopyTime = f.now
			}

			plan, err := f.plan(gate)
			check(t, err)
			complete, pausing := plan.OpenJournals(t.Context())
			if got := entriesOf(t, complete); got != test.complete {
				t.Errorf("the complete journals have %q, want %q", got, test.complete)
			}
			if got := entriesOf(t, pausing); got != test.pausing {
				t.Errorf("the copies that pause grants have %q, want %q", got, test.pausing)
			}
			f.expectWarning(test.says)
		})
	}
}

// A backup's name contains its time. If that second is already taken, the backup uses the next unused second. Retention deletes
// old backups, which frees earlier seconds again. A restore must still choose the backup that was made last.
func TestRestoreChoosesLatestBackupWithinSameSecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newJournalFixture(t)
		f.output.Now = time.Now
		f.output.Keep = 2

		for range 6 {
			saved, err := f.output.Save(t.Context(), sourceOf(firstGate))
			check(t, err)
			plan, err := f.plan(RestoreOptions{})
			if err != nil || plan.Backup != saved.File {
				t.Fatalf("got %q, %v, want the last backup, %q", plan.Backup, err, saved.File)
			}
		}
	})
}

// The gate's change files hold the entries 1 and 2. The backup's name has no timeline, so it does not tell the restore which
// journals to replay.
func TestRestoreDoesNotGuessJournalsIfBackupLacksTimeline(t *testing.T) {
	testRestore := backups.JournalOrigin{Journal: firstGate.Journal, Owner: firstGate.Owner, Timeline: laterGate.Timeline}
	own := []string{firstGate.Timeline}
	type origins = []backups.JournalOrigin
	const refused = "refused"

	for name, test := range map[string]struct {
		live, timeline string
		served         []string
		others         origins // other stored journals, each with the entries 1, 2 and 9
		noChanges      bool
		isTest, isPlan bool
		want, says     string // the replayed entries, and the expected warning
	}{
		"own journal":                       {live: "12", served: own, want: "12"},
		"own journal, drill":                {live: "12", served: own, others: origins{laterGate}, want: refused},
		"own journal, drill on its copy":    {live: "12", served: own, others: origins{testRestore}, want: refused},
		"own journal, drill, chosen":        {live: "12", timeline: own[0], others: origins{testRestore}, want: "12", says: "left out"},
		"own journal, drill, no changes":    {live: "12", others: origins{testRestore}, noChanges: true, want: "12"},
		"own journal, second gate":          {live: "12", served: own, others: origins{secondGate}, want: "12 129"},
		"journal without origin, same gate": {live: "12", want: "12"},
		"journal without origin, any other": {live: "12", others: origins{secondGate}, want: refused},
		"lost machine":                      {want: refused},
		"lost machine, chosen":              {timeline: own[0], want: "12"},
		"lost machine, drill, chosen":       {timeline: own[0], others: origins{laterGate}, want: "12", says: "left out"},
		"lost machine, no changes":          {noChanges: true, want: ""},
		"lost machine, test restore":        {isTest: true, want: "", says: "a real restore needs --timeline"},
		"lost machine, plan":                {isPlan: true, want: "", says: "a real restore needs --timeline"},
		"own journal, drill, test restore":  {live: "12", served: own, others: origins{laterGate}, isTest: true, want: refused},
	} {
		for _, where := range []string{"beside", "backup-dir"} {
			t.Run(name+", "+where, func(t *testing.T) {
				f := newJournalFixture(t)
				f.copy(firstGate, "12")
				for _, other := range test.others {
					f.copy(other, "129")
				}

				f.choice.Timeline = test.timeline
				f.choice.File = filepath.Join(f.output.Dir, "manual.backup")
				if where == "backup-dir" {
					f.choice.File = filepath.Join(t.TempDir(), "manual.backup")
					f.choice.BackupDir = f.output.Dir
				}
				if test.isPlan {
					f.choice.PlanOnly = true
					check(t, os.WriteFile(f.choice.File, nil, 0o600))
				}
				gate := RestoreOptions{ServedTimelines: test.served, NoChanges: test.noChanges, IsTestRestore: test.isTest}
				if test.live != "" {
					gate.Replay = []string{f.journal(firstGate, test.live).Name()}
				}

				plan, err := NewRestorePlan(t.Context(), &f.choice, gate)
				t.Cleanup(plan.Close)
				if test.want == refused {
					if err == nil || !strings.Contains(err.Error(), "--timeline") || !strings.Contains(err.Error(), "--no-changes") {
						t.Errorf("got %v, want a refusal that names --timeline and --no-changes", err)
					}
					return
				}

				check(t, err)
				complete, copies := plan.OpenJournals(t.Context())
				if got := entriesOf(t, append(complete, copies...)); got != test.want {
					t.Errorf("the restore replays %q, want %q", got, test.want)
				}
				f.expectWarning(test.says)
			})
		}
	}
}

func TestEmptyJournalDoesNotRequireTimelineFlag(t *testing.T) {
	f := newJournalFixture(t)
	f.copy(firstGate, "")
	f.choice.File = filepath.Join(f.output.Dir, "manual.backup")
	f.expect()
	f.expectWarning("is left out")
}

func TestReplayCanBeStoppedAtGivenChangeFile(t *testing.T) {
	f := newJournalFixture(t)
	f.backUp(firstGate, "1")
	named := f.copy(firstGate, "12")
	f.copy(firstGate, "123")

	f.choice.File = filepath.Join(f.output.Dir, "gate-a-20260105T000100Z-aaaaaaaaaaaa.backup.age")
	plan, err := f.plan(RestoreOptions{NoChanges: true, Replay: []string{named}})
	check(t, err)
	if _, copies := plan.OpenJournals(t.Context()); entriesOf(t, copies) != "12" {
		t.Error("the restore does not replay exactly the entries up to the named piece")
	}
}

// A test restore ran while the gate was down. The test restore's timeline is therefore the latest, and does not overlap with the
// gate's. A real restore must not choose that timeline automatically.
func TestTimelineOfTestRestoreIsNotChosenAutomatically(t *testing.T) {
	f := newJournalFixture(t)
	f.backUp(firstGate, "1")
	f.backUp(laterGate, "9")

	for _, served := range [][]string{{firstGate.Timeline}, nil} { // nil means that the machine is lost
		if _, err := f.plan(RestoreOptions{ServedTimelines: served}); err == nil || !strings.Contains(err.Error(), "--timeline") {
			t.Errorf("having served %q: got %v, want a refusal that names --timeline", served, err)
		}
	}

	// The weekly test restore runs unattended and without a live journal, so it must not require a choice.
	_, err := f.plan(RestoreOptions{IsTestRestore: true})
	check(t, err)

	// The operator need not choose a timeline in two cases: the gate ran on the latest timeline, or the gate's timeline has no
	// backup yet. The second case arises just after a restore.
	for _, served := range []string{laterGate.Timeline, "cccccccccccc"} {
		_, err := f.plan(RestoreOptions{ServedTimelines: []string{served}})
		check(t, err)
	}
}

// Backups from earlier releases have no timeline in their names.
func TestRestoreOfLegacyBackupDoesNotIgnoreJournal(t *testing.T) {
	f := newJournalFixture(t)
	f.copy(firstGate, "1")
	f.choice.BackupDir = f.output.Dir
	f.output.Dir = t.TempDir()
	check(t, os.WriteFile(filepath.Join(f.output.Dir, "gate-a-20260101T000000Z.backup"), nil, 0o600))
	f.expectRefusal("--no-changes")
}
