package operator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/dcann/dcann/cmd/dcann/internal/backups"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/replay"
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
func (o *restoreOptions) plan(ctx context.Context, a *cli.Session, country registry.Country) (backups.Plan, backups.Catalog, error) {
	catalog, err := backups.ReadCatalog(ctx, a, o.input.Settings, append([]string{o.choice.Destination}, o.changes...)...)
	if err != nil {
		return backups.Plan{}, catalog, err
	}

	plan, err := catalog.Of(seriesPrefix(country)).Choose(backups.Target{Timeline: o.choice.Timeline, Until: o.choice.Until, Now: a.Now()})
	plan.SayWarnings(a)
	if err != nil {
		return plan, catalog, err
	}

	if err := o.input.ReadKeys(a); err != nil {
		return plan, catalog, err
	}
	err = o.rankStaleBackups(ctx, a, &plan)
	return plan, catalog, err
}

// rankStaleBackups reads the Raft index of each recent stale backup, which its name lacks. Such a backup is either far behind,
// or the last survivor's, and then it has more than all other files.
func (o *restoreOptions) rankStaleBackups(ctx context.Context, a *cli.Session, plan *backups.Plan) error {
	best := plan.Backups[0]
	for i, b := range plan.Backups {
		if b.Index > 0 || best.Index > 0 && b.Time.Before(best.Time) {
			continue
		}

		err := o.input.Read(ctx, b.File, func(in io.Reader) error {
			h, err := archive.ReadHeader(in)
			plan.Backups[i].Index = h.Index
			return err
		})
		if backups.IsUnreadable(err) {
			return fmt.Errorf("%s may have the latest writes: %w", b.Path(), err)
		}
		if err != nil {
			a.Say("WARNING: %s is passed over: %v", b.Path(), err)
		}
	}

	plan.SortBackups()
	return nil
}

// showPlan is dcann restore --plan.
func (o *restoreOptions) showPlan(ctx context.Context, a *cli.Session, country registry.Country) error {
	plan, catalog, err := o.plan(ctx, a, country)
	defer catalog.Close()
	if err != nil {
		return err
	}

	if err := o.input.TryKeys(ctx, a, plan.Backups[0].File); err != nil {
		return err
	}
	if oldest := plan.Backups[len(plan.Backups)-1]; !o.choice.Until.IsZero() && oldest.Time.After(o.choice.Until) {
		return fmt.Errorf("the oldest backup, %s, is dated after --until: a restore works only if nothing was written in between",
			oldest.Path())
	}

	outline := plan.Outline(a, plan.Backups[0], o.choice.Until)
	if err := o.choice.Print(a, outline); err != nil {
		return err
	}
	if !o.choice.Until.IsZero() && plan.Backups[0].Time.After(o.choice.Until) {
		a.Say("this backup is dated after --until. If it has later writes, the restore will need an older one")
	}
	for _, t := range plan.Earlier {
		a.Say("the restore will check that this timeline continues the earlier one, %s", t)
	}

	if reach := reachOf(plan, plan.Backups[0]); reach < plan.Timeline.Index && !outline.RecoveryPoint.Equal(o.choice.Until) {
		return fmt.Errorf("the change files have a gap after Raft entry %d, and the timeline goes on to entry %d: "+
			"add another node's directory with --changes", reach, plan.Timeline.Index)
	}
	return nil
}

// reachOf returns the Raft index to which a backup and its change files lead.
func reachOf(plan backups.Plan, b backups.Backup) uint64 {
	if following := plan.Following(b); len(following) > 0 {
		return following[len(following)-1].Last
	}
	return b.Index
}

// restoreChosen restores the best backup that works. It takes an older one in place of a damaged one only if that loses nothing.
func (o *restoreOptions) restoreChosen(ctx context.Context, a *cli.Session, config node.Config) (restored, error) {
	plan, catalog, err := o.plan(ctx, a, config.Country)
	defer catalog.Close()
	if err != nil {
		return restored{}, err
	}

	for candidates := plan.Backups; ; {
		b := candidates[0]
		candidates = candidates[1:]

		done, err := o.restoreBackup(ctx, a, config, plan, b)
		_, badArchive := errors.AsType[*archive.DamagedError](err)
		unpacked := done.backup.Kind != ""
		switch {
		case errors.Is(err, replay.ErrTooLate) && len(candidates) > 0:
			a.Say("this backup has writes from after --until, so the restore takes an older one")
			continue
		case errors.Is(err, replay.ErrTooLate):
			return done, fmt.Errorf("%w. %s has none", err, catalog)
		case !unpacked && (badArchive || errors.Is(err, backups.ErrDamaged)):
			candidates = slices.DeleteFunc(candidates, func(older backups.Backup) bool { return reachOf(plan, older) < b.Index })
		default:
			return done, err
		}

		if len(candidates) == 0 {
			return done, fmt.Errorf("%s: %w. No other backup there leads to the same recovery point", b.Path(), err)
		}
		a.Say("WARNING: trying another backup in place of %s: %v", b.Path(), err)
	}
}

func (o *restoreOptions) restoreBackup(ctx context.Context, a *cli.Session, config node.Config, plan backups.Plan,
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
