package restore

// This file compares the files of a restore with those in the node's backup-dir.

import (
	"context"
	"fmt"
	"path"
	"time"

	"github.com/dcann/dcann/internal/backups"
)

// checkBackupDir returns an error if backup-dir holds writes that are missing from the files chosen for the restore. A restore
// never adds those writes by itself, because each voter may have different files, and all voters must reach the same state. For a
// test restore or PrintPlan, which lose nothing, checkBackupDir only warns.
//
// The argument "given" describes how far the chosen files reach. The argument "listed" holds any files that the restore has
// already considered.
func (r *Restore) checkBackupDir(ctx context.Context, given backups.Timeline, listed backups.Catalog) error {
	if !r.Until.IsZero() && !given.Last.Before(r.Until) {
		return nil
	}
	stored := r.ListExtraFilesInBackupDir(ctx, listed)
	if r.File != "" && r.BackupDir == backups.ParentLocation(r.File) { // ListExtraFilesInBackupDir skips the backup's directory
		stored = r.listBeside(ctx)
	}

	later, timeline, continues := r.findLater(given, stored.FilterBySeriesPrefix(given.Owner+"-"))
	if later == "" {
		return nil
	}

	take := "add --changes " + r.BackupDir
	if r.File != "" && !continues {
		take = "name " + r.BackupDir + " in place of this backup"
	}
	advice := fmt.Sprintf("backup-dir has later changes, such as %s. ", later)
	if timeline != given.ID && r.Timeline == "" {
		advice += fmt.Sprintf("That file is from another timeline: if a test copy wrote it, add --timeline %s to leave it out. ", given.ID)
	}
	advice += fmt.Sprintf("To restore them too, %s. Every voter needs the same files, so first collect those of all voters, "+
		"and reset any that you have restored. To lose them, add --ignore-backup-dir", take)

	if r.PlanOnly || r.Trust.IsTestRestore {
		r.Say("WARNING: %s", advice)
		return nil
	}
	return fmt.Errorf("nothing was restored, because %s", advice)
}

// findLater returns the path and timeline of a stored file with writes that the chosen files lack. The path is "" if there is no
// such file. The result "continues" is true if all such writes are in change files of the chosen timeline.
func (r *Restore) findLater(given backups.Timeline, stored backups.Catalog) (later, timeline string, continues bool) {
	// Raft indexes cannot be compared across timelines, and a stale backup's name has none. Such files are compared by time.
	isDatedLater := func(timeline string, made time.Time) bool {
		isChosen := r.Timeline == "" || r.Timeline == timeline
		isWanted := r.Until.IsZero() || !made.After(r.Until)
		return isChosen && isWanted && made.After(given.Last)
	}

	reach := given.Index
	for _, f := range stored.Changes {
		switch {
		case f.Timeline != given.ID && isDatedLater(f.Timeline, f.Time):
			return f.Path(), f.Timeline, false
		case f.Timeline == given.ID && f.Last > reach:
			later = f.Path()
			reach = f.Last
		}
	}

	for _, b := range stored.Backups {
		isLater := b.Index > reach
		if b.Timeline != given.ID || b.Index == 0 {
			isLater = isDatedLater(b.Timeline, b.Time) && b.Name != path.Base(r.File)
		}
		if isLater {
			return b.Path(), b.Timeline, false
		}
	}
	return later, given.ID, true
}
