package restore

import (
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// This file applies the entries of the change files.
//
// An applied entry cannot be undone. So an entry that only a checkpoint can prove is held back, with all that follow it, until a
// checkpoint covers it. What is still held at the end is left out. This spares honest files a refusal: proof.go alone decides
// what is safe.

const (
	// groupBytes is about how many bytes of entries are applied together, because each call of ApplyBatch costs a commit.
	groupBytes = 1 << 20

	// minFree is the disk space that the state needs for a flush. On a full disk, applying entries would block forever.
	minFree = 64 << 20

	// The limits of what is held back. Beyond them, the entries are applied, and the restore fails unless a checkpoint follows.
	maxHeldWrites = time.Minute
	maxHeldBytes  = 256 << 20
)

// verifiedFile is a change file with a correct checksum.
type verifiedFile struct {
	path   string
	header archive.ChangesHeader
	before registry.Millis // the latest time of the entries before the file: with that --until, the file is not opened
}

// fileEntry is a Raft entry from a change file.
type fileEntry struct {
	state.Entry
	batch  *state.Batch // without commands for a configuration
	file   *verifiedFile
	before registry.Millis // the latest value of --until that excludes this entry

	checkpoint *state.Publication // set if it covers a seal in this entry while the entry is held
}

func (e *fileEntry) isLastOfFile() bool { return e.Index == e.file.header.Index }

func (e *fileEntry) sealAt() int {
	return slices.IndexFunc(e.batch.Commands, func(c state.Command) bool { return c.Type == state.SealCommand })
}

func (e *fileEntry) needsCheckpoint() bool { return anyNeedsCheckpoint(e.batch.Commands) }

func anyNeedsCheckpoint(commands []state.Command) bool {
	return slices.ContainsFunc(commands, func(c state.Command) bool { return needsCheckpoint(c.Type) })
}

// writes counts the commands that are not the leader's routine.
func (e *fileEntry) writes() (count int) {
	for _, c := range e.batch.Commands {
		if c.Type != state.SealCommand && c.Type != state.CheckpointCommand && c.Type != state.TickCommand {
			count++
		}
	}
	return count
}

// entryQueue holds the entries that are read but not applied.
type entryQueue struct {
	store *state.Store
	trust Trust
	now   time.Time

	waiting []*fileEntry
	bytes   int  // of waiting
	holding bool // waiting[0] needs a checkpoint

	evidence evidence
	last     *fileEntry      // that was applied; nil if there is none
	lastTime registry.Millis // the latest time in the state
	files    int             // how many files were applied, in whole or in part
}

func (q *entryQueue) add(e *fileEntry) error {
	mayHold := len(q.evidence.signers) > 0 && !q.trust.Unverified
	if mayHold && !q.holding && e.needsCheckpoint() {
		if err := q.apply(len(q.waiting)); err != nil {
			return err
		}
		q.holding = true
	}
	q.waiting = append(q.waiting, e)
	q.bytes += len(e.Data)

	if p := e.batch.Checkpoint(); p != nil {
		return q.release(p, e.before)
	}
	if q.holding {
		held := e.batch.Time.Time().Sub(q.waiting[0].batch.Time.Time())
		tooLong := held > maxHeldWrites && e.writes() > 0
		if !tooLong && q.bytes < maxHeldBytes {
			return nil
		}
	} else if q.bytes < groupBytes && !e.isLastOfFile() {
		return nil
	}
	return q.apply(len(q.waiting))
}

// release applies what the checkpoint p covers, and the entries after that which need no checkpoint.
func (q *entryQueue) release(p *state.Publication, before registry.Millis) error {
	end := len(q.waiting)
	var sealed *fileEntry
	for i := len(q.waiting) - 1; i >= 0 && q.holding && sealed == nil; i-- {
		e := q.waiting[i]
		seal := e.sealAt()
		if anyNeedsCheckpoint(e.batch.Commands[seal+1:]) {
			end = i
		}
		if seal >= 0 {
			sealed = e
		}
	}

	if err := q.apply(end); err != nil {
		return err
	}
	if q.holding && q.waiting[0] == sealed {
		sealed.checkpoint = p
		return nil
	}
	return q.noteCheckpoint(p, before)
}

// noteCheckpoint adds p to the evidence if it is the checkpoint of the newest seal. Its own entry may still be held.
func (q *entryQueue) noteCheckpoint(p *state.Publication, before registry.Millis) error {
	matching, err := q.store.Log().Match(p)
	if matching != nil {
		q.evidence.addCheckpoint(matching, before)
	}
	return err
}

// finish applies all entries that are not held. It returns how many writes it leaves out.
func (q *entryQueue) finish() (leftOut int, _ error) {
	if !q.holding {
		return 0, q.apply(len(q.waiting))
	}

	if first := q.waiting[0]; first.checkpoint != nil {
		if err := q.applyUpToSeal(first); err != nil {
			return 0, err
		}
	}
	for _, e := range q.waiting {
		leftOut += e.writes()
	}
	return leftOut, nil
}

// applyUpToSeal applies the part of the first held entry that its checkpoint covers. The other commands stay in the queue.
func (q *entryQueue) applyUpToSeal(e *fileEntry) (err error) {
	covered := e.sealAt() + 1
	part := *e
	part.batch = &state.Batch{Time: e.batch.Time, Seed: e.batch.Seed, Commands: e.batch.Commands[:covered]}
	part.file = &verifiedFile{path: e.file.path, before: e.file.before} // the file's hash is that of whole entries
	if part.Data, err = part.batch.Encode(); err != nil {
		return err
	}
	e.batch.Commands = e.batch.Commands[covered:]

	if err := q.applyGroup([]*fileEntry{&part}); err != nil {
		return err
	}
	return q.noteCheckpoint(e.checkpoint, e.before)
}

// apply applies the first n entries, in groups that end with a file at the latest.
func (q *entryQueue) apply(n int) error {
	for n > 0 {
		size := 0
		count := 0
		for _, e := range q.waiting[:n] {
			size += len(e.Data)
			count++
			if size >= groupBytes || e.isLastOfFile() {
				break
			}
		}

		if err := q.applyGroup(q.waiting[:count]); err != nil {
			return err
		}
		clear(q.waiting[:count])
		q.waiting = q.waiting[count:]
		q.bytes -= size
		n -= count
	}

	q.holding = len(q.waiting) > 0
	return nil
}

// applyGroup applies entries of one file. At the file's end, it compares the state's hash with the file's. The error is a
// *fileError.
func (q *entryQueue) applyGroup(group []*fileEntry) error {
	last := group[len(group)-1]
	file := last.file
	results, err := q.applyToStore(group)
	if err != nil {
		return &fileError{Path: file.path, Err: err, before: file.before}
	}

	_, hash := q.store.StateHash()
	if last.isLastOfFile() && hex.EncodeToString(hash[:]) != file.header.StateHash {
		err := fmt.Errorf("after it, the state has the hash %x, but node %.40q had %.64s: the file does not continue this backup",
			hash, file.header.Node, file.header.StateHash)
		return &fileError{Path: file.path, Err: err, before: file.before}
	}

	for i, e := range group {
		q.evidence.addResults(e, results[i], q.trust, q.now)
		q.lastTime = max(q.lastTime, e.batch.Time)
	}
	if q.last == nil || q.last.file.path != file.path {
		q.files++
	}
	q.last = last
	return nil
}

func (q *entryQueue) applyToStore(group []*fileEntry) ([][]state.Result, error) {
	if err := q.store.DiskError(); err != nil {
		return nil, registry.Errorf(registry.Unavailable, "cannot write the state: %v", err)
	}
	if free := q.store.Metrics().DiskAvailable; 0 < free && free < minFree { // 0: unknown
		return nil, registry.Errorf(registry.Unavailable,
			"the disk of the data directory has only %d bytes free: free some space", free)
	}

	entries := make([]state.Entry, len(group))
	for i, e := range group {
		entries[i] = e.Entry
	}
	return q.store.ApplyBatch(entries)
}
