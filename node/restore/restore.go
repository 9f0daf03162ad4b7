package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// Restore chooses, unpacks and replays a registry's backup files.
type Restore struct {
	*backups.RestoreSelector
	Country registry.Country // empty if unknown
	Changes []string         // additional directories or buckets with change files
	Trust   TrustConfig

	// NoChanges makes the restore of a named backup ignore the change files in the same directory.
	NoChanges bool

	// Unpack installs a backup, and returns the header of the final state. It calls the prepare callback on the unpacked state,
	// and leaves nothing behind if the unpacking or the callback fails.
	Unpack func(backup *backups.Reader, prepare func(*fsm.RestoringState, archive.Header) error) (archive.Header, error)

	// Progress reports how many change files have been applied, and what fraction of the Raft entries has been replayed.
	Progress func(done int, share float64)
}

// Run restores a backup, and the changes that follow it.
func (r *Restore) Run(ctx context.Context) (Result, error) {
	if r.File != "" {
		return r.restoreNamed(ctx)
	}
	return r.restoreChosen(ctx)
}

// install unpacks a backup, calls changesFor with the unpacked state, and replays the change files that it returns.
func (r *Restore) install(ctx context.Context, in *backups.Reader,
	changesFor func(*state.Store, archive.Header) ([]backups.ChangeFile, error)) (done Result, err error) {
	done.State, err = r.Unpack(in, func(st *fsm.RestoringState, h archive.Header) error {
		done.Backup = h
		files, err := changesFor(st.Store, h)
		if err != nil {
			return err
		}

		changes := replayer{restore: r, store: st, files: files, result: &done,
			postponed: map[string]bool{}, suspects: map[string]bool{}}
		return changes.run(ctx)
	})
	return done, err
}

// The method plan chooses the files to restore. A restore, a test restore and PrintPlan all use it.
func (r *Restore) plan(ctx context.Context) (backups.RestorePlan, error) {
	plan, err := r.PlanRestore(ctx, backups.RegistrySeriesName(r.Country, ""), r.Changes...)
	if err != nil {
		return plan, err
	}

	if err := r.LoadDecryptionKeys(); err != nil {
		return plan, err
	}
	if err := r.rankStaleBackups(ctx, &plan); err != nil {
		return plan, err
	}

	given := plan.Timeline
	given.Index = max(given.Index, plan.Backups[0].Index) // plan.Timeline uses file names; a stale backup's name has no index
	if err := r.checkBackupDir(ctx, given, plan.Catalog); err != nil {
		return plan, err
	}

	if len(r.KeyFiles) > 0 {
		plan.PreferEncryptedBackup()
	}
	return plan, nil
}

// rankStaleBackups ranks the recent stale backups by Raft index, like the other backups. A backup is stale if its node could not
// confirm that it was up to date. Such a node may have been far behind, or it may have been the last survivor, with more entries
// than any other node. A stale backup's file name has no Raft index, so rankStaleBackups reads the index from the header.
func (r *Restore) rankStaleBackups(ctx context.Context, plan *backups.RestorePlan) error {
	best := plan.Backups[0]
	for i, b := range plan.Backups {
		if b.Index > 0 || best.Index > 0 && b.Time.Before(best.Time) {
			continue
		}

		// If the same node later wrote change files, their names show which Raft index it reached. In that case the restore can
		// continue even if this backup's header is unreadable.
		wentOn := slices.ContainsFunc(plan.Changes, func(f backups.ChangeFile) bool { return f.Series == b.Series && f.Time.After(b.Time) })
		if wentOn {
			b.File = b.WithSubstitutes([]backups.File{best.File})
		}

		err := r.Read(ctx, b.File, func(in io.Reader) error {
			h, err := archive.ReadHeader(in)
			plan.Backups[i].Index = h.Index
			return err
		})
		if backups.IsAccessError(err) && !wentOn {
			return fmt.Errorf("%s may have the latest writes: %w. To restore without it, name another backup, and add --changes %s",
				b.Path(), err, r.Destination)
		}
		if err != nil {
			r.Say("WARNING: %s is passed over: %v", b.Path(), err)
		}
	}

	plan.SortBackupsByRaftIndex()
	return nil
}

