package state

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/node/state/trees"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// This file maintains two Merkle trees over the registry's log. The log's tree has one leaf for each entry. The map has one value
// for each subject, such as a record. That value summarises the subject's entries.
//
// Both trees are updated only when the leader proposes a seal. A seal is a log entry that records the root of the map. Entries
// after the newest seal are called unsealed.
//
// While the cluster version is below VersionWithLog, there are no seals. A node then builds both trees in the background with
// BackfillMerkleTrees, so that the first seal has little to do.

// These constants decide when the next seal is due.
const (
	sealEntries   = 1024             // a seal is due at once when this many entries are unsealed
	sealEvery     = time.Second      // the interval between seals if there are new entries
	idleSealEvery = 60 * time.Second // the interval between seals if there are no new entries
)

// logChunk is the number of log entries per Pebble batch while the Merkle trees catch up with the log.
const logChunk = 4096

// NextSealTime returns the time, by the leader's clock, at which the next seal is due. The zero time means that a seal is due
// immediately. That is the case if at least sealEntries entries are unsealed, or if there has been no seal since the last
// bootstrap or restore. ok is false if no seal is possible, because the log is empty or the cluster version is too low.
func (s *Store) NextSealTime() (due time.Time, ok bool) {
	cur := s.visible.Load()
	sealed := uint64(cur.trees.Log.Size())
	next := cur.counters.NextPosition

	switch {
	case cur.counters.ClusterVersion < VersionWithLog || next == 0:
		return due, false
	case next-sealed >= sealEntries || !cur.sealed():
		return due, true
	case next > sealed:
		return registry.Millis(cur.lastLeaf.Time()).Time().Add(sealEvery), true
	}
	return registry.Millis(cur.lastLeaf.Time()).Time().Add(idleSealEvery), true
}

// SealProposal returns a proposal to append a seal, the log entry that records the Merkle map's root.
func SealProposal() Proposal { return Proposal{Command{Type: SealCommand}} }

// applySeal adds the new log entries to both Merkle trees, and appends a seal to the log. The seal puts the root of the map into
// the replicated state. A node that computes a different root therefore has a different state hash, and stops when the nodes
// compare their hashes.
func (a *applier) applySeal(c *Command) (Result, error) {
	if len(c.Bytes) > 0 {
		return Result{}, c.unreadable(fmt.Errorf("the Raft command is malformed: it has %d bytes of content: expected none",
			len(c.Bytes)))
	}
	if a.w.trees != nil { // set by an earlier seal in this Raft entry
		return Result{}, registry.Errorf(registry.Conflict, "internal error: one Raft entry contains more than one command to "+
			"seal the log for a checkpoint")
	}

	leaves, err := a.unsealed()
	if err != nil {
		return Result{}, err
	}

	timeline := a.pending.timelines.Current().Number
	a.w.trees = a.db.NewBatch()
	next, seal, err := a.pending.trees.AppendAndSeal(a.db, a.w.trees, leaves, timeline, int64(a.now))
	if err != nil {
		return Result{}, fmt.Errorf("cannot seal the log for a checkpoint: %w", err)
	}

	a.pending.trees = &next
	a.pending.lastLeaf = seal
	position := a.appendRow(logEntryRow{entry: LogEntry{
		Type: registry.EntrySeal, Subject: registry.SubjectKey(seal.Subject()), Seq: timeline, Time: a.now,
	}})
	return Result{Seq: timeline, Position: position}, nil
}

