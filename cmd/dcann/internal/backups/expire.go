package backups

import (
	"context"
	"slices"
)

// This file removes what --keep lets go after a backup. Old files hold data that people have since erased.

// expire returns the paths of the removed backups.
func (j job) expire(ctx context.Context, newest savedBackup) ([]string, error) {
	own, others := newest.earlier.split(newest.result.History)
	warnings := newest.earlier.clockWarnings(j.session.Now())
	if i := slices.IndexFunc(own, newest.isBehind); i >= 0 {
		warnings = append(warnings, "this backup has fewer entries than the earlier "+own[i].Path()+
			", which therefore stays. If the node was put back to older files, it has lost writes: stop it, and run dcann restore")
	}
	if j.keep > 0 {
		warnings = append(warnings, newest.earlier.timelineWarnings(newest.result, others)...)
	}
	for _, warning := range warnings {
		j.session.Say("WARNING: %s", warning)
	}

	removed, err := j.removeBackups(ctx, expired(own, newest.Backup, j.keep))
	switch {
	case err != nil || j.keep == 0:
		return removed, err
	case j.source.SaveJournal != nil:
		return removed, j.expirePieces(ctx, newest.Backup)
	case newest.Index == 0:
		return removed, nil
	}

	ofFormerMembers, err := j.expireRegistryFiles(ctx, newest.Backup)
	return append(removed, ofFormerMembers...), err
}

func (j job) removeBackups(ctx context.Context, backups []Backup) ([]string, error) {
	removed := []string{}
	for _, b := range backups {
		if err := j.store.remove(ctx, b.Name); err != nil {
			return nil, err
		}
		if b.hasCompanion {
			if err := j.store.remove(ctx, b.Name+string(b.Condition)); err != nil {
				return nil, err
			}
		}

		j.session.Say("removed the older backup %s", b.Path())
		removed = append(removed, b.Path())
	}
	return removed, nil
}

// expireRegistryFiles removes the change files that end before this node's oldest backup. Once the node has --keep good backups,
// it does the same with all files of nodes that have left the cluster. It returns the paths of the removed backups.
func (j job) expireRegistryFiles(ctx context.Context, newest Backup) ([]string, error) {
	files, err := j.store.list(ctx, "", "")
	if err != nil {
		return nil, err
	}
	backups := slices.DeleteFunc(parseBackups(files), func(b Backup) bool { return b.Timeline != newest.Timeline })
	changes := slices.DeleteFunc(parseChanges(files), func(f ChangeFile) bool { return f.Timeline != newest.Timeline })

	oldest, good := oldestOwn(backups, newest)
	backups = slices.DeleteFunc(backups, func(b Backup) bool { return b.Index > oldest.Index || !b.Time.Before(oldest.Time) })
	changes = slices.DeleteFunc(changes, func(f ChangeFile) bool { return f.Last >= oldest.Index })

	var members []string
	if good >= j.keep && len(backups)+len(changes) > 0 {
		members = j.members()
	}
	hasLeft := func(series string) bool {
		return slices.Contains(members, newest.Series) && !slices.Contains(members, series)
	}

	removed, err := j.removeBackups(ctx, slices.DeleteFunc(backups, func(b Backup) bool { return !hasLeft(b.Series) }))
	if err != nil {
		return nil, err
	}

	changes = slices.DeleteFunc(changes, func(f ChangeFile) bool { return f.series != newest.Series && !hasLeft(f.series) })
	for _, f := range changes {
		if err := j.store.remove(ctx, f.Name); err != nil {
			return nil, err
		}
	}
	if len(changes) > 0 {
		j.session.Say("removed the change files from before the oldest backup: %d", len(changes))
	}
	return removed, nil
}

// oldestOwn returns the first backup of newest's node that change files can follow, and the number of that node's good backups.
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

// members returns the series of the cluster's present nodes, or nil if they are unknown.
func (j job) members() []string {
	members, err := j.source.Members()
	if err != nil {
		j.session.Say("WARNING: the files of removed nodes do not expire in this run, because the members are unknown: %v", err)
		return nil
	}

	for i, name := range members {
		members[i] = safeName(name)
	}
	return members
}
