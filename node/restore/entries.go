package restore

import (
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// This file applies the entries of the change files unmodified, so that the resulting state can be compared with each change
// file's state hash. proof.go then decides whether the result can be trusted, and omit.go removes the commands that cannot be
// verified.

const (
	// groupBytes is the approximate size of a batch of entries to apply. Entries are batched because each ApplyBatch call costs a
	// commit.
	groupBytes = 1 << 20

	// minFree is the disk space that the state needs for a flush. On a full disk, applying entries would block forever.
	minFree = 64 << 20
)

// verifiedFile is a change file with a correct checksum.
type verifiedFile struct {
	path   string
	header archive.ChangeFileHeader
	// The field before holds the time of the last entry that precedes this file. If --until is set to that time, the restore
	// omits this file.
	before registry.Millis
}

// fileEntry is a Raft entry from a change file.
type fileEntry struct {
	state.Entry
	batch  *state.Batch // empty for a Raft configuration entry
	file   *verifiedFile
	before registry.Millis // a value of --until that stops the replay before this entry
}

func (e *fileEntry) isLastOfFile() bool { return e.Index == e.file.header.Index }

func (e *fileEntry) isCheckpoint() bool {
	return len(e.batch.Commands) == 1 && e.batch.Commands[0].Type == state.CheckpointCommand
}

func (e *fileEntry) needsCheckpoint() bool {
	return slices.ContainsFunc(e.batch.Commands, func(c state.Command) bool { return needsCheckpoint(c.Type) })
}

// entryQueue batches the entries that have been read, and applies them to the restored state.
type entryQueue struct {
	store *fsm.RestoringState
	trust TrustConfig
	now   time.Time

	waiting []*fileEntry // unapplied entries, all from one file
	bytes   int          // total size of the unapplied entries

	evidence evidence
	tape     *tape           // a recording of the entries that may have to be applied again, or nil
	last     *fileEntry      // the last applied entry, or nil
	lastTime registry.Millis // the latest entry time in the state
	files    int             // how many files were applied, in whole or in part
}

func (q *entryQueue) add(e *fileEntry) error {
	q.waiting = append(q.waiting, e)
	q.bytes += len(e.Data)
	if q.bytes < groupBytes && !e.isLastOfFile() && !e.isCheckpoint() {
		return nil
	}
	return q.flush()
}

// flush applies the waiting entries. The error is a *fileError.
func (q *entryQueue) flush() error {
	group := q.waiting
	if len(group) == 0 {
		return nil
	}
	q.waiting = nil
	q.bytes = 0

	last := group[len(group)-1]
	if err := q.applyGroup(group); err != nil {
		return &fileError{Path: last.file.path, Err: err, before: last.file.before}
	}
	if q.last == nil || q.last.file != last.file {
		q.files++
	}
	q.last = last
	return nil
}

// applyGroup applies a batch of entries from one file. After the file's last entry, it checks the state hash against the hash in
// the file's header.
func (q *entryQueue) applyGroup(group []*fileEntry) error {
	if err := q.prepareTape(group); err != nil {
		return diskError(err)
	}

	entries := make([]state.Entry, len(group))
	for i, e := range group {
		entries[i] = e.Entry
	}
	results, err := applyEntries(q.store, entries)
	if err != nil {
		return err
	}

	last := group[len(group)-1]
	header := last.file.header
	if _, hash := q.store.StateHash(); last.isLastOfFile() && hex.EncodeToString(hash[:]) != header.StateHash {
		return fmt.Errorf("after it, the state has the hash %x, but node %.40q had %.64s: the file does not continue this backup",
			hash, header.Node, header.StateHash)
	}

	for i, e := range group {
		q.evidence.addResults(e, results[i], q.trust, q.now)
		q.lastTime = max(q.lastTime, e.batch.Time)
	}
	if last.isCheckpoint() && results[len(group)-1][0].Err == nil {
		q.evidence.addCheckpoint(q.store.Log().CurrentPublication(), last.before)
	}

	if q.tape == nil {
		return nil
	}
	return diskError(q.tape.record(entries, results))
}

// prepareTape starts a tape before the first command that may have to be omitted. A tape records the entries, so that the restore
// can roll back and apply them again. A large tape is discarded once a checkpoint covers all such commands on it.
func (q *entryQueue) prepareTape(group []*fileEntry) (err error) {
	if q.tape != nil && q.tape.bytes > maxIdleTapeBytes && !q.evidence.hasUnproved() {
		if err := q.dropTape(); err != nil {
			return err
		}
	}
	if q.tape == nil && !q.trust.Unverified && slices.ContainsFunc(group, (*fileEntry).needsCheckpoint) {
		q.tape, err = startTape(q.store)
	}
	return err
}

func (q *entryQueue) dropTape() error {
	if q.tape == nil {
		return nil
	}
	err := q.tape.discard()
	q.tape = nil
	return err
}

func applyEntries(store *fsm.RestoringState, entries []state.Entry) ([][]state.Result, error) {
	if err := store.DiskError(); err != nil {
		return nil, diskError(err)
	}
	if free := store.Metrics().DiskAvailable; 0 < free && free < minFree { // 0 means unknown
		return nil, registry.Errorf(registry.Unavailable,
			"the disk of the data directory has only %d bytes free: free some space", free)
	}
	return store.ApplyBatch(entries)
}

// diskError wraps an error of the data directory with the kind Unavailable, so that it is not blamed on a backup or change file.
func diskError(err error) error {
	if err == nil {
		return nil
	}
	return registry.Errorf(registry.Unavailable, "cannot write the state: %v", err)
}
