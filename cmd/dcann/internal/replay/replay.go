// Package replay applies a registry's change files to the state of a restored backup. Applying is deterministic, so this
// gives the state that the registry had, and each file has the hash that shows it.
//
// Package backups names the files, and node/archive has their format. Start with Run.
package replay

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/backups"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// Plan says what to replay.
type Plan struct {
	Files []backups.ChangeFile // as backups.ListChanges returns them; those of several nodes may overlap
	Until time.Time            // the replay stops before the first entry with a later time; zero means the end of the files

	// Read calls use with the decrypted content of a file.
	Read func(path string, use func(io.Reader) error) error

	// Progress is called with the number of files that are done, and their share of all.
	Progress func(done int, share float64)
}

// Result says how far a replay has come.
type Result struct {
	Files    int       // how many were applied, in whole or in part
	Reached  wire.Time // the latest time of an entry in the state
	Warnings []string
}

// Run applies the changes that follow a backup to its state. It needs memory for the files' names and a few entries. After an
// error, which names the last time that can be reached, the state must be discarded.
func Run(ctx context.Context, st *state.Store, backup archive.Header, plan Plan) (Result, error) {
	r := &replayer{plan: plan, store: st, result: Result{Reached: wire.Time(st.LastTime())}}
	if r.isTooLate(st.LastTime()) {
		return r.result, fmt.Errorf("the backup has entries up to %s, which is after --until: take an earlier backup", r.result.Reached)
	}

	own, foreign := sortOut(plan.Files, st.Incarnations(), backup.Created)
	if err := r.applyAll(ctx, own); err != nil {
		return r.result, err
	}
	if r.stopped {
		return r.result, nil
	}

	atUntil := r.isTooLate(registry.Millis(r.result.Reached) + 1)
	if atUntil {
		return r.result, nil
	}
	if err := r.checkComplete(own, foreign); err != nil {
		return r.result, r.withReach(err)
	}

	if !plan.Until.IsZero() {
		r.warn("the change files end before --until")
	}
	if r.last.Stale {
		r.warn("node %s was cut off when it made the last file: other nodes may have later changes", r.last.Node)
	}
	for _, bad := range r.unusable {
		r.warn("%v. Other files had its changes", bad.err)
	}
	return r.result, nil
}

// sortOut returns the files of the backup's history, and those of unknown histories that are no older than the backup. It leaves
// out the rest, which a directory keeps from before a restore.
func sortOut(all []backups.ChangeFile, incarnations state.Incarnations, created time.Time) (own, foreign []backups.ChangeFile) {
	var known []string
	for _, i := range incarnations {
		known = append(known, HistoryOf(hex.EncodeToString(i.Name[:])))
	}

	for _, f := range all {
		i := slices.Index(known, f.History)
		switch {
		case i >= 0 && i == len(known)-1:
			own = append(own, f)
		case i < 0 && !f.Time.Before(created.Truncate(time.Second)):
			foreign = append(foreign, f)
		}
	}
	return own, foreign
}

// HistoryOf returns the ID under which the files of an incarnation are named. See archive.ChangesHeader.Incarnation.
func HistoryOf(incarnation string) string {
	name, _ := hex.DecodeString(incarnation) // other text gives an ID that no registry has
	return lastbackup.NewHistory(string(name), time.Time{}).ID
}

type replayer struct {
	plan   Plan
	store  *state.Store
	result Result

	last     archive.ChangesHeader // of the last applied file
	stopped  bool                  // an entry after Plan.Until was met
	unusable []unusableFile
}

// unusableFile is a file that has failed its check. Another node's file may have the same entries.
type unusableFile struct {
	last uint64
	err  error
}

// applyAll applies the files up to the first gap, or up to Plan.Until.
func (r *replayer) applyAll(ctx context.Context, files []backups.ChangeFile) error {
	for i, f := range files {
		if f.After > r.applied() || r.stopped {
			break
		}
		if f.Last <= r.applied() {
			continue
		}

		// An entry cannot be taken back, so the whole file is checked first.
		err := r.plan.Read(f.Path, func(in io.Reader) error { return r.verify(in, f) })
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			r.unusable = append(r.unusable, unusableFile{f.Last, fmt.Errorf("%s: %w", f.Path, err)})
			continue
		}

		if err := r.plan.Read(f.Path, r.apply); err != nil {
			return r.describeFailure(fmt.Errorf("%s: %w", f.Path, err))
		}
		r.plan.Progress(r.result.Files, float64(i+1)/float64(len(files)))
	}
	return nil
}

// describeFailure advises an earlier time only if the fault is the file's. A full disk is no reason to give up changes.
func (r *replayer) describeFailure(err error) error {
	if errors.Is(err, registry.Unavailable) {
		return err
	}
	return r.withReach(err)
}

// checkComplete returns an error if the files show that the registry went on after the state.
func (r *replayer) checkComplete(own, foreign []backups.ChangeFile) error {
	for _, bad := range r.unusable {
		if bad.last > r.applied() {
			return bad.err
		}
	}

	for _, f := range own {
		if f.After > r.applied() {
			return fmt.Errorf("the change files have a gap: none has the Raft entries %d to %d, before %s: "+
				"take a later backup, or add another node's directory with --changes", r.applied()+1, f.After, f.Path)
		}
	}

	if len(foreign) > 0 {
		return fmt.Errorf("%s is of another registry, or from after a later restore or recovery: "+
			"move the files with %s in their names away, or take a backup from among them if they are the ones that you want", foreign[0].Path, foreign[0].History)
	}
	if len(own) == 0 {
		return errors.New("no change file is of this backup's registry: check the directory of --changes")
	}
	return nil
}

func (r *replayer) withReach(err error) error {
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
