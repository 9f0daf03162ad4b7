package replay

import (
	"context"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry/state"
)

// restoreNamed restores the backup that the operator has named, and the files of --changes.
func (r *Restore) restoreNamed(ctx context.Context) (Result, error) {
	given, err := r.List(ctx, r.Changes...)
	if err != nil {
		return Result{}, err
	}

	if len(r.Changes) > 0 && len(given.Changes) == 0 {
		return Result{}, backups.Usagef("--changes: there is no change file in %s: name the directory that has them, "+
			"or leave the flag out to restore only the backup", strings.Join(r.Changes, " or "))
	}

	in, err := r.Open(ctx, r.File)
	if err != nil {
		return Result{}, err
	}
	defer in.Close()

	return r.install(ctx, in, func(st *state.Store, h archive.Header) ([]backups.ChangeFile, error) {
		own := PresentTimeline(st.Incarnations())
		if r.Timeline != "" && r.Timeline != own {
			return nil, backups.Usagef("--timeline is %.30q, but this backup is of the timeline %s", r.Timeline, own)
		}
		r.warnOfOtherFiles(ctx, st, h, given)

		if r.Timeline == "" {
			return given.Changes, nil
		}
		return slices.DeleteFunc(given.Changes, func(f backups.ChangeFile) bool { return f.Timeline != own }), nil
	})
}

// warnOfOtherFiles warns if other files have writes that the restore omits. It checks the files in --changes or, without
// that flag, the files beside the backup.
func (r *Restore) warnOfOtherFiles(ctx context.Context, st *state.Store, h archive.Header, around backups.Catalog) {
	if len(r.Changes) == 0 && r.File != "-" {
		around, _ = r.List(ctx, backups.Parent(r.File)) // the restore must work without permission to list
	}
	around = around.Of(backups.RegistrySeries(h.Country, ""))

	if doubt := Doubt(st.Incarnations(), around.Timelines()); doubt != "" && r.Timeline == "" {
		r.Say("WARNING: %s. Before you start the node, check with dcann backup list that this backup is the right one", doubt)
	}

	own := PresentTimeline(st.Incarnations())
	later := slices.ContainsFunc(around.Changes, func(f backups.ChangeFile) bool { return f.Timeline == own && f.Last > h.Index })
	if later && len(r.Changes) == 0 {
		r.Say("WARNING: %s has changes from after this backup, which this restore leaves out. "+
			"To keep them, do not start the node: run dcann cluster reset, and restore again with --changes", around)
	}
}
