package gatebackups

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/text"
)

// This file chooses the stored revocation journals that a gate's restore replays.

// journals holds the revocation journals that a restore may replay. A journal can be a local file, or a chain of change files. A
// "plain copy" is a local file that was copied from a journal with a tool such as rsync. The zero value is empty.
type journals struct {
	Live []*os.File // the gates' own journal files, and plain copies that the operator has named

	changeFiles []changeFile
	// The field "skipped" lists the old journal branches (see the type branch) that cannot be decrypted. Each is identified by
	// the path of its last change file.
	skipped    []string
	backupTime time.Time // zero if the backup's name has no date
}

// isLive reports whether one of the files in js.Live already has all journal entries up to the end of the change file p.
func (js *journals) isLive(p changeFile) bool {
	return slices.ContainsFunc(js.Live, func(f *os.File) bool {
		id, err := ReadJournalIDFrom(f)
		return err == nil && id == p.Journal && isIn(p.End, f)
	})
}

// The method lacking returns one change file for each journal that is missing from js. A journal is present if js has one of its
// change files, or if js.Live contains all its entries. The given change files must belong to one timeline.
func (js *journals) lacking(changeFiles []changeFile) (lacked []changeFile) {
	for _, ofJournal := range byJournal(changeFiles) {
		added := slices.ContainsFunc(js.changeFiles, func(p changeFile) bool { return p.JournalOrigin == ofJournal[0].JournalOrigin })
		if !added {
			lacked = append(lacked, slices.DeleteFunc(backups.NewestFilePerJournalBranch(ofJournal), js.isLive)...)
		}
	}
	return backups.NewestFilePerJournalAndTimeline(lacked)
}

func (js *journals) add(changeFiles []changeFile) {
	js.changeFiles = append(js.changeFiles, changeFiles...)
	slices.SortStableFunc(js.changeFiles, backups.CompareJournalChangeFiles)
}

// addNamed adds the change file at the given location, which must be in the catalog, and all earlier change files of the same
// journal and timeline. If withLater is set, it adds the later ones too.
func (js *journals) addNamed(c backups.Catalog, location string, withLater bool) error {
	i := slices.IndexFunc(c.JournalChanges, func(p changeFile) bool { return p.Name == path.Base(location) })
	if i < 0 {
		return backups.Usagef("--replay: %s has no file %s: dcann backup list shows what it has", c, path.Base(location))
	}

	named := c.JournalChanges[i]
	js.add(backups.FilterJournalChangeFiles(c.JournalChanges, func(p changeFile) bool {
		return p.JournalOrigin == named.JournalOrigin && (withLater || backups.CompareJournalChangeFiles(p, named) <= 0)
	}))
	return nil
}

// datedCopyName matches the file names of plain journal copies: those that releases up to 0.19.0 wrote, and dated copies that
// operators made with rsync.
var datedCopyName = regexp.MustCompile(`^journal-\d{4}-?\d\d-?\d\d`)

func changeFilesOf(c backups.Catalog, timeline string) []changeFile {
	return backups.FilterJournalChangeFiles(c.JournalChanges, func(p changeFile) bool { return p.Timeline == timeline })
}

// replayFlags returns the --replay flags that would add timeline t's missing journal entries to js, or "" if none are missing.
func (js *journals) replayFlags(c backups.Catalog, t backups.Timeline) string {
	var flags []string
	for _, p := range js.lacking(changeFilesOf(c, t.ID)) {
		flags = append(flags, "--replay "+text.ShellQuote(p.Path()))
	}
	return strings.Join(flags, " ")
}

const leftOutWarning = "WARNING: a journal of the timeline %s is left out. If that gate served your customers, add %s"