// The method unsealed returns the leaves of the log entries that are not in the Merkle trees yet. Usually there are few. If the
// cluster version was raised before BackfillMerkleTrees had finished, there can be more than one chunk of them. The method then
// adds whole chunks to the trees, which can take minutes, and returns only the remaining leaves.
func (a *applier) unsealed() ([]merkle.Leaf, error) {
	committed := a.Store.visible.Load().counters.NextPosition
	for committed-uint64(a.pending.trees.Log.Size()) > a.chunk {
		batch := a.db.NewBatch()
		next, err := a.extendTrees(a.pending.trees, committed, batch)
		if err == nil {
			err = batch.Commit(pebble.NoSync)
		}
		if err := errors.Join(err, batch.Close()); err != nil {
			return nil, err
		}
		a.pending.trees = next
	}

	// Read the committed entries from Pebble. Entries that are not committed yet come from the writer, a.w.
	leaves, err := readLeaves(a.db, uint64(a.pending.trees.Log.Size()), committed)
	for position := committed; position < a.counters.NextPosition && err == nil; position++ {
		_, err = a.w.view(logEntryKey(position), func(v []byte) error {
			leaf, err := decodeLeaf(position, v)
			leaves = append(leaves, leaf)
			return err
		})
	}
	return leaves, err
}

// BackfillMerkleTrees adds the next chunk of log entries to the Merkle trees, and reports whether it must be called again. It does
// nothing once the cluster version supports seals. A million entries take half a minute.
func (s *Store) BackfillMerkleTrees() (moreToBackfill bool, err error) {
	return s.backfillFrom(s.visible.Load())
}

// backfillFrom implements BackfillMerkleTrees, starting from the state cur.
func (s *Store) backfillFrom(cur *visibleState) (more bool, err error) {
	if cur.counters.ClusterVersion >= VersionWithLog || uint64(cur.trees.Log.Size()) == cur.counters.NextPosition {
		return false, nil
	}

	batch := s.db.NewBatch()
	next, err := s.extendTrees(cur.trees, cur.counters.NextPosition, batch)
	if err == nil {
		err = s.commitTrees(cur.trees, next, batch)
	}
	// If ApplyBatch has changed the trees meanwhile, cur is outdated. Ignore the error, and let the caller retry.
	if err := errors.Join(err, batch.Close()); err != nil && !s.treesChanged(cur) {
		return false, fmt.Errorf("cannot add the log's new entries to its Merkle tree: %w", err)
	}
	return true, nil
}

// DryRunSeal does the work of a seal and discards the result. It lets a node detect a damaged file that the seal would read,
// before the cluster commits a real seal.
func (s *Store) DryRunSeal() error {
	cur := s.visible.Load()
	leaves, err := readLeaves(s.db, uint64(cur.trees.Log.Size()), cur.counters.NextPosition)
	if err != nil {
		return err
	}

	batch := s.db.NewBatch()
	_, err = cur.trees.AppendLeaves(s.db, batch, leaves)
	err = errors.Join(err, batch.Close())
	if errors.Is(err, merkle.Damaged) && s.treesChanged(cur) {
		return s.DryRunSeal()
	}
	return err
}

// treesChanged reports whether ApplyBatch has changed the trees since cur was loaded. If so, the stored rows are newer than
// cur.trees, and reading them through cur can return a false merkle.Damaged error.
func (s *Store) treesChanged(cur *visibleState) bool {
	// Wait for ApplyBatch to finish. It may have written tree rows without having made the new trees visible yet.
	s.applying.Lock()
	defer s.applying.Unlock()
	return s.visible.Load().trees != cur.trees
}

// extendTrees returns t extended by up to s.chunk log entries, stopping before the end position. It adds the changed rows to
// batch.
func (s *Store) extendTrees(t *trees.Trees, end uint64, batch *pebble.Batch) (*trees.Trees, error) {
	from := uint64(t.Log.Size())
	leaves, err := readLeaves(s.db, from, min(end, from+s.chunk))
	if err != nil {
		return nil, err
	}
	next, err := t.AppendLeaves(s.db, batch, leaves)
	return &next, err
}

// commitTrees commits the batch, and makes the extended trees visible to readers. It does nothing if the trees that were extended
// are no longer the visible ones. That happens if the cluster version has risen meanwhile and a seal has been applied.
func (s *Store) commitTrees(from, to *trees.Trees, batch *pebble.Batch) error {
	s.applying.Lock()
	defer s.applying.Unlock()

	cur := *s.visible.Load()
	if cur.trees != from {
		return nil
	}

	if err := batch.Commit(pebble.NoSync); err != nil {
		return err
	}
	cur.trees = to
	s.visible.Store(&cur)
	return nil
}

