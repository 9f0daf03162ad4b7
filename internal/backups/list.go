package backups

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/backups/lastbackup"
)

// ListEntry describes one file in the output of "dcann backup list".
type ListEntry struct {
	Kind     string    `json:"kind"` // "backup", "changes" or "journal"
	Time     time.Time `json:"time"`
	Path     string    `json:"file"`
	Timeline string    `json:"timeline,omitzero"`

	Condition BackupHealth `json:"mark,omitzero"`
	// Noncurrent is true if the file was deleted or overwritten, but the bucket still has this version.
	Noncurrent bool `json:"noncurrent,omitzero"`
}

func (f File) listed(kind string, made time.Time, timeline string) ListEntry {
	return ListEntry{Kind: kind, Time: made, Path: f.Path(), Timeline: timeline, Noncurrent: f.version != ""}
}

// EntriesForDisplay returns the files to show to the operator, oldest first. It includes all backups and all plain copies of revocation
// journals. Of the change files, it includes only the last for each node or journal in each timeline.
func (c Catalog) EntriesForDisplay() []ListEntry {
	all := []ListEntry{}
	for _, b := range c.Backups {
		listed := b.listed("backup", b.Time, b.Timeline)
		listed.Condition = b.Condition
		all = append(all, listed)
	}

	last := map[string]ChangeFile{}
	for _, f := range c.Changes {
		if key := f.Series + " " + f.Timeline; f.Last >= last[key].Last {
			last[key] = f
		}
	}
	for _, f := range last {
		all = append(all, f.listed("changes", f.Time, f.Timeline))
	}

	for _, p := range NewestFilePerJournalAndTimeline(c.JournalChanges) {
		all = append(all, p.listed("journal", p.Time, p.Timeline))
	}
	for _, f := range c.UnencryptedJournalCopies() {
		all = append(all, f.listed("journal", f.Modified, ""))
	}

	slices.SortFunc(all, func(a, b ListEntry) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Path, b.Path)) })
	return all
}

// NewestBackupPath returns the path of the backup that a restore would try first in the given timeline. An empty timelineID selects
// the latest one. Only good and extra backups count, and only if they are not dated in the future.
func (c Catalog) NewestBackupPath(env Env, timelineID string) (string, error) {
	c.Backups = slices.DeleteFunc(slices.Clone(c.Backups), func(b Backup) bool {
		usable := b.Condition == Good || b.Condition == Extra
		return !usable || lastbackup.IsInFuture(b.Time, env.Now())
	})
	if len(c.Backups) == 0 {
		return "", fmt.Errorf("%s has no good backup: dcann backup list without --newest shows what it has", c)
	}

	plan, err := c.PlanRestore(RestoreTarget{Timeline: timelineID, Now: env.Now()})
	if err != nil {
		return "", Usagef("%w", err)
	}

	for _, b := range slices.Backward(c.Backups) {
		if timelineID == "" && b.Timeline != plan.Timeline.ID {
			env.Say("WARNING: an earlier timeline ends with %s. Take that backup if the server has lost its data since, "+
				"and was not restored", b.Path())
			break
		}
	}
	return plan.Backups[0].Path(), nil
}
