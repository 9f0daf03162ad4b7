// Package replay applies a registry's change files to the state of a restored backup. Applying is deterministic, so this
// gives the state that the registry had, and each file has the hash that shows it.
//
// Package backups names the files, and node/archive has their format. Start with Run.
package replay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// Plan says what to replay.
type Plan struct {
	Files []backups.ChangeFile // as a backups.Catalog has them; those of several nodes may overlap
	Until time.Time            // the replay stops before the first entry with a later time; zero means the end of the files

	// Read calls use with the decrypted content of a file.
	Read func(f backups.File, use func(io.Reader) error) error

	// Progress is called with the number of files that are done, and their share of all.
	Progress func(done int, share float64)
}

// Result says how far a replay has come.
type Result struct {
	Files    int       // how many were applied, in whole or in part
	Reached  wire.Time // the latest time of an entry in the state
	Index    uint64    // of the state's last entry
	Warnings []string
}

// ErrTooLate says that the backup itself is past Plan.Until.
var ErrTooLate = errors.New("take an earlier backup")

// FileError says that a file has passed its check, but failed when it was applied. A new replay without it may succeed.
type FileError struct {
	Path string
	Err  error
}

func (e *FileError) Error() string { return e.Path + ": " + e.Err.Error() }
func (e *FileError) Unwrap() error { return e.Err }

// Run applies the changes that follow a backup to its state. It needs memory for the files' names and a few entries. After an
// error, which names the last time that can be reached, the state must be discarded.
func Run(ctx context.Context, st *state.Store, backup archive.Header, plan Plan) (Result, error) {
	r := &replayer{plan: plan, store: st, postponed: map[string]bool{}, suspects: map[string]bool{}}
	r.result.Reached = wire.Time(st.LastTime())
	if r.isTooLate(st.LastTime()) {
		return r.result, fmt.Errorf("the backup has entries up to %s, which is after --until: %w", r.result.Reached, ErrTooLate)
	}

	own, foreign := sortOut(plan.Files, st.Incarnations(), backup.Created)
	r.foreign = foreign
	err := r.applyAll(ctx, own)
	r.result.Index = r.applied()
	if err != nil {
		return r.result, err
	}

	atUntil := r.stopped || r.isTooLate(registry.Millis(r.result.Reached)+1)
	if !atUntil {
		if err := r.checkComplete(own); err != nil {
			return r.result, err
		}
		if !plan.Until.IsZero() {
			r.warn("the change files end before --until")
		}
		if r.last.Stale {
			r.warn("node %s was cut off when it made the last file: other nodes may have later changes", r.last.Node)
		}
	}

	for _, bad := range r.unusable {
		if bad.last <= r.applied() || r.stopped {
			r.warn("%v. Other files had its changes", bad.err)
		}
	}
	return r.result, nil
}

// sortOut returns the files of the backup's timeline, and those of unknown timelines that are no older than the backup. It leaves
// out the rest, which a directory keeps from before a restore.
func sortOut(all []backups.ChangeFile, incarnations state.Incarnations, created time.Time) (own, foreign []backups.ChangeFile) {
	known := Lineage(incarnations)
	for _, f := range all {
		i := slices.Index(known, f.Timeline)
		switch {
		case i >= 0 && i == len(known)-1:
			own = append(own, f)
		case i < 0 && !f.Time.Before(created.Truncate(time.Second)):
			foreign = append(foreign, f)
		}
	}
	return own, foreign
}

type replayer struct {
	plan   Plan
	store  *state.Store
	result Result

	foreign  []backups.ChangeFile  // see sortOut
	last     archive.ChangesHeader // of the last applied file
	stopped  bool                  // an entry after Plan.Until was met
	unusable []unusableFile

	postponed map[string]bool // the paths of files that were given up once: see backups.IsPostponed
	suspects  map[string]bool // the series of nodes of which a file has failed
}

// unusableFile is a file that has failed its check. Another node's file may have the same entries.
type unusableFile struct {
	path string
	last uint64
	err  error
}

// checkComplete returns an error if the files show that the registry went on after the state.
func (r *replayer) checkComplete(own []backups.ChangeFile) error {
	needed := slices.DeleteFunc(slices.Clone(r.unusable), func(bad unusableFile) bool { return bad.last <= r.applied() })
	if i := slices.IndexFunc(needed, func(bad unusableFile) bool { return backups.IsUnreadable(bad.err) }); i >= 0 {
		return r.advise(needed[i].err)
	}
	if len(needed) > 0 {
		return r.advise(needed[0].err)
	}

	for _, f := range own {
		if f.After > r.applied() {
			return r.advise(fmt.Errorf("the change files have a gap: none has the Raft entries %d to %d, before %s: "+
				"take a later backup if there is one, or add another node's directory with --changes", r.applied()+1, f.After, f.Path()))
		}
	}

	if len(r.foreign) > 0 {
		return r.advise(errors.New("this backup's timeline may be abandoned"))
	}
	if len(own) == 0 && len(r.plan.Files) > 0 {
		return errors.New("no change file is of this backup's registry: check the directory of --changes. Nothing was restored")
	}
	return nil
}

// advise adds the way out to a failure. It offers to give up changes only if they are really gone: a full disk, a missing key or
// a later timeline is no reason for that.
func (r *replayer) advise(err error) error {
	switch {
	case errors.Is(err, registry.Unavailable) && backups.IsUnreadable(err):
		return fmt.Errorf("%w. Nothing was restored, and nothing is lost: run the command again when the bucket works. "+
			"If only this file stays unreadable, --until %s restores without it, and loses all later changes", err, r.result.Reached)
	case errors.Is(err, registry.Unavailable) || backups.IsUnreadable(err):
		return fmt.Errorf("%w. Nothing was restored, and nothing is lost: remove the cause, and run the command again", err)
	case len(r.foreign) > 0:
		return fmt.Errorf("%w. Nothing was restored. %s is of another registry, or from after a later restore or recovery. "+
			"Name the directory in place of the backup, so that the command chooses", err, r.foreign[0].Path())
	}
	return fmt.Errorf("%w. Nothing was restored. To restore up to the last time that can be reached, and lose all later changes, "+
		"add --until %s", err, r.result.Reached)
}

func (r *replayer) applied() uint64 {
	index, _ := r.store.Applied()
	return index
}

func (r *replayer) isTooLate(t registry.Millis) bool {
	return !r.plan.Until.IsZero() && t.Time().After(r.plan.Until)
}

func (r *replayer) warn(format string, args ...any) {
	r.result.Warnings = append(r.result.Warnings, fmt.Sprintf(format, args...))
}
