package maintenance

// This file removes erased data from a node's directory. An erasure deletes a record from the state, but the record's bytes
// remain in three places: the state's older tables (scrub_tables.go), the Raft log (scrub_log.go), and snapshots. Each place is
// clean up to some Raft index, and the node is clean up to the lowest of the three indexes.

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
)

// Scrubber removes erased data from the node's files by a deadline, in bounded steps. It is safe for concurrent use.
type Scrubber struct {
	ScrubSchedule
	MinFree     uint64           // the bytes that must stay free on the disk
	MeasureFree func() uint64    // returns the free bytes on the disk
	Now         func() time.Time // the wall clock
	Event       event.Reporter

	Life      *lifecycle.Lifetime
	State     *state.Store
	StateDir  *fsm.Dir // nil if this node makes no snapshots
	Compactor *RaftLogCompactor
	Retention *RaftLogRetention
	Scrubs    ScrubProgressStore
	Leader    TickAppender

	// ProgressLock serialises calls of recordProgress.
	ProgressLock *semaphore.Weighted

	logClean atomic.Uint64 // index up to which this process has scrubbed the Raft log's file

	tablesFault, logFault lifecycle.LastError

	mu         sync.Mutex
	oldest     uint64    // Raft index of the oldest queued erasure, as OldestUnscrubbedErasureAge last saw it
	oldestSeen time.Time // when OldestUnscrubbedErasureAge first saw that erasure; zero if none is pending
}

// ScrubSSTablesPeriodically scrubs the state's tables, until the node closes.
func (s *Scrubber) ScrubSSTablesPeriodically() {
	s.repeat(&s.tablesFault, func(ctx context.Context) error {
		if err := s.scrubDueTables(ctx); err != nil {
			return err
		}
		return s.recordProgress(ctx)
	})
}

// ScrubRaftLogPeriodically scrubs the Raft log and removes overdue snapshots, until the node closes. It is separate from
// ScrubSSTablesPeriodically, so that a slow table compaction does not delay this work.
func (s *Scrubber) ScrubRaftLogPeriodically() {
	last := logScrub{backups: map[fsm.SnapshotInfo]time.Time{}}
	s.repeat(&s.logFault, func(ctx context.Context) error {
		snapshotErr := s.expireSnapshots()
		logErr := s.scrubOldEntries(ctx, &last)
		return errors.Join(snapshotErr, logErr)
	})
}

// The method repeat runs the job at each tick, and stores the job's error in the given LastError. It logs when the job starts
// failing, and when the job recovers.
func (s *Scrubber) repeat(fault *lifecycle.LastError, job func(context.Context) error) {
	ctx := s.Life.Context()
	s.Life.RepeatUntilClosing(s.tick(), func() {
		if s.Life.Err() != nil {
			return
		}
		err := job(ctx)
		if ctx.Err() != nil {
			return
		}

		wasFailing := fault.Get() != nil
		fault.Set(err)
		switch {
		case err != nil && !wasFailing:
			s.Event(event.ScrubFailed, fmt.Sprintf("the erasure scrub failed, so erased data is still in the files: %v", err), "error", err)
		case err == nil && wasFailing:
			s.Event(event.ScrubRecovered, "the erasure scrub works again")
		}
	})
}

// ScrubNow removes all data erased so far, at full speed and without keeping Raft entries for followers. It does not remove
// snapshots. If a snapshot still holds erased data, ScrubNow returns an error that names the snapshot.
func (s *Scrubber) ScrubNow(ctx context.Context) error {
	release, err := s.Life.KeepStateStoreOpen()
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := s.Life.ChildContext(ctx)
	defer cancel()

	if s.isClean() {
		return s.checkSnapshots(s.recorded()) // a snapshot from another node may still hold erased data
	}
	erasure, err := s.ensureEntryAfterErasure(ctx)
	if err != nil {
		return err
	}

	if err := s.scrubLogThrough(ctx, erasure); err != nil {
		return err
	}
	if err := s.scrubTablesThrough(ctx, erasure); err != nil {
		return err
	}
	if err := s.recordProgress(ctx); err != nil {
		return err
	}
	return s.checkSnapshots(erasure)
}

// checkSnapshots returns an error that names the snapshots that still hold data erased at or before index.
func (s *Scrubber) checkSnapshots(index uint64) error {
	var names []string
	for _, snapshot := range s.StateDir.Snapshots() {
		if snapshot.ScrubbedIndex < index {
			names = append(names, snapshot.String())
		}
	}
	if len(names) == 0 {
		return nil
	}
	return peerrpc.Unavailablef("erased data has left the Raft log and the tables, but is still in these snapshots: %s: "+
		"wait until they are released, or stop what reads them", strings.Join(names, ", "))
}