// addOwnJournals is used instead of addJournals when the backup's name has no timeline. It adds the journals of the timeline
// given by --timeline. Without that flag, it adds the journals of the timelines that the gate has run on ("served").
//
// Without --timeline, it fails if another timeline has entries that js lacks. Only the operator knows whether those entries come
// from a test restore or from a gate whose machine was lost. The failure is only a warning if "served" is empty and
// changesNothing is set. The caller sets changesNothing for a test restore, or when it only prints the plan.
func addOwnJournals(ch *backups.RestoreSelector, c backups.Catalog, served []string, changesNothing bool, js *journals) error {
	own := served
	if ch.Timeline != "" {
		own = []string{ch.Timeline}
	}

	all := c.JournalTimelines()
	others := slices.DeleteFunc(slices.Clone(all), func(t backups.Timeline) bool { return slices.Contains(own, t.ID) })
	if ch.Timeline != "" && len(others) == len(all) && !slices.Contains(served, ch.Timeline) {
		return backups.Usagef("--timeline is %.30q, which no file beside the backup or in backup-dir has: "+
			"dcann backup list shows them", ch.Timeline)
	}
	js.add(backups.FilterJournalChangeFiles(c.JournalChanges, func(p changeFile) bool { return slices.Contains(own, p.Timeline) }))

	others = slices.DeleteFunc(others, func(t backups.Timeline) bool { return js.replayFlags(c, t) == "" })
	lacksEntries := func(t backups.Timeline) bool {
		return slices.ContainsFunc(changeFilesOf(c, t.ID), func(p changeFile) bool { return hasEntries(p) && !js.isLive(p) })
	}
	if ch.Timeline == "" && slices.ContainsFunc(others, lacksEntries) {
		if len(served) > 0 || !changesNothing {
			return unknownTimelinesError(others, served)
		}
		ch.Say("WARNING: the backup's name has no timeline, so a real restore needs --timeline or --no-changes")
	}
	for _, t := range others {
		ch.Say(leftOutWarning, t, js.replayFlags(c, t))
	}
	return nil
}

func unknownTimelinesError(others []backups.Timeline, served []string) error {
	choose := "Add --timeline with the ID of the gate that served your customers, to repeat its revocations and erasures"
	if len(served) > 0 {
		choose += " (this gate has served " + served[len(served)-1] + ")"
	}
	return fmt.Errorf("nothing was restored, because the backup's name has no timeline, and these stored journals may be "+
		"from your gate or from a test restore: %s. %s. To leave out all stored journals, add --no-changes", backups.FormatTimelines(others), choose)
}

// addJournals adds the journals of the backup's timeline to js. If another timeline has entries that are newer than the backup,
// the operator must choose whether to replay them. File names do not show whether such entries come from a test restore, or from
// a real gate whose revocations must be kept.
func addJournals(ch *backups.RestoreSelector, plan backups.RestorePlan, b backups.Backup, js *journals) error {
	warnOfPlainCopies(plan.Catalog, ch.Env)
	c := plan.Catalog.FilterBySeriesPrefix(plan.Timeline.Owner)
	js.backupTime = b.Time
	js.add(changeFilesOf(c, plan.Timeline.ID))

	var undecided []backups.Timeline
	var replay []string
	for _, t := range c.JournalTimelines() {
		flags := js.replayFlags(c, t)
		hasBackup := slices.ContainsFunc(c.Backups, func(b backups.Backup) bool { return b.Timeline == t.ID })
		follows := !t.First.Before(plan.Timeline.Last)

		switch {
		case flags == "", t.Last.Before(b.Time):
		case ch.Timeline != "":
			ch.Say(leftOutWarning, t, flags)
		case follows || t.HasData || !hasBackup:
			undecided = append(undecided, t)
			replay = append(replay, flags)
		}
	}

	if len(undecided) > 0 {
		return undecidedError(b, undecided, strings.Join(replay, " "))
	}
	return nil
}

// undecidedError returns an error that tells the operator which arguments include the other timelines, and which exclude them.
func undecidedError(b backups.Backup, others []backups.Timeline, replay string) error {
	without := "--timeline " + b.Timeline
	with := without + " " + replay
	if b.Timeline == "" { // the backup is from an earlier release
		without = "--no-changes, and " + text.ShellQuote(b.Path()) + " as SOURCE,"
		with = replay
	}

	return fmt.Errorf("another timeline has a journal from after the backup: %s. "+
		"If that was a test restore, repeat the command with %s to leave out its revocations and erasures. "+
		"If that gate served your customers, repeat the command with %s", backups.FormatTimelines(others), without, with)
}

// warnOfPlainCopies warns about each unencrypted copy of a journal, if that journal has no change files. Release 0.14.0 wrote
// such copies, for example. A restore does not select these copies automatically, because they do not say which provider they
// belong to.
func warnOfPlainCopies(c backups.Catalog, env backups.Env) {
	stored := byJournal(c.JournalChanges)
	for _, f := range c.UnencryptedJournalCopies() {
		if id, err := ReadJournalID(f.Path()); err != nil || stored[id] == nil {
			env.Say("WARNING: the restore does not pick the plain copy %s, which last grew at %s. If it is your gate's journal, "+
				"name it with --replay", f.Path(), f.Modified.Format(time.RFC3339))
		}
	}
}

// ReadJournalID returns the ID of the revocation journal at journalPath.
func ReadJournalID(journalPath string) (string, error) {
	journal, err := os.Open(journalPath)
	if err != nil {
		return "", err
	}
	defer journal.Close()
	return ReadJournalIDFrom(journal)
}
