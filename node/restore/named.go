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

// restoreNamed restores the backup file that the operator has named. It applies the change files from --changes if that is set,
// and otherwise those beside the backup.
func (r *Restore) restoreNamed(ctx context.Context) (Result, error) {
	given, err := r.ListRestoreCandidates(ctx, r.Changes...)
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

	usesBeside := false
	done, err := r.install(ctx, in, func(st *state.Store, h archive.Header) ([]backups.ChangeFile, error) {
		own := CurrentTimelineID(st.Timelines())
		if r.Timeline != "" && r.Timeline != own {
			return nil, backups.Usagef("--timeline is %.30q, but this backup is of the timeline %s", r.Timeline, own)
		}

		around := given
		if len(r.Changes) == 0 {
			around = r.listBeside(ctx)
		}
		timelines := around.FilterBySeriesPrefix(backups.RegistrySeriesName(h.Country, "")).Timelines()
		if doubt := DescribeTimelineConflict(st.Timelines(), timelines); doubt != "" && r.Timeline == "" {
			r.Say("WARNING: %s. Before you start the node, check with dcann backup list that this backup is the right one", doubt)
		}

		changes := given.Changes
		switch {
		case r.NoChanges:
			return nil, nil
		case len(r.Changes) == 0:
			changes = slices.DeleteFunc(around.Changes, func(f backups.ChangeFile) bool { return f.Timeline != own || f.Last <= h.Index })
		case r.Timeline != "":
			changes = slices.DeleteFunc(changes, func(f backups.ChangeFile) bool { return f.Timeline != own })
		}

		if err := r.checkBackupDir(ctx, extentOf(own, h, changes), backups.Catalog{}); err != nil {
			return nil, err
		}
		usesBeside = len(r.Changes) == 0 && len(changes) > 0
		return changes, nil
	})
	ofChanges := err != nil && ctx.Err() == nil && !errors.Is(err, errUnknownKey) && !errors.Is(err, errTooLate)
	if ofChanges && usesBeside {
		err = fmt.Errorf("%w. To restore the backup without the change files beside it, add --no-changes", err)
	}
	return done, err
}

// extentOf returns the last Raft index and time that a named backup and its change files reach.
func extentOf(timeline string, h archive.Header, changes []backups.ChangeFile) backups.Timeline {
	t := backups.Timeline{ID: timeline, Owner: strings.TrimSuffix(backups.RegistrySeriesName(h.Country, ""), "-"), Index: h.Index, Last: h.Created}
	for _, f := range changes {
		t.Index = max(t.Index, f.Last)
		if f.Time.After(t.Last) {
			t.Last = f.Time
		}
	}
	return t
}

// listBeside lists the directory or bucket that holds the named backup. A failure is only a warning, because a restore must work
// without list permission.
func (r *Restore) listBeside(ctx context.Context) backups.Catalog {
	if r.File == "-" {
		return backups.Catalog{}
	}

	around, err := r.ListRestoreCandidates(ctx, backups.ParentLocation(r.File))
	if err != nil && !r.NoChanges {
		r.Say("WARNING: any change files beside the backup are left out, because they cannot be listed: %v", err)
	}
	return around
}