// expireSnapshots removes the snapshots that would keep the oldest erasure's data on disk past its deadline.
func (s *Scrubber) expireSnapshots() error {
	var overdue uint64
	if s.OldestUnscrubbedErasureAge() >= s.maxHold() {
		overdue, _, _ = s.State.OldestQueuedErasure() // after an error, the next tick tries again
	}

	expired, err := s.StateDir.ExpireSnapshots(overdue, s.minSnapshotLifetime())
	for _, snapshot := range expired {
		what := fmt.Sprintf("removing the snapshot %s, which would keep erased data past its deadline: "+
			"its reader fails; make that faster, or raise erase-within", snapshot)
		s.Event(event.SnapshotExpired, what, "snapshot", snapshot)
	}
	if err != nil {
		return fmt.Errorf("a snapshot cannot be removed: %w", err)
	}
	return nil
}

// recordProgress dequeues the erasures whose data is gone from all files. It then persists the index up to which all files are
// clean.
func (s *Scrubber) recordProgress(ctx context.Context) error {
	if s.ProgressLock.Acquire(ctx, 1) != nil {
		return ctx.Err()
	}
	defer s.ProgressLock.Release(1)

	clean := min(s.State.ScrubStatus().ScrubbedIndex, s.logCleanIndex())
	for _, snapshot := range s.StateDir.Snapshots() {
		clean = min(clean, snapshot.ScrubbedIndex)
	}
	if clean <= s.recorded() && !s.isQueued(clean) {
		return nil
	}

	if err := s.State.DequeueErasures(ctx, clean); err != nil {
		return err
	}
	// Persist the index last, so that the work is repeated if this call is interrupted.
	return s.Scrubs.SetScrubbedIndex(clean)
}

// The method "recorded" returns the persisted index up to which all files are clean. If that index is past the last erasure, it
// is corrupt, and the result is 0.
func (s *Scrubber) recorded() uint64 {
	index := s.Scrubs.ScrubbedIndex()
	if index > s.State.LastErasureIndex() {
		return 0
	}
	return index
}

// isClean reports whether no erasure is pending. It also checks the state's erasure queue, because an installed snapshot brings
// in another node's tables, which may not be clean.
func (s *Scrubber) isClean() bool {
	return s.recorded() == s.State.LastErasureIndex() && !s.isQueued(math.MaxUint64)
}

// isQueued reports whether an erasure at or before index is still in the state's queue. It returns true if the lookup fails.
func (s *Scrubber) isQueued(index uint64) bool {
	oldest, _, err := s.State.OldestQueuedErasure()
	if err != nil {
		return true
	}
	return oldest != 0 && oldest <= index
}

// OldestUnscrubbedErasureAge returns the age of the oldest erasure whose data is still in a file, or 0 if there is none. If the
// erasure's time is unknown or in the future, the age is measured from the moment when this process first saw the erasure.
func (s *Scrubber) OldestUnscrubbedErasureAge() time.Duration {
	clean := s.isClean()
	index, at, _ := s.State.OldestQueuedErasure() // on error, the time is 0, which means unknown

	s.mu.Lock()
	defer s.mu.Unlock()
	if clean {
		s.oldestSeen = time.Time{}
		return 0
	}
	if s.oldestSeen.IsZero() || index != s.oldest {
		s.oldest = index
		s.oldestSeen = time.Now()
	}

	age := max(time.Since(s.oldestSeen), time.Millisecond)
	if at != 0 {
		age = max(age, s.Now().Sub(at.Time()))
	}
	return age
}

// Fault returns the error that blocks the periodic erasure scrub, or nil. It does not block.
func (s *Scrubber) Fault() error {
	if err := s.tablesFault.Get(); err != nil {
		return err
	}
	return s.logFault.Get()
}

// checkRoom returns an error if writing this many bytes would leave less than MinFree on the disk. Below MinFree, the node
// rejects clients' writes.
func (s *Scrubber) checkRoom(bytes uint64) error {
	free := s.MeasureFree()
	if free >= s.MinFree && free-s.MinFree >= bytes {
		return nil
	}
	return fmt.Errorf("the disk has %d MiB free, and rewriting the files needs %d MiB more than min-free: make space",
		free>>20, bytes>>20+1)
}
