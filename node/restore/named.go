package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/state"
)

// restoreNamed restores the backup that the operator has named, with the change files beside it, or else those of --changes.
func (r *Restore) restoreNamed(ctx context.Context) (Result, error) {
	given, err := r.ListCandidates(ctx, r.Changes...)
	if err != nil {
		return Result{}, err
	}

	if len(r.Changes) > 0 && len(given.Changes) == 0 {
		return Result{}, backups.Usagef("--changes: there is no change file in %s: name the directory that has them, "+
			"or leave the flag out", strings.Join(r.Changes, " or "))
	}

	in, err := r.Open(ctx, r.File)
	if err != nil {
		return Result{}, err
	}
	defer in.Close()

	var beside []backups.ChangeFile
	done, err := r.install(ctx, in, func(st *state.Store, h archive.Header) ([]backups.ChangeFile, error) {
		own := PresentTimeline(st.Timelines())
		if r.Timeline != "" && r.Timeline != own {
			return nil, backups.Usagef("--timeline is %.30q, but this backup is of the timeline %s", r.Timeline, own)
		}

		around := given
		if len(r.Changes) == 0 {
			around = r.listBeside(ctx)
		}
		timelines := around.Of(backups.RegistrySeries(h.Country, "")).Timelines()
		if doubt := Doubt(st.Timelines(), timelines); doubt != "" && r.Timeline == "" {
			r.Say("WARNING: %s. Before you start the node, check with dcann backup list that this backup is the right one", doubt)
		}

		switch {
		case r.NoChanges:
			return nil, nil
		case len(r.Changes) == 0:
			beside = slices.DeleteFunc(around.Changes, func(f backups.ChangeFile) bool { return f.Timeline != own || f.Last <= h.Index })
			if len(beside) > 0 && !r.Until.IsZero() {
				return beside, nil
			}
			if later, found := r.laterInBackupDir(ctx, own, h.Index, beside); found {
				beside = nil // they are not the cause
				return nil, fmt.Errorf("nothing was restored, because backup-dir has later changes, such as %s. To restore them too, "+
					"add --changes %s, and give every voter the same files. To lose them, add --no-changes", later.Path(), r.BackupDir)
			}
			return beside, nil
		case r.Timeline != "":
			return slices.DeleteFunc(given.Changes, func(f backups.ChangeFile) bool { return f.Timeline != own }), nil
		}
		return given.Changes, nil
	})
	ofChanges := err != nil && ctx.Err() == nil && !errors.Is(err, errUnknownKey) && !errors.Is(err, errTooLate)
	if ofChanges && len(beside) > 0 {
		err = fmt.Errorf("%w. To restore the backup without the change files beside it, add --no-changes", err)
	}
	return done, err
}

// laterInBackupDir looks in the node's backup-dir for a change file of a timeline that goes past an index and past the given files.
// A restore never takes such a file unasked, because each voter may have others, and all must reach the same state.
func (r *Restore) laterInBackupDir(ctx context.Context, timeline string, index uint64,
	given []backups.ChangeFile) (_ backups.ChangeFile, found bool) {
	for _, f := range given {
		index = max(index, f.Last)
	}
	for _, f := range r.ListBackupDir(ctx, backups.Catalog{}).Changes {
		if f.Timeline == timeline && f.Last > index {
			return f, true
		}
	}
	return backups.ChangeFile{}, false
}

// listBeside lists the directory or bucket of the named backup. The restore must work without permission to do so.
func (r *Restore) listBeside(ctx context.Context) backups.Catalog {
	if r.File == "-" {
		return backups.Catalog{}
	}

	around, err := r.ListCandidates(ctx, backups.Parent(r.File))
	if err != nil && !r.NoChanges {
		r.Say("WARNING: any change files beside the backup are left out, because they cannot be listed: %v", err)
	}
	return around
}
