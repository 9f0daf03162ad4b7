package state

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"golang.org/x/sync/semaphore"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry"
)

// This file implements the erasure scrub, which wipes erased data from the SSTables. Deleting a key in Pebble only adds a
// tombstone, and the old value stays in the files until a compaction. ApplyBatch therefore queues the key of each erased value
// (scrub_queue.go), and a scrub pass forces the compactions. A pass has three phases, each of which runs in bounded steps:
//
//  1. It writes each queued key again.
//  2. It compacts the tables that hold these writes down to the last level. This drops all old values (scrub_tables.go).
//  3. It waits until the replaced tables are deleted.

// scrubRow is the progress of the latest scrub pass. The row is stored in the database that is being scrubbed. The recorded
// progress therefore stays consistent with the SSTables, even after a crash or in a copy of the database.
type scrubRow struct {
	_         struct{}        `cbor:",toarray"`
	Clean     uint64          // data erased up to this Raft index is gone from all tables
	Through   uint64          // the value that Clean will have once the pass completes
	Began     registry.Millis // start time of the pass, by the caller's clock
	Rewritten uint64          // the keys queued up to this Raft index have been rewritten
	// Fence is Pebble's sequence number after the last rewrite. It is 0 during the first phase.
	Fence uint64
}

// scrubPass is a scrubRow plus the progress that is held only in memory.
type scrubPass struct {
	scrubRow

	// The field position is the key up to which the pass has compacted the tables. After a restart, the next step recomputes the
	// position from the tables.
	position  []byte
	compacted float64 // fraction of all table bytes that lie before position, in key order
}

// tableScrub holds a Store's state for the erasure scrub.
type tableScrub struct {
	stepping *semaphore.Weighted // a lock that is held during each step, and guards writes to the scrubPass
	pass     atomic.Pointer[scrubPass]
	events   tableEvents
}

// ScrubStatus is the progress of the erasure scrub, which wipes erased data from the database files.
type ScrubStatus struct {
	ScrubbedIndex uint64          // data erased up to this Raft index is gone from all tables
	Running       bool            // a pass has begun, and needs more calls of RunNextScrubStep
	Began         registry.Millis // when the latest pass began; 0 if there was none
	// Progress is roughly the fraction of the running pass that is complete. It is 1 if no pass is running.
	Progress float64

	// These fields cover the period since the store was opened, and count only compactions that ended during a scrub step.
	CompactedBytes    uint64 // total bytes written
	LargestCompaction uint64 // bytes read by the largest compaction
}

// rewriteShare is the part of ScrubStatus.Progress that the first phase accounts for.
const rewriteShare = 0.1

// ScrubStatus returns the progress of the erasure scrub. It does not wait for a running step.
func (s *Store) ScrubStatus() ScrubStatus {
	pass := s.scrub.pass.Load()
	status := ScrubStatus{ScrubbedIndex: pass.Clean, Running: pass.Clean < pass.Through, Began: pass.Began, Progress: 1}
	if status.Running {
		rewritten := float64(pass.Rewritten-pass.Clean) / float64(pass.Through-pass.Clean)
		status.Progress = rewriteShare*rewritten + (1-rewriteShare)*pass.compacted
	}
	status.CompactedBytes, status.LargestCompaction = s.scrub.events.totals()
	return status
}

// BeginScrub begins a scrub pass over all data erased so far, replacing any running pass. It does nothing if the latest pass
// already covers all erasures. To wipe the data completely, the caller must also truncate the Raft log up to LastErasureIndex, and
// delete older snapshots of the state.
func (s *Store) BeginScrub(ctx context.Context, now registry.Millis) error {
	if err := s.scrub.stepping.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.scrub.stepping.Release(1)

	row := s.scrub.pass.Load().scrubRow
	through := s.LastErasureIndex()
	if through <= row.Through {
		return nil
	}

	// Wait for open snapshots, because flushes and compactions keep everything that a snapshot can read.
	if err := s.snaps.awaitOpen(ctx); err != nil {
		return fmt.Errorf("cannot compact erased data while waiting for readers to finish: %w", err)
	}

	row.Through = through
	row.Began = now
	row.Fence = 0
	return s.savePass(scrubPass{scrubRow: row})
}

