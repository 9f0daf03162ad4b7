package operatorcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/backupflags"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/restore"
)

// compareWithBackups returns an error if the backups may contain writes that would be lost by recovering from the surviving node.
func compareWithBackups(ctx context.Context, a *program.Session, where settings.BackupSettings, config node.Config,
	survivor node.SurvivorInfo) error {
	if node.IsBehindItsBackups(config, restore.CurrentTimelineID(survivor.Timelines)) {
		return errors.New("nothing was changed, because this node has seen backups with writes that it lacks. " +
			"Run dcann cluster reset and dcann restore. To lose those writes, or if they are from a test restore, add --ignore-backups")
	}
	if where.Dir == "" {
		a.Say("WARNING: the setting backup-dir is not set, so this node was not compared with the backups. Before you start it, "+
			"run dcann backup list DIR: the name of a change file ends with its last Raft index and term. "+
			"If one is past index %d or term %d, use dcann cluster reset and dcann restore instead", survivor.Index, survivor.Term)
		return nil
	}

	in := backups.Input{Env: backupflags.NewBackupEnv(a, where)}
	defer in.Close()
	catalog, err := in.ListBackups(ctx, where.Dir)
	if err != nil {
		return fmt.Errorf("nothing was changed, because the backups may have writes that this node lacks: %w. "+
			"Remove the cause. Only if the backups are gone, add --ignore-backups", err)
	}

	files := catalog.FilterBySeriesPrefix(backups.RegistrySeriesName(survivor.Country, ""))
	timelines := files.Timelines()
	if t, found := timelineAhead(timelines, survivor); found {
		return fmt.Errorf("nothing was changed, because %s has writes that this node lacks: the node ends at Raft index %d of term %d, "+
			"and the timeline %s reaches index %d. Recover a more up-to-date node, or run dcann cluster reset and dcann restore "+
			"on each voter. To lose those writes, or if they are from a test restore, add --ignore-backups",
			catalog, survivor.Index, survivor.Term, t, t.Index)
	}

	if b, found := lastStaleBackup(files, backups.RegistrySeriesName(survivor.Country, config.Name)); found {
		return fmt.Errorf("nothing was changed, because the stale backup %s may have writes that this node lacks. "+
			"dcann restore --rehearse prints the index that the backups reach. If that is above %d, restore them. "+
			"Otherwise add --ignore-backups", b.Path(), survivor.Index)
	}

	if len(timelines) == 0 {
		a.Say("WARNING: %s has no backup of this registry, so there was nothing to compare this node with", catalog)
	}
	return nil
}

// lastStaleBackup returns another node's stale backup, if it is newer than every non-stale backup. The name of a stale backup has
// no Raft index, so the backup cannot be compared with the surviving node's state.
func lastStaleBackup(files backups.Catalog, ownSeries string) (_ backups.Backup, found bool) {
	for _, b := range slices.Backward(files.Backups) {
		if b.Condition != backups.Stale {
			break
		}
		if b.Series != ownSeries {
			return b, true
		}
	}
	return backups.Backup{}, false
}

// timelineAhead returns a timeline whose backups have entries that the surviving node lacks. As in Raft, a timeline with a higher
// term is ahead even if its index is lower. Two kinds of timeline are ignored: ancestors of the node's own timeline, and
// timelines whose backups are older than those of its own.
func timelineAhead(timelines []backups.Timeline, survivor node.SurvivorInfo) (_ backups.Timeline, found bool) {
	own := restore.CurrentTimelineID(survivor.Timelines)
	lineage := restore.TimelineIDs(survivor.Timelines)

	for _, t := range slices.Backward(timelines) {
		replaced := t.ID != own && slices.Contains(lineage, t.ID)
		further := t.Index > survivor.Index || t.Term > survivor.Term

		// An unrelated timeline whose backups record no Raft term cannot be compared, so assume that it is ahead. Do not assume
		// this if the surviving node has recorded no timelines, because the node may have crashed soon after a restore. Such a
		// node is compared by index and term alone.
		incomparable := t.ID != own && t.ID != "" && t.Term == 0 && len(lineage) > 0
		if !replaced && (further || incomparable) {
			return t, true
		}
		if t.ID == own {
			break
		}
	}
	return backups.Timeline{}, false
}
