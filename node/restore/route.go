package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/registry"
)

// This file selects a sequence of change files from those of all nodes, and selects again when a file fails.

// applyAll applies the files up to the first gap, or up to Restore.Until.
func (r *replayer) applyAll(ctx context.Context, files []backups.ChangeFile) error {
	files = slices.Clone(files)
	first := r.index
	for {
		steps := backups.PlanChangeFileReplay(r.index, files, r.cost)
		failed, err := r.applySteps(ctx, first, steps)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if failed == nil {
			return err
		}

		f := failed[0]
		r.forgetFailure(f)
		r.unusable = append(r.unusable, unusableFile{f.Path(), f.Last, fmt.Errorf("%s: %w", f.Path(), err)})
		r.suspects[f.Series] = true

		switch {
		case backups.IsAbandonedForSubstitute(err):
			r.postponed[f.Path()] = true
		case errors.Is(err, registry.Unavailable) && len(r.substitutes(failed)) > 0:
			return nil // the substitutes were unavailable too, throughout the retry period
		default:
			files = slices.DeleteFunc(files, func(other backups.ChangeFile) bool {
				return other.Name == f.Name && other.Path() == f.Path()
			})
		}
	}
}

// The method cost ranks change files: the lowest cost is best. In order of importance, a file is penalised if it was postponed
// after a failing download, if it is not encrypted, and if any file from the same node has failed.
func (r *replayer) cost(f backups.ChangeFile) (cost int) {
	if len(r.postponed) > 0 && r.postponed[f.Path()] {
		cost += 4
	}
	if !f.IsEncrypted() {
		cost += 2
	}
	if r.suspects[f.Series] {
		cost++
	}
	return cost
}

// The method substitutes returns the alternatives to a step's preferred (first) change file. It returns nil if that file was
// already postponed.
func (r *replayer) substitutes(step []backups.ChangeFile) []backups.File {
	if r.postponed[step[0].Path()] {
		return nil
	}
	return backups.FilesOf(step[1:])
}

// applySteps applies the first change file of each step. A step lists the files that could be applied next, best first. If a file
// fails verification, applySteps returns its step and the error. The argument "first" is the backup's Raft index.
func (r *replayer) applySteps(ctx context.Context, first uint64, steps [][]backups.ChangeFile) (failed []backups.ChangeFile, _ error) {
	var chosen []backups.File
	last := first
	for _, step := range steps {
		chosen = append(chosen, step[0].File)
		last = step[0].Last
	}

	for i, fetched := range backups.PrefetchFiles(ctx, chosen) {
		if r.hasReachedUntil() {
			break
		}
		step := steps[i]
		f := step[0]

		// An applied entry cannot be undone, so verify the whole file first.
		var file *verifiedFile
		err := r.restore.Read(ctx, fetched.WithSubstitutes(r.substitutes(step)), func(in io.Reader) (err error) {
			file, err = r.verify(in, f)
			return err
		})
		if err != nil {
			return step, err
		}

		err = r.restore.Read(ctx, fetched, func(in io.Reader) error { return r.read(in, file) })
		if _, named := errors.AsType[*fileError](err); err != nil && !named {
			err = &fileError{Path: file.path, Err: err, before: file.before}
		}
		if err != nil {
			return nil, r.advise(err)
		}

		r.forgetFailure(f)
		r.restore.Progress(r.entries.files, float64(f.Last-first)/float64(last-first))
	}
	return nil, nil
}

// forgetFailure clears the recorded failure of a postponed file after its second attempt.
func (r *replayer) forgetFailure(f backups.ChangeFile) {
	if r.postponed[f.Path()] {
		r.unusable = slices.DeleteFunc(r.unusable, func(bad unusableFile) bool { return bad.path == f.Path() })
	}
}
