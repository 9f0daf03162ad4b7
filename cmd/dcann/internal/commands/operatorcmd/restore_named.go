package operatorcmd

import (
	"context"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/replay"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

// restoreNamed restores the backup that the operator has named, and the files of --changes.
func (o *restoreOptions) restoreNamed(ctx context.Context, a *program.Session, config node.Config) (restored, error) {
	given, err := backups.ReadCatalog(ctx, a, o.input.Settings, o.changes...)
	if err != nil {
		return restored{}, err
	}
	defer given.Close()

	if len(o.changes) > 0 && len(given.Changes) == 0 {
		return restored{}, program.Usagef("--changes: there is no change file in %s: name the directory that has them, "+
			"or leave the flag out to restore only the backup", strings.Join(o.changes, " or "))
	}

	in, err := o.input.Open(ctx, a, o.choice.File)
	if err != nil {
		return restored{}, err
	}
	defer in.Close()

	return o.install(ctx, a, config, in, func(st *state.Store, h archive.Header) ([]backups.ChangeFile, error) {
		own := replay.PresentTimeline(st.Incarnations())
		if o.choice.Timeline != "" && o.choice.Timeline != own {
			return nil, program.Usagef("--timeline is %.30q, but this backup is of the timeline %s", o.choice.Timeline, own)
		}
		o.warnOfOtherFiles(ctx, a, st, h, given)

		if o.choice.Timeline == "" {
			return given.Changes, nil
		}
		return slices.DeleteFunc(given.Changes, func(f backups.ChangeFile) bool { return f.Timeline != own }), nil
	})
}

// warnOfOtherFiles warns if the files of --changes, or else those beside the backup, have writes that the restore leaves out.
func (o *restoreOptions) warnOfOtherFiles(ctx context.Context, a *program.Session, st *state.Store, h archive.Header,
	around backups.Catalog) {
	if len(o.changes) == 0 && o.choice.File != "-" {
		around, _ = backups.ReadCatalog(ctx, a, o.input.Settings, backups.Parent(o.choice.File)) // the restore needs no right to list
		defer around.Close()
	}
	around = around.Of(seriesPrefix(registry.Country(h.Country)))

	if doubt := replay.Doubt(st.Incarnations(), around.Timelines()); doubt != "" && o.choice.Timeline == "" {
		a.Say("WARNING: %s. Before you start the node, check with dcann backup list that this backup is the right one", doubt)
	}

	own := replay.PresentTimeline(st.Incarnations())
	later := slices.ContainsFunc(around.Changes, func(f backups.ChangeFile) bool { return f.Timeline == own && f.Last > h.Index })
	if later && len(o.changes) == 0 {
		a.Say("WARNING: %s has changes from after this backup, which this restore leaves out. "+
			"To keep them, do not start the node: run dcann cluster reset, and restore again with --changes", around)
	}
}