// PrintPlan prints what Run would restore. It returns an error if the file names or the keys show that Run would fail.
func (r *Restore) PrintPlan(ctx context.Context) error {
	plan, err := r.plan(ctx)
	if err != nil {
		return err
	}

	queue := newBackupQueue(r.Env, plan)
	for {
		err := r.CheckCanDecrypt(ctx, queue.head().File)
		if err == nil {
			break
		}
		if err := queue.replaceHead(err); err != nil {
			return err
		}
	}
	chosen := queue.head()
	if err := r.tryKeysOnChanges(ctx, plan, chosen); err != nil {
		return err
	}

	oldest := slices.MinFunc(plan.Backups, func(a, b backups.Backup) int { return a.Time.Compare(b.Time) })
	if !r.Until.IsZero() && oldest.Time.After(r.Until) {
		return fmt.Errorf("the oldest backup, %s, is dated after --until: a restore works only if nothing was written in between",
			oldest.Path())
	}

	outline := plan.Summarise(r.Env, chosen, r.Until)
	if err := r.Print(outline); err != nil {
		return err
	}
	if !r.Until.IsZero() && chosen.Time.After(r.Until) {
		r.Say("this backup is dated after --until. If it has later writes, the restore will need an older one")
	}
	for _, t := range plan.Earlier {
		r.Say("the restore will check that this timeline continues the earlier one, %s", t)
	}

	if reach := plan.RaftIndexAfterReplay(chosen); reach < plan.Timeline.Index && !outline.RecoveryPoint.Equal(r.Until) {
		return fmt.Errorf("the change files have a gap after Raft entry %d, and the timeline goes on to entry %d: "+
			"add another node's directory with --changes", reach, plan.Timeline.Index)
	}
	return nil
}

// tryKeysOnChanges returns an error if a restore from b needs a change file that the keys cannot decrypt.
func (r *Restore) tryKeysOnChanges(ctx context.Context, plan backups.RestorePlan, b backups.Backup) error {
	noCost := func(backups.ChangeFile) int { return 0 }
	steps := backups.PlanChangeFileReplay(b.Index, plan.Changes, noCost)
	for len(steps) > 0 {
		step := steps[0]
		opened, err := r.firstOpened(ctx, step)
		if err != nil {
			return fmt.Errorf("%w. A restore would fail at this file", err)
		}
		if !r.Until.IsZero() && !opened.Time.Before(r.Until) {
			return nil
		}

		steps = steps[1:]
		if opened.Last != step[0].Last {
			steps = backups.PlanChangeFileReplay(opened.Last, plan.Changes, noCost)
		}
	}
	return nil
}

// firstOpened returns the first file that the keys can decrypt, or else the first error.
func (r *Restore) firstOpened(ctx context.Context, files []backups.ChangeFile) (_ backups.ChangeFile, firstErr error) {
	for _, f := range files {
		err := r.CheckCanDecrypt(ctx, f.File)
		if err == nil {
			return f, nil
		}
		if firstErr == nil {
			firstErr = fmt.Errorf("%s: %w", f.Path(), err)
		}
	}
	return backups.ChangeFile{}, firstErr
}

// restoreChosen restores the best usable backup. If a file fails, restoreChosen uses other files instead, provided that no data
// is lost.
func (r *Restore) restoreChosen(ctx context.Context) (Result, error) {
	plan, err := r.plan(ctx)
	if err != nil {
		return Result{}, err
	}

	queue := newBackupQueue(r.Env, plan)
	for {
		done, err := r.restoreBackup(ctx, queue.plan, queue.head())
		unpacked := done.Backup.Kind != ""

		switch {
		case err == nil || ctx.Err() != nil:
			return done, err
		case errors.Is(err, errTooLate):
			if !queue.skipHead() {
				return done, fmt.Errorf("%w. %s has none", err, plan.Catalog)
			}
			r.Say("this backup has writes from after --until, so the restore takes an older one")
			continue
		case unpacked:
			err = queue.replaceChanges(done.Index, err)
		case isFaultOfBackup(err):
			err = queue.replaceHead(err)
		}
		if err != nil {
			return done, err
		}
	}
}

// isFaultOfBackup reports whether err was caused by the backup file rather than by the data directory.
func isFaultOfBackup(err error) bool {
	_, badArchive := errors.AsType[*archive.DamagedError](err)
	return badArchive || errors.Is(err, backups.ErrDamaged) || errors.Is(err, backups.ErrNotEncrypted) || backups.IsAccessError(err)
}

func (r *Restore) restoreBackup(ctx context.Context, plan backups.RestorePlan, b backups.Backup) (Result, error) {
	outline := plan.Summarise(r.Env, b, r.Until)
	outline.RecoveryPoint = time.Time{} // show the recovery point only once it is verified
	if err := r.Print(outline); err != nil {
		return Result{}, err
	}

	in, err := r.OpenCatalogFile(ctx, b.File)
	if err != nil {
		return Result{}, err
	}
	defer in.Close()

	return r.install(ctx, in, func(st *state.Store, _ archive.Header) ([]backups.ChangeFile, error) {
		if doubt := DescribeTimelineConflict(st.Timelines(), plan.Earlier); doubt != "" {
			return nil, backups.AmbiguousTimelineError("nothing was restored: "+doubt, append(plan.Earlier, plan.Timeline))
		}
		return plan.Changes, nil
	})
}
