// Package restore restores a registry: it chooses a backup, and applies the change files to the backup's state. Applying entries
// is deterministic, so the result is the registry's original state. Each file carries a state hash that detects accidental
// corruption, and the last signed checkpoint detects forgeries (proof.go).
//
// Package backups names the files, and node/archive defines their format. Start with Restore.Run.
package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Result describes how far a restore got.
type Result struct {
	Backup        archive.Header
	State         archive.Header // describes the state after the replay
	Files         int            // how many change files were applied, in whole or in part
	Index         uint64         // Raft index of the state's last entry
	RecoveryPoint wire.Time      // time of the last checkpoint, or LastWrite if there is none
	Proved        bool           // the last checkpoint is signed with a trusted key
	LastWrite     wire.Time      // the latest time of an entry in the state
	Warnings      []string

	OmittedWrites  int           // how many writes in the files were not restored (each one is reported)
	OmittedRecords []registry.ID // the first 1000 records that those writes affected
}

// errTooLate means that the backup itself has entries after Restore.Until.
var errTooLate = errors.New("take an earlier backup")

// A fileError reports that a change file passed verification, but could not be applied. A replay without that file may succeed.
type fileError struct {
	Path string
	Err  error

	before registry.Millis // see verifiedFile.before
}

func (e *fileError) Error() string { return e.Path + ": " + e.Err.Error() }
func (e *fileError) Unwrap() error { return e.Err }

// The method run applies the change files that follow a backup. It keeps only the file names and a few entries in memory. After
// an error, the caller must discard the state. If changes are lost, the error gives the latest time that a restore can reach.
func (r *replayer) run(ctx context.Context) error {
	r.index, _ = r.store.AppliedIndexAndTerm()
	r.latest = r.store.LastLogEntryTime()
	if r.isTooLate(r.latest) {
		return fmt.Errorf("the backup has entries up to %s, which is after --until: %w", wire.Time(r.latest), errTooLate)
	}

	r.entries = entryQueue{store: r.store, trust: r.restore.Trust, now: r.restore.Now(), lastTime: r.latest}
	defer func() { _ = r.entries.dropTape() }() // RestoringState.Close reports any failure to clean up

	checkpoint, err := r.store.Log().LatestPublicationOfAnyTimeline()
	if err != nil {
		return err
	}
	if checkpoint != nil {
		r.entries.evidence.addCheckpoint(checkpoint, 0)
	}

	err = r.replay(ctx)
	r.result.Index, _ = r.store.AppliedIndexAndTerm()
	r.result.Files = r.entries.files
	r.result.LastWrite = wire.Time(r.entries.lastTime)
	if err != nil {
		return err
	}
	if err := r.prove(ctx); err != nil {
		return err
	}

	seen := &r.entries.evidence
	if !seen.hasUnproved() || seen.lastCheckpoint() == nil || r.restore.Trust.Unverified {
		return nil
	}
	if err := r.omitUnproved(ctx); err != nil {
		return fmt.Errorf("%w. Nothing was restored", err)
	}
	return nil
}

// replay applies the change files, and checks that none is missing.
func (r *replayer) replay(ctx context.Context) error {
	own, foreign := partitionByTimeline(r.files, r.store.Timelines(), r.result.Backup.Created)
	r.foreign = foreign
	if err := r.applyAll(ctx, own); err != nil {
		return err
	}

	if err := r.entries.flush(); err != nil {
		return r.advise(err)
	}
	last := r.entries.last
	if last != nil && !last.isLastOfFile() {
		r.warn("--until lies within a file, which has a hash only for its end: the state after Raft entry %d is not compared",
			last.file.header.After)
	}

	if !r.hasReachedUntil() {
		if err := r.checkComplete(own); err != nil {
			return err
		}
		if !r.restore.Until.IsZero() {
			r.warn("the change files end before --until")
		}
		if last != nil && last.file.header.Stale {
			r.warn("node %s was cut off when it made the last file: other nodes may have later changes", last.file.header.Node)
		}
	}

	for _, bad := range r.unusable {
		if bad.last <= r.index || r.stopped {
			r.warn("%v. Other files had its changes", bad.err)
		}
	}
	return nil
}

