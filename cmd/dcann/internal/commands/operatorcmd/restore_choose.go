package operatorcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/replay"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

// This file is dcann restore with a directory or a bucket, in which it chooses the files.

// seriesPrefix begins the series of all nodes of a country, or of any registry.
func seriesPrefix(country registry.Country) string {
	if country == "" {
		return "registry-"
	}
	return seriesOf(string(country), "")
}

// plan chooses the files. The caller closes the catalog, also after an error.
func (o *restoreOptions) plan(ctx context.Context, a *program.Session, country registry.Country) (backups.Plan, backups.Catalog, error) {
	catalog, err := backups.ReadCatalog(ctx, a, o.input.Settings, append([]string{o.choice.Destination}, o.changes...)...)
	if err != nil {
		return backups.Plan{}, catalog, err
	}

	plan, err := catalog.Of(seriesPrefix(country)).Choose(backups.Target{Timeline: o.choice.Timeline, Until: o.choice.Until, Now: a.Now()})
	o.input.SayWarnings(a, plan)
	if err != nil {
		return plan, catalog, err
	}

	if err := o.input.ReadKeys(a); err != nil {
		return plan, catalog, err
	}
	if err := o.rankStaleBackups(ctx, a, &plan); err != nil {
		return plan, catalog, err
	}
	if o.input.HasKeys() {
		plan.PreferEncrypted()
	}
	return plan, catalog, nil
}

// rankStaleBackups reads the Raft index of each recent stale backup, which its name lacks. Such a backup is either far behind,
// or the last survivor's, and then it has more than all other files.
func (o *restoreOptions) rankStaleBackups(ctx context.Context, a *program.Session, plan *backups.Plan) error {
	best := plan.Backups[0]
	for i, b := range plan.Backups {
		if b.Index > 0 || best.Index > 0 && b.Time.Before(best.Time) {
			continue
		}

		// If its node made change files later, they show how far that node has come.
		wentOn := slices.ContainsFunc(plan.Changes, func(f backups.ChangeFile) bool { return f.Series == b.Series && f.Time.After(b.Time) })
		if wentOn {
			b.File = b.WithSubstitutes([]backups.File{best.File})
		}

		err := o.input.Read(ctx, b.File, func(in io.Reader) error {
			h, err := archive.ReadHeader(in)
			plan.Backups[i].Index = h.Index
			return err
		})
		if backups.IsUnreadable(err) && !wentOn {
			return fmt.Errorf("%s may have the latest writes: %w. To restore without it, name another backup, and add --changes %s",
				b.Path(), err, o.choice.Destination)
		}
		if err != nil {
			a.Say("WARNING: %s is passed over: %v", b.Path(), err)
		}
	}

	plan.SortBackups()
	return nil
}

// showPlan is dcann restore --plan.
func (o *restoreOptions) showPlan(ctx context.Context, a *program.Session, country registry.Country) error {
	plan, catalog, err := o.plan(ctx, a, country)
	defer catalog.Close()
	if err != nil {
		return err
	}

	queue := newBackupQueue(plan)
	for {
		err := o.input.TryKeys(ctx, a, queue.head().File)
		if err == nil {
			break
		}
		if err := queue.replaceHead(a, err); err != nil {
			return err
		}
	}
	chosen := queue.head()

	oldest := slices.MinFunc(plan.Backups, func(a, b backups.Backup) int { return a.Time.Compare(b.Time) })
	if !o.choice.Until.IsZero() && oldest.Time.After(o.choice.Until) {
		return fmt.Errorf("the oldest backup, %s, is dated after --until: a restore works only if nothing was written in between",
			oldest.Path())
	}

	outline := plan.Outline(a, chosen, o.choice.Until)
	if err := o.choice.Print(a, outline); err != nil {
		return err
	}
	if !o.choice.Until.IsZero() && chosen.Time.After(o.choice.Until) {
		a.Say("this backup is dated after --until. If it has later writes, the restore will need an older one")
	}
	for _, t := range plan.Earlier {
		a.Say("the restore will check that this timeline continues the earlier one, %s", t)
	}

	if reach := plan.Reach(chosen); reach < plan.Timeline.Index && !outline.RecoveryPoint.Equal(o.choice.Until) {
		return fmt.Errorf("the change files have a gap after Raft entry %d, and the timeline goes on to entry %d: "+
			"add another node's directory with --changes", reach, plan.Timeline.Index)
	}
	return nil
}

// restoreChosen restores the best backup that works. It takes other files in place of a failed one only if that loses nothing.
func (o *restoreOptions) restoreChosen(ctx context.Context, a *program.Session, config node.Config) (restored, error) {
	plan, catalog, err := o.plan(ctx, a, config.Country)
	defer catalog.Close()
	if err != nil {
		return restored{}, err
	}

	queue := newBackupQueue(plan)
	for {
		done, err := o.restoreBackup(ctx, a, config, queue.plan, queue.head())
		unpacked := done.backup.Kind != ""

		switch {
		case err == nil || ctx.Err() != nil:
			return done, err
		case errors.Is(err, replay.ErrTooLate):
			if !queue.skipHead() {
				return done, fmt.Errorf("%w. %s has none", err, catalog)
			}
			a.Say("this backup has writes from after --until, so the restore takes an older one")
			continue
		case unpacked:
			err = queue.replaceChanges(a, done.Index, err)
		case isFaultOfBackup(err):
			err = queue.replaceHead(a, err)
		}
		if err != nil {
			return done, err
		}
	}
}

// isFaultOfBackup tells a file that is unusable from a data directory that is.
func isFaultOfBackup(err error) bool {
	_, badArchive := errors.AsType[*archive.DamagedError](err)
	return badArchive || errors.Is(err, backups.ErrDamaged) || backups.IsUnreadable(err)
}

func (o *restoreOptions) restoreBackup(ctx context.Context, a *program.Session, config node.Config, plan backups.Plan,
	b backups.Backup) (restored, error) {
	if err := o.choice.Print(a, plan.Outline(a, b, o.choice.Until)); err != nil {
		return restored{}, err
	}

	in, err := o.input.OpenFile(ctx, a, b.File)
	if err != nil {
		return restored{}, err
	}
	defer in.Close()

	return o.install(ctx, a, config, in, func(st *state.Store, _ archive.Header) ([]backups.ChangeFile, error) {
		if doubt := replay.Doubt(st.Incarnations(), plan.Earlier); doubt != "" {
			return nil, backups.Ambiguous("nothing was restored: "+doubt, append(plan.Earlier, plan.Timeline))
		}
		return plan.Changes, nil
	})
}
