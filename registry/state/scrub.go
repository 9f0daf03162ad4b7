package state

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// This file wipes erased data from the disk, which is called scrubbing. Deleting a key in Pebble only adds a
// tombstone, and the old value stays in the files until a compaction. So ApplyBatch queues each such key as a row in
// the key space spaceScrub, and CompactErased forces the compactions.

// maxSingleKeys is the largest number of keys that CompactErased compacts one by one. With more keys it compacts
// whole key spaces.
const maxSingleKeys = 256

// CompactErased removes the bytes of erased and dropped data from the files of the store. It returns once the files
// that held them are deleted. It rewrites the SSTables that contain such data, in the worst case all of them. Reads and
// ApplyBatch continue meanwhile. The caller must also truncate the Raft log up to ErasureIndex, and delete older
// snapshots of the state.
func (s *Store) CompactErased(ctx context.Context) error {
	s.scrubbing.Lock()
	defer s.scrubbing.Unlock()

	rows, err := s.scrubQueue()
	if err != nil || len(rows) == 0 {
		return err
	}

	// Flushes and compactions keep everything that an open snapshot can read. So first wait until the
	// snapshots that can read the erased data are closed.
	if err := waitGroup(ctx, s.snaps.endGeneration()); err != nil {
		return fmt.Errorf("cannot compact erased data while waiting for readers to finish: %w", err)
	}

	keys := make([][]byte, len(rows))
	for i, row := range rows {
		keys[i] = row[scrubPrefix:]
	}
	slices.SortFunc(keys, bytes.Compare)
	keys = slices.CompactFunc(keys, bytes.Equal)

	if err := s.rewrite(ctx, keys); err != nil {
		return err
	}
	if err := s.Flush(); err != nil {
		return err
	}
	for _, span := range spansOf(keys) {
		if err := s.db.Compact(ctx, span[0], span[1], false); err != nil {
			return fmt.Errorf("cannot compact erased data: %w", plainError(err))
		}
	}

	if err := s.waitDeleted(ctx); err != nil {
		return fmt.Errorf("cannot compact erased data while waiting for old files to be deleted: %w", err)
	}
	return s.dequeueScrubs(rows)
}

// scrubQueue returns the keys of all rows in spaceScrub.
func (s *Store) scrubQueue() ([][]byte, error) {
	prefix := []byte{spaceScrub}
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: prefix, UpperBound: prefixEnd(prefix)})
	if err != nil {
		return nil, fmt.Errorf("cannot read the queue of erased data to wipe: %w", err)
	}
	defer it.Close()

	var rows [][]byte
	for it.First(); it.Valid(); it.Next() {
		if len(it.Key()) > scrubPrefix {
			rows = append(rows, bytes.Clone(it.Key()))
		}
	}
	return rows, plainError(it.Error())
}

// rewrite writes each key again with its current value, so that the next compaction removes the key's old versions.
// An old version can remain in an SSTable because a snapshot was open when the table was written. A compaction skips
// that table unless there is a newer write to merge into it.
func (s *Store) rewrite(ctx context.Context, keys [][]byte) error {
	for chunk := range slices.Chunk(keys, 64) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := s.rewriteChunk(chunk); err != nil {
			return fmt.Errorf("cannot remove erased data from the database files: %w", err)
		}
	}
	return nil
}

// rewriteChunk rewrites a few keys in one batch. It blocks ApplyBatch meanwhile.
func (s *Store) rewriteChunk(keys [][]byte) error {
	s.applying.Lock() // otherwise this could overwrite a newer value of ApplyBatch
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

// dequeueScrubs deletes these rows of spaceScrub. Their keys contain a Raft index, so a key that a later entry has
// queued again stays in the queue.
func (s *Store) dequeueScrubs(rows [][]byte) error {
	batch := s.db.NewBatch()
	defer batch.Close()
	for _, k := range rows {
		if err := batch.Delete(k, nil); err != nil {
			return err
		}
	}
	if err := batch.Commit(pebble.NoSync); err != nil {
		return fmt.Errorf("cannot update the list of erased data that is waiting to be wiped from disk: %w", err)
	}
	return nil
}

// spansOf returns the key ranges to compact for keys, which must be sorted.
func spansOf(keys [][]byte) (spans [][2][]byte) {
	if len(keys) <= maxSingleKeys {
		for _, k := range keys {
			spans = append(spans, [2][]byte{k, append(bytes.Clone(k), 0)})
		}
		return spans
	}
	// One range for each key space, which is the first byte of a key.
	for i, k := range keys {
		if i == 0 || k[0] != keys[i-1][0] {
			spans = append(spans, [2][]byte{{k[0]}, prefixEnd(k[:1])})
		}
	}
	return spans
}

// waitDeleted waits until all obsolete files are deleted.
func (s *Store) waitDeleted(ctx context.Context) error {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for s.Metrics().ObsoleteFiles > 0 {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
	return nil
}

// waitGroup is like wg.Wait, but returns early when ctx ends. Its goroutine then keeps running until wg is done.
func waitGroup(ctx context.Context, wg interface{ Wait() }) error {
	done := make(chan struct{})
	go func() {
		wg.Wait()
		close(done)
	}()

	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