// partitionByTimeline returns two lists: the files of the backup's timeline, and the files that belong to an unknown timeline and
// are no older than the backup. All other files are left over from before an earlier restore, and are dropped.
func partitionByTimeline(all []backups.ChangeFile, timelines state.Timelines, created time.Time) (own, foreign []backups.ChangeFile) {
	known := TimelineIDs(timelines)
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
	restore *Restore
	files   []backups.ChangeFile // files from different nodes may overlap
	store   *fsm.RestoringState
	result  *Result

	foreign  []backups.ChangeFile // the files from unknown timelines (see partitionByTimeline)
	entries  entryQueue
	index    uint64          // Raft index of the last entry read, which may still be queued
	latest   registry.Millis // the latest time among the entries read so far
	stopped  bool            // the replay reached an entry after Restore.Until
	unusable []unusableFile

	postponed map[string]bool // the paths of files that were already postponed: see backups.IsAbandonedForSubstitute
	suspects  map[string]bool // the backup series in which a file has failed (each node has its own series)
}

// unusableFile is a change file that failed verification. Another node's file may have the same entries.
type unusableFile struct {
	path string
	last uint64
	err  error
}

// checkComplete returns an error if the files show that the registry had writes after the restored state.
func (r *replayer) checkComplete(own []backups.ChangeFile) error {
	needed := slices.DeleteFunc(slices.Clone(r.unusable), func(bad unusableFile) bool { return bad.last <= r.index })
	if i := slices.IndexFunc(needed, func(bad unusableFile) bool { return backups.IsAccessError(bad.err) }); i >= 0 {
		return r.advise(needed[i].err)
	}
	if len(needed) > 0 {
		return r.advise(needed[0].err)
	}

	for _, f := range own {
		if f.After > r.index {
			return r.advise(fmt.Errorf("the change files have a gap: none has the Raft entries %d to %d, before %s: "+
				"take a later backup if there is one, or add another node's directory with --changes", r.index+1, f.After, f.Path()))
		}
	}

	if len(r.foreign) > 0 {
		return r.advise(errors.New("this backup's timeline may be abandoned"))
	}
	if len(own) == 0 && len(r.files) > 0 {
		return errors.New("no change file is of this backup's registry: check the directory of --changes. Nothing was restored")
	}
	return nil
}

// The method advise adds recovery advice to an error. It suggests --until, which loses the later changes, only if those changes
// may really be unrecoverable. It does not suggest --until for a full disk or a missing decryption key, or if some files may
// belong to a later timeline.
func (r *replayer) advise(err error) error {
	until := wire.Time(r.latest)
	if refused, ok := errors.AsType[*fileError](err); ok {
		until = wire.Time(refused.before)
	}

	switch {
	case errors.Is(err, registry.Unavailable) && backups.IsAccessError(err):
		return fmt.Errorf("%w. Nothing was restored, and nothing is lost: run the command again when the bucket works. "+
			"If only this file stays unreadable, --until %s restores without it, and loses all later changes", err, until)
	case errors.Is(err, registry.Unavailable) || backups.IsAccessError(err):
		return fmt.Errorf("%w. Nothing was restored, and nothing is lost: remove the cause, and run the command again", err)
	case len(r.foreign) > 0:
		return fmt.Errorf("%w. Nothing was restored. %s is of another registry, or from after a later restore or recovery. "+
			"Name the directory in place of the backup, so that the command chooses", err, r.foreign[0].Path())
	}
	return fmt.Errorf("%w. Nothing was restored. To restore up to the last time that can be reached, and lose all later changes, "+
		"add --until %s", err, until)
}

// hasReachedUntil reports whether the replay has reached Restore.Until, and so must open no further file. A further file could
// hold forged entries that are backdated to before Restore.Until.
func (r *replayer) hasReachedUntil() bool { return r.stopped || r.isTooLate(r.latest+1) }

func (r *replayer) isTooLate(t registry.Millis) bool {
	return !r.restore.Until.IsZero() && t.Time().After(r.restore.Until)
}

func (r *replayer) warn(format string, args ...any) {
	r.result.Warnings = append(r.result.Warnings, fmt.Sprintf(format, args...))
}
