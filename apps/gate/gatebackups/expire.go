package gatebackups

import (
	"slices"
	"time"

	"github.com/dcann/dcann/internal/backups"
)

// ExpiredChangeFiles returns the change files that may be deleted. The current timeline and series are those of the newest
// backup.
//
// A file in the current timeline expires if no restore needs it, and it is older than that timeline's oldest backup in the
// current series. The files of any other timeline expire together. They do so once that timeline has no backups left, and all of
// them are older than the provider's oldest backup.
func ExpiredChangeFiles(changeFiles []changeFile, keptBackups []backups.Backup, newestBackup backups.Backup) []changeFile {
	owner := backups.SeriesOwner(newestBackup.Series)
	oldestOfSeries := newestBackup.Time
	oldestOfOwner := newestBackup.Time
	inUse := map[string]bool{newestBackup.Timeline: true}
	for _, b := range slices.Backward(keptBackups) {
		if backups.SeriesOwner(b.Series) != owner {
			continue
		}
		inUse[b.Timeline] = true
		if b.Time.After(newestBackup.Time) {
			continue
		}

		oldestOfOwner = b.Time
		if b.Series == newestBackup.Series && b.Timeline == newestBackup.Timeline {
			oldestOfSeries = b.Time
		}
	}

	changeFiles = backups.FilterJournalChangeFiles(changeFiles, func(p changeFile) bool { return p.Owner == owner })
	for _, p := range changeFiles {
		if !p.Time.Before(oldestOfOwner) {
			inUse[p.Timeline] = true
		}
	}

	old := backups.FilterJournalChangeFiles(changeFiles, func(p changeFile) bool { return !inUse[p.Timeline] })
	own := backups.FilterJournalChangeFiles(changeFiles, func(p changeFile) bool { return p.Timeline == newestBackup.Timeline })
	for _, ofJournal := range byJournal(own) {
		old = append(old, unneededChangeFiles(ofJournal, oldestOfSeries)...)
	}
	return old
}

// unneededChangeFiles returns the change files of one journal that are older than cutoff. It omits the files that a restore would
// read, and those that a kept file builds on. A journal's last copy thus never expires. That is intended, because file names do
// not show whether the journal's gate is still in use.
func unneededChangeFiles(changeFiles []changeFile, cutoff time.Time) []changeFile {
	tree := linkChangeFiles(changeFiles)
	kept := backups.FilterJournalChangeFiles(tree.changeFiles, func(p changeFile) bool { return !p.Time.Before(cutoff) })
	kept = append(kept, backups.NewestFilePerJournalBranch(tree.changeFiles)...)

	needed := map[string]bool{}
	for _, last := range kept {
		for p := range tree.before(last.End) {
			if needed[p.Name] {
				break
			}
			needed[p.Name] = true
		}
	}
	for _, p := range kept {
		needed[p.Name] = true
	}

	return backups.FilterJournalChangeFiles(changeFiles, func(p changeFile) bool { return p.Time.Before(cutoff) && !needed[p.Name] })
}
