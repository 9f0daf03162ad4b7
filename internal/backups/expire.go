package backups

import (
	"context"
	"errors"
	"slices"

	"github.com/dcann/dcann/registry"
)

// This file removes the files that have expired under --keep. Removing them matters, because old files hold data that holders
// have since erased. A failed removal is only a warning, so that it never fails a backup.

// maxFailedRemovals is the number of failed removals after which a run gives up. A bucket that rejects this many would probably
// reject all the remaining files too, and there may be thousands.
const maxFailedRemovals = 20

// minKeepBefore is the minimum number of backups to keep until a new one is complete. One is not enough, because retention reads
// only file names and cannot know whether the newest backup is corrupt.
const minKeepBefore = 2

// expireBefore frees space before a backup, and returns the paths of the removed backups. It applies the current --keep as if the
// last complete backup had just been made, but keeps at least minKeepBefore. It drops the removed backups from earlier.files.
func (j job) expireBefore(ctx context.Context, earlier *series, expected BackupMetadata) []string {
	own, _ := earlier.split(expected.Timeline)
	last, found := lastComplete(own, expected.Index, j.Now())
	if !found || j.Keep == 0 {
		return nil
	}

	// Retry only briefly: the server is waiting, and times out after two minutes.
	if b, inBucket := j.store.(*bucket); inBucket {
		impatient := *b
		impatient.retryFor = minRetry
		j.store = &impatient
	}

	others := slices.DeleteFunc(own, func(b Backup) bool { return b.Name == last.Name })
	removed := j.removeBackups(ctx, expired(others, last, max(j.Keep, minKeepBefore)))
	earlier.files = slices.DeleteFunc(earlier.files, func(b Backup) bool { return slices.Contains(removed, b.Path()) })

	// In a bucket, leave the change files for later, because removing a week's worth takes minutes.
	if len(removed) > 0 && !last.IsInBucket() {
		removed = append(removed, j.expireSmallFiles(ctx, last)...)
	}
	return removed
}

// expireAfter applies retention after a new backup, and returns the paths of the removed backups.
func (j job) expireAfter(ctx context.Context, newest savedBackup) []string {
	own, others := newest.earlier.split(newest.result.Timeline)
	warnings := newest.earlier.clockWarnings(j.Now())
	if i := slices.IndexFunc(own, newest.isBehind); i >= 0 {
		warnings = append(warnings, "this backup has fewer entries than the earlier "+own[i].Path()+
			", which therefore stays. If the node was put back to older files, it has lost writes: stop it, and run dcann restore")
	}
	if j.Keep > 0 {
		warnings = append(warnings, newest.earlier.timelineWarnings(newest.result, others)...)
	}
	for _, warning := range warnings {
		j.Say("WARNING: %s", warning)
	}

	removed := j.removeBackups(ctx, expired(own, newest.Backup, j.Keep))
	return append(removed, j.expireSmallFiles(ctx, newest.Backup)...)
}

// expireSmallFiles removes the change files that the remaining backups do not need. It handles the change files of both a
// registry and a gate's revocation journal. It returns the paths of any backups that it removes along with them.
func (j job) expireSmallFiles(ctx context.Context, newest Backup) []string {
	isGate := j.source.ExpiredChangeFiles != nil
	isRegistry := newest.Index > 0
	if j.Keep == 0 || !isGate && !isRegistry {
		return nil
	}

	files, err := j.store.list(ctx, "", "")
	if err != nil {
		j.Say("WARNING: no further files expire in this run: %v", err)
		return nil
	}
	if isRegistry {
		return j.expireRegistryFiles(ctx, files, newest)
	}

	old := j.source.ExpiredChangeFiles(ParseJournalChangeFiles(files), parseBackups(files), newest)
	if removed := j.remove(ctx, FilesOf(old)); len(removed) > 0 {
		j.Say("removed the journals' change files from before the oldest backup: %d", len(removed))
	}
	return nil
}

// remove deletes files, and returns the paths of the deleted ones. It logs a warning if any remain.
func (j job) remove(ctx context.Context, files []File) (removed []string) {
	var refusals []error
	for _, f := range files {
		err := j.store.remove(ctx, f.Name)
		if err == nil {
			removed = append(removed, f.Path())
			continue
		}

		refusals = append(refusals, err)
		if len(refusals) == maxFailedRemovals || errors.Is(err, registry.Unavailable) || ctx.Err() != nil {
			break
		}
	}

	if len(refusals) > 0 {
		j.Say("WARNING: old files stay until a later run can remove them: %d. The first failure: %v",
			len(files)-len(removed), refusals[0])
	}
	return removed
}

func (j job) removeBackups(ctx context.Context, backups []Backup) []string {
	removed := j.remove(ctx, FilesOf(backups))

	var companions []File
	for _, b := range backups {
		if !slices.Contains(removed, b.Path()) {
			continue
		}
		j.Say("removed the older backup %s", b.Path())
		if b.hasCompanion {
			companions = append(companions, File{Name: b.Name + string(b.Condition), store: j.store})
		}
	}
	j.remove(ctx, companions)
	return removed
}

// expireRegistryFiles removes this node's change files that end before its oldest backup. Once the node has --keep good backups,
// the function also removes the backups and change files of former cluster members, if they precede that oldest backup. It
// returns the paths of the removed backups.
func (j job) expireRegistryFiles(ctx context.Context, files []File, newest Backup) []string {
	backups := slices.DeleteFunc(parseBackups(files), func(b Backup) bool { return b.Timeline != newest.Timeline })
	changes := slices.DeleteFunc(parseChanges(files), func(f ChangeFile) bool { return f.Timeline != newest.Timeline })

	oldest, good := oldestOwn(backups, newest)
	backups = slices.DeleteFunc(backups, func(b Backup) bool { return b.Index > oldest.Index || !b.Time.Before(oldest.Time) })
	changes = slices.DeleteFunc(changes, func(f ChangeFile) bool { return f.Last >= oldest.Index })

	var members []string
	if good >= j.Keep && len(backups)+len(changes) > 0 {
		members = j.members()
	}
	hasLeft := func(series string) bool {
		return slices.Contains(members, newest.Series) && !slices.Contains(members, series)
	}

	removed := j.removeBackups(ctx, slices.DeleteFunc(backups, func(b Backup) bool { return !hasLeft(b.Series) }))

	var unneeded []File
	for _, f := range changes {
		if f.Series == newest.Series || hasLeft(f.Series) {
			unneeded = append(unneeded, f.File)
		}
	}
	if gone := j.remove(ctx, unneeded); len(gone) > 0 {
		j.Say("removed the change files from before the oldest backup: %d", len(gone))
	}
	return removed
}

// oldestOwn examines the backups of the node that made the newest backup. It returns the oldest one that change files can build
// on, and the number of good ones.
func oldestOwn(backups []Backup, newest Backup) (oldest Backup, good int) {
	oldest = newest
	for _, b := range slices.Backward(backups) {
		if b.Series != newest.Series || b.Index == 0 {
			continue
		}
		if b.Index <= oldest.Index {
			oldest = b
		}
		if b.Condition == Good {
			good++
		}
	}
	return oldest, good
}

// The method members returns the series names of the cluster's current nodes, or nil if they are unknown.
func (j job) members() []string {
	members, err := j.source.Members()
	if err != nil {
		j.Say("WARNING: the files of removed nodes do not expire in this run, because the members are unknown: %v", err)
		return nil
	}

	for i, name := range members {
		members[i] = safeName(name)
	}
	return members
}
