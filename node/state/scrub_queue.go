package state

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry"
)

// This file holds the queue of keys whose old values must be wiped from the files. Its rows are in spaceScrub, ordered by Raft
// index.

// queueScrub queues a key for the erasure scrub, with the time of the Raft entry that is being applied.
func (a *applier) queueScrub(key []byte) {
	a.w.add(scrubKey(a.w.applied.Index, key), be64(uint64(a.batch.Time)))
	a.w.applied.Erasure = a.w.applied.Index
}

// OldestQueuedErasure returns the Raft index of the first erasure that is still queued, or 0 if there is none. It also returns the
// erasure's time by the leader's clock. That time is 0 if an earlier release queued the erasure.
func (s *Store) OldestQueuedErasure() (raftIndex uint64, erasedAt registry.Millis, err error) {
	it, err := s.queueBetween(0, s.LastErasureIndex())
	if err != nil {
		return 0, 0, err
	}
	defer it.Close()

	if !it.First() {
		return 0, 0, pebbledisk.WrapFileError(it.Error())
	}
	if value := it.Value(); len(value) == 8 {
		erasedAt = registry.Millis(binary.BigEndian.Uint64(value))
	}
	return scrubIndex(it.Key()), erasedAt, nil
}

// DequeueErasures removes the erasures up to a Raft index from the queue. It never removes one beyond ScrubStatus.ScrubbedIndex.
// It then wipes the removed queue rows from the files, because those rows contain the erased keys.
func (s *Store) DequeueErasures(ctx context.Context, throughIndex uint64) error {
	if err := s.scrub.stepping.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.scrub.stepping.Release(1)

	throughIndex = min(throughIndex, s.scrub.pass.Load().Clean)
	if throughIndex == 0 {
		return nil
	}
	if err := s.wipeRange(ctx, scrubKey(0, nil), scrubKey(throughIndex+1, nil)); err != nil {
		return fmt.Errorf("cannot update the list of erased data that is waiting to be wiped from disk: %w", pebbledisk.WrapFileError(err))
	}
	return nil
}

// wipeRange durably deletes the rows in [start, end), and removes them from the files.
func (s *Store) wipeRange(ctx context.Context, start, end []byte) error {
	if err := s.db.DeleteRange(start, end, pebble.NoSync); err != nil {
		return err
	}
	if err := s.snaps.awaitOpen(ctx); err != nil {
		return err
	}
	if err := s.Flush(); err != nil {
		return err
	}
	if err := s.compactRange(ctx, start, end); err != nil {
		return err
	}
	return s.awaitDeletions(ctx)
}

// queueBetween returns an iterator over the rows queued by the Raft entries in (after, through].
func (s *Store) queueBetween(after, through uint64) (*pebble.Iterator, error) {
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: scrubKey(after+1, nil), UpperBound: scrubKey(through+1, nil)})
	if err != nil {
		return nil, fmt.Errorf("cannot read the queue of erased data to wipe: %w", err)
	}
	return it, nil
}

// queuedKeys returns the distinct keys queued by the Raft entries in (after, through], sorted. After reaching the row limit, it
// still reads the remaining rows of the current entry. It also returns the Raft index up to which it has read all rows.
func (s *Store) queuedKeys(after, through uint64, limit int) (keys [][]byte, reached uint64, err error) {
	it, err := s.queueBetween(after, through)
	if err != nil {
		return nil, 0, err
	}
	defer it.Close()

	for it.First(); it.Valid(); it.Next() {
		index := scrubIndex(it.Key())
		if index > reached && len(keys) >= limit {
			break
		}
		reached = index
		keys = append(keys, bytes.Clone(it.Key()[scrubPrefix:]))
	}
	if !it.Valid() {
		reached = through
	}

	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal), reached, it.Error()
}

// The method rewrite sets each key to its current value again, so that the next compaction removes the key's old versions. An old
// version can remain in an SSTable if a snapshot was open when the table was written. A compaction skips such a table unless
// there is a newer write to merge into it.
func (s *Store) rewrite(ctx context.Context, keys [][]byte) error {
	for chunk := range slices.Chunk(keys, 64) {
		if err := ctx.Err(); err != nil {
			return err
		}

		// Load the blocks into the cache first, so that rewriteChunk does not read the disk while it blocks ApplyBatch.
		for _, key := range chunk {
			if _, err := (committed{s.db}).view(key, func([]byte) error { return nil }); err != nil {
				return err
			}
		}
		if err := s.rewriteChunk(chunk); err != nil {
			return err
		}
	}
	return nil
}

// rewriteChunk rewrites a few keys in one batch. It blocks ApplyBatch meanwhile.
func (s *Store) rewriteChunk(keys [][]byte) error {
	s.applying.Lock() // without the lock, the rewrite could overwrite a newer value from ApplyBatch
	defer s.applying.Unlock()
	batch := s.db.NewBatch()
	defer batch.Close()

	for _, k := range keys {
		found, err := committed{s.db}.view(k, func(v []byte) error { return batch.Set(k, v, nil) })
		if err == nil && !found {
			err = batch.Delete(k, nil)
		}
		if err != nil {
			return err
		}
	}
	return batch.Commit(pebble.NoSync)
}
