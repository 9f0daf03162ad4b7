package restore

import (
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/registry"
)

// backupQueue holds the backups that a restore has not tried yet. Its methods return an error when no option is left.
type backupQueue struct {
	env       backups.Env
	plan      backups.RestorePlan
	waiting   []backups.Backup // best first; never empty
	postponed map[string]bool  // the paths of backups that were already postponed (see backups.IsAbandonedForSubstitute)
	firstErr  error
}

func newBackupQueue(env backups.Env, plan backups.RestorePlan) *backupQueue {
	return &backupQueue{env: env, plan: plan, waiting: slices.Clone(plan.Backups), postponed: map[string]bool{}}
}

// The method head returns the next backup to try. It attaches the backup's substitutes, so that a download that keeps failing can
// be postponed in favour of a substitute. A backup is postponed only once, so its second attempt has no substitutes.
func (q *backupQueue) head() backups.Backup {
	b := q.waiting[0]
	if !q.postponed[b.Path()] {
		b.File = b.WithSubstitutes(backups.FilesOf(q.substitutes()))
	}
	return b
}

// The method substitutes returns the other waiting backups that can replace the first one without losing writes. With its change
// files, each of them reaches the highest Raft index of any waiting backup.
func (q *backupQueue) substitutes() []backups.Backup {
	var highest uint64
	for _, b := range q.waiting {
		highest = max(highest, b.Index)
	}
	if highest == 0 { // backups from earlier releases have no index, so their writes cannot be compared
		return nil
	}
	return slices.DeleteFunc(slices.Clone(q.waiting[1:]), func(b backups.Backup) bool { return q.plan.RaftIndexAfterReplay(b) < highest })
}

// skipHead advances to the next older backup, and reports whether there is one.
func (q *backupQueue) skipHead() bool {
	if len(q.waiting) == 1 {
		return false
	}
	q.waiting = q.waiting[1:]
	return true
}

// replaceHead switches to a substitute backup after the current one has failed.
func (q *backupQueue) replaceHead(failure error) error {
	failed := q.waiting[0]
	substitutes := q.substitutes()
	if q.firstErr == nil {
		q.firstErr = fmt.Errorf("%s: %w", failed.Path(), failure)
	}

	switch {
	case backups.IsAbandonedForSubstitute(failure):
		q.postponed[failed.Path()] = true
		substitutes = append(substitutes, failed)
	case errors.Is(failure, registry.Unavailable) && len(substitutes) > 0 && !q.postponed[failed.Path()]:
		return fmt.Errorf("%s: %w. No other backup was readable either", failed.Path(), failure)
	case len(substitutes) == 0:
		return fmt.Errorf("%w. No other backup there leads to the same recovery point", q.firstErr)
	}

	q.env.Say("WARNING: trying another backup in place of %s: %v", failed.Path(), failure)
	q.waiting = substitutes
	return nil
}

// replaceChanges handles a replay that failed after the given Raft index. If other files hold the same entries as the failed
// change file, the failed file is dropped. If not, the queue switches to a later backup, which ends after that index.
func (q *backupQueue) replaceChanges(index uint64, failure error) error {
	head := q.waiting[0]

	if bad, found := errors.AsType[*fileError](failure); found && !errors.Is(failure, registry.Unavailable) {
		without := q.plan
		without.Changes = slices.DeleteFunc(slices.Clone(without.Changes), func(f backups.ChangeFile) bool { return f.Path() == bad.Path })
		if without.RaftIndexAfterReplay(head) == q.plan.RaftIndexAfterReplay(head) {
			q.env.Say("WARNING: beginning anew with other change files in place of %v", bad)
			q.plan = without
			return nil
		}
	}

	later := slices.DeleteFunc(q.substitutes(), func(b backups.Backup) bool { return b.Index <= index })
	if index == 0 || len(later) == 0 { // index is 0 if the replay has not begun
		return failure
	}
	q.env.Say("WARNING: trying a later backup, because the change files after %s fail at Raft entry %d", head.Path(), index+1)
	q.waiting = later
	return nil
}