// MerkleLogSize returns the number of log entries that have been added to the log's Merkle tree.
func (s *Store) MerkleLogSize() uint64 { return uint64(s.visible.Load().trees.Log.Size()) }

// EntriesLeftToBackfill returns how many log entries BackfillMerkleTrees still has to add to the Merkle trees. The result is 0 at
// VersionWithLog and above, because the next seal adds the entries.
func (s *Store) EntriesLeftToBackfill() uint64 {
	cur := s.visible.Load()
	if cur.counters.ClusterVersion >= VersionWithLog {
		return 0
	}
	return cur.counters.NextPosition - uint64(cur.trees.Log.Size())
}

// loadLog reads both Merkle trees and the published checkpoints into cur.
func (s *Store) loadLog(cur *visibleState) error {
	t, err := trees.Load(s.db)
	if err != nil {
		return err
	}
	cur.trees = &t

	size := uint64(t.Log.Size())
	if size > cur.counters.NextPosition {
		return fmt.Errorf("the database is inconsistent: the log's Merkle tree has %d leaves, but the log has only %d entries",
			size, cur.counters.NextPosition)
	}
	if size > 0 {
		cur.lastLeaf, err = readLeaf(s.db, t.Log.Size()-1)
		if err != nil {
			return err
		}
	}
	return s.loadPublications(cur)
}

func readLeaf(r pebble.Reader, index int64) (merkle.Leaf, error) {
	leaves, err := readLeaves(r, uint64(index), uint64(index)+1)
	if err != nil {
		return merkle.Leaf{}, err
	}
	return leaves[0], nil
}

// readLeaves returns the Merkle leaves of the log entries in the range [from, end).
func readLeaves(r pebble.Reader, from, end uint64) ([]merkle.Leaf, error) {
	if from >= end {
		return nil, nil
	}
	it, err := r.NewIter(&pebble.IterOptions{LowerBound: logEntryKey(from), UpperBound: logEntryKey(end)})
	if err != nil {
		return nil, fmt.Errorf("cannot read the log's entries: %w", err)
	}

	leaves := make([]merkle.Leaf, 0, end-from)
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		var leaf merkle.Leaf
		leaf, err = decodeLeaf(binary.BigEndian.Uint64(it.Key()[1:]), it.Value())
		leaves = append(leaves, leaf)
	}
	if err := errors.Join(err, pebbledisk.WrapFileError(it.Close())); err != nil {
		return nil, fmt.Errorf("cannot read the log's entries: %w", err)
	}

	if uint64(len(leaves)) != end-from {
		return nil, fmt.Errorf("the log is inconsistent: it has %d entries from position %d to %d, "+
			"instead of one for each position", len(leaves), from, end)
	}
	return leaves, nil
}

// decodeLeaf converts the stored row of a log entry to its Merkle leaf.
func decodeLeaf(position uint64, value []byte) (merkle.Leaf, error) {
	row, err := decodeLogEntry(position, value)
	if err != nil {
		return merkle.Leaf{}, err
	}
	row.setSubject()
	return row.entry.Leaf()
}

// verifyLog rebuilds the log's Merkle tree from the log entries, and the Merkle map from the map's rows. It compares both results
// with the stored trees. r must be a snapshot.
func verifyLog(ctx context.Context, r pebble.Reader) error {
	var counters countersRow
	if _, err := (committed{r}).view(keyCounters, func(v []byte) error { return decodeRow(v, &counters) }); err != nil {
		return err
	}
	return trees.VerifyStored(ctx, r, func(from int64) ([]merkle.Leaf, error) {
		return readLeaves(r, uint64(from), min(uint64(from)+logChunk, counters.NextPosition))
	})
}