// RunNextScrubStep does the next step of the running pass, if there is one. The cost of a step is independent of the state's size. Reads
// and ApplyBatch continue meanwhile. After an error, the next call repeats the step.
func (s *Store) RunNextScrubStep(ctx context.Context) error {
	if err := s.scrub.stepping.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.scrub.stepping.Release(1)

	var err error
	switch pass := *s.scrub.pass.Load(); {
	case pass.Clean == pass.Through:
	case pass.Rewritten < pass.Through:
		err = s.rewriteStep(ctx, pass)
	case pass.Fence == 0:
		err = s.fenceStep(pass)
	default:
		err = s.compactStep(ctx, pass)
	}
	if err != nil {
		return fmt.Errorf("cannot remove erased data from the database files: %w", pebbledisk.WrapFileError(err))
	}
	return nil
}

// rewritePage is the approximate number of queued keys that one scrub step rewrites.
const rewritePage = 1024

func (s *Store) rewriteStep(ctx context.Context, pass scrubPass) error {
	keys, reached, err := s.queuedKeys(pass.Rewritten, pass.Through, rewritePage)
	if err != nil {
		return err
	}
	if err := s.rewrite(ctx, keys); err != nil {
		return err
	}

	pass.Rewritten = reached
	return s.savePass(pass)
}

// fenceStep ends the first phase by saving Pebble's newest sequence number in pass.Fence. The second phase skips tables that hold
// only writes with higher sequence numbers.
func (s *Store) fenceStep(pass scrubPass) error {
	if err := s.Flush(); err != nil {
		return err
	}
	levels, err := s.db.SSTables()
	if err != nil {
		return err
	}

	pass.Fence = max(newestWrite(levels), 1)
	if err := s.savePass(pass); err != nil {
		return err
	}
	return s.Flush() // without the flush, a crash would restart the pass with a later fence
}

// compactStep compacts the next table down towards the last level. If no table is left, it ends the pass.
func (s *Store) compactStep(ctx context.Context, pass scrubPass) error {
	more, err := s.seekTable(&pass)
	if err != nil {
		return err
	}

	if more {
		if err := s.compactRange(ctx, pass.position, keyAfter(pass.position)); err != nil {
			return err
		}
		// Seek again at once, before background compactions move new writes down to this position.
		more, err = s.seekTable(&pass)
		if err != nil {
			return err
		}
	}
	if more {
		s.scrub.pass.Store(&pass)
		return nil
	}

	if err := s.awaitDeletions(ctx); err != nil {
		return err
	}
	pass.Clean = pass.Through
	return s.savePass(pass)
}

// savePass writes the progress of a pass to the database. The progress becomes durable with the next flush, and never before the
// writes that precede it.
func (s *Store) savePass(pass scrubPass) error {
	value, err := encodeRow(&pass.scrubRow)
	if err != nil {
		return err
	}
	if err := s.db.Set(keyScrub, value, pebble.NoSync); err != nil {
		return fmt.Errorf("cannot save the progress of the erasure scrub: %w", err)
	}
	s.scrub.pass.Store(&pass)
	return nil
}

func (s *Store) loadPass() error {
	var pass scrubPass
	_, err := committed{s.db}.view(keyScrub, func(v []byte) error { return decodeRow(v, &pass.scrubRow) })
	if err != nil {
		return fmt.Errorf("row %s: %w", keyScrub, err)
	}

	// Earlier releases store no scrubRow, but they dequeue each erasure once its data is wiped. An empty queue therefore means
	// that all erased data is wiped.
	if oldest, _, err := s.OldestQueuedErasure(); err == nil && oldest == 0 {
		erasure := s.LastErasureIndex()
		pass.scrubRow = scrubRow{Clean: erasure, Through: erasure, Rewritten: erasure, Began: pass.Began}
	}
	s.scrub.pass.Store(&pass)
	return nil
}
