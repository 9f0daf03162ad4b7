package health

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/state"
)

// StorageCheck is the storage health check. It checks that this node can append and apply Raft entries fast enough. It watches the
// node's real writes, and probes the disk with a small write of its own.
type StorageCheck struct {
	StallTimeout time.Duration // the storage has a fault if it is slow or stuck for this long
	Space        *FreeSpaceGuard
	Life         *lifecycle.Lifetime
	Raft         Raft
	Log          *raftlog.Log
	State        *state.Store
	Machine      *fsm.StateMachine

	probeErr      lifecycle.LastError
	probeLatency  SlowStreakTracker
	appendLatency SlowStreakTracker
	stuckSamples  atomic.Int64                    // consecutive samples in which an entry was waiting and nothing was applied
	wasExhausted  atomic.Bool                     // the last result of HasNoRoomForEntry
	refusal       atomic.Pointer[snapshotRefusal] // nil unless the last offered snapshot was too large for the disk

	// These fields hold the previous sample. Only the Monitor's goroutine uses them.
	lastWrites   raftlog.DurationHistogram
	lastProgress fsm.ProgressMarker
}

// Run periodically measures the free space and probes the disk, until the node closes. A standalone node skips the probe, because
// it has no successor to hand over to, and its real writes reveal any fault.
func (s *StorageCheck) Run(isStandaloneNode bool) {
	probe := func() error {
		s.Space.refresh()
		if isStandaloneNode {
			return nil
		}
		return s.Space.disk.Probe(s.Space.dir)
	}

	s.Life.RepeatUntilClosing(ProbeInterval, func() {
		err := s.probeLatency.TimeOperation(probe)
		s.probeErr.Set(err)
	})
}

// The method sample records the progress of the Raft log and the state machine. The Monitor calls it every SampleInterval.
func (s *StorageCheck) sample() {
	writes := s.Log.WriteLatencies()
	progress := s.Machine.ProgressMarker()

	if count := writes.Count - s.lastWrites.Count; count > 0 {
		mean := (writes.Sum - s.lastWrites.Sum) / time.Duration(count)
		s.appendLatency.record(mean)
	}

	if progress == s.lastProgress && s.hasUnappliedCommand() {
		s.stuckSamples.Add(1)
	} else {
		s.stuckSamples.Store(0)
	}

	s.lastWrites = writes
	s.lastProgress = progress
}

// hasUnappliedCommand reports whether a committed command is waiting to be applied. Comparing the commit index with the applied
// index is not enough, because the state machine never sees the no-op entry of a new leader.
func (s *StorageCheck) hasUnappliedCommand() bool {
	commit := s.Raft.CommitIndex()
	if s.Machine.IsApplying() {
		return true
	}
	if commit <= s.Machine.AppliedIndex() {
		return false
	}

	var entry raft.Log
	err := s.Log.GetLog(commit, &entry)
	return err == nil && entry.Type == raft.LogCommand
}

// checkWritable returns an error if this node cannot store or apply entries.
func (s *StorageCheck) checkWritable() error {
	if err := s.LastSnapshotSpaceError(); err != nil {
		return err
	}
	if free := s.Space.LastFreeBytes(); free < s.Space.reserve {
		return fmt.Errorf("this node's disk is nearly full, %d MiB free: expected at least %d MiB", free>>20, s.Space.reserve>>20)
	}
	if s.Log.IsDiskFull() {
		return errors.New("the disk has no room for the Raft log")
	}

	if err := s.State.DiskError(); err != nil {
		return fmt.Errorf("the state database cannot be written: %w", StripErrorPath(err))
	}
	if err := s.probeErr.Get(); err != nil {
		return fmt.Errorf("no file can be written in the data directory: %w", StripErrorPath(err))
	}

	if stuck := time.Duration(s.stuckSamples.Load()) * SampleInterval; stuck > s.StallTimeout {
		return fmt.Errorf("this node has made no progress in applying a Raft entry for %s", stuck)
	}
	return nil
}

// checkSpeed returns an error if writes have been slow for StallTimeout, or if one hangs.
func (s *StorageCheck) checkSpeed() error {
	if slowFor := s.slowFor(); slowFor > s.StallTimeout {
		return fmt.Errorf("the disk is slow: for %s, each write has taken more than %s", slowFor.Round(time.Second), SlowOperationThreshold)
	}
	return s.CheckWriteNotStalled()
}

// CheckWriteNotStalled returns an error if the current write to the Raft log has taken more than half of StallTimeout. After the
// whole timeout, the watchdog stops the node.
func (s *StorageCheck) CheckWriteNotStalled() error {
	limit := s.StallTimeout / 2
	if stalled := s.Log.CurrentStallDuration(); stalled > limit {
		return fmt.Errorf("a write to the Raft log has taken %s so far: expected less than %s",
			stalled.Round(time.Millisecond), limit)
	}
	return nil
}

// The method slow reports whether writes are slow now, even if that is not a fault yet.
func (s *StorageCheck) slow() bool {
	return max(s.slowFor(), s.Log.CurrentStallDuration()) > SlowOperationThreshold
}

func (s *StorageCheck) slowFor() time.Duration {
	return max(s.probeLatency.SlowStreakDuration(), s.appendLatency.SlowStreakDuration())
}

// HasNoRoomForEntry reports whether the disk has no room for even one entry. If a node with such a disk became the leader, it would
// be deposed at its first append.
//
// The result becomes true when a write to the Raft log finds the disk full, and stays true until space is freed. Log.IsDiskFull
// alone is not enough, because it describes only the last write. A small write, such as storing a new term, can succeed on a full
// disk.
func (s *StorageCheck) HasNoRoomForEntry() bool {
	const minRoom = 1 << 20 // bytes
	exhausted := s.Space.LastFreeBytes() < minRoom && (s.wasExhausted.Load() || s.Log.IsDiskFull())
	s.wasExhausted.Store(exhausted)
	return exhausted
}

// snapshotRefusal records why and when this node rejected a snapshot.
type snapshotRefusal struct {
	err error
	at  time.Time
}

// refusalLasts is how long a rejected snapshot is reported as a fault. The leader repeats its offer within this time.
const refusalLasts = 15 * time.Second

// CheckRoomForSnapshot returns an error if dir has no room for a snapshot of this size in addition to the current state. The node
// then cannot catch up, so the error is also reported as a health fault.
func (s *StorageCheck) CheckRoomForSnapshot(dir string, snapshotBytes uint64) error {
	needed := snapshotBytes + fsm.SnapshotMinFreeBytes
	free, err := s.Space.disk.Free(dir)
	if err != nil || free >= needed {
		s.refusal.Store(nil)
		return nil
	}

	err = fmt.Errorf("this node's disk has no room for a copy of the state, %d MiB free: expected at least %d MiB", free>>20, needed>>20+1)
	s.refusal.Store(&snapshotRefusal{err, time.Now()})
	return err
}

// LastSnapshotSpaceError returns the error from the last call of CheckRoomForSnapshot. It returns nil if that call succeeded, or
// is older than refusalLasts.
func (s *StorageCheck) LastSnapshotSpaceError() error {
	refusal := s.refusal.Load()
	if refusal == nil || time.Since(refusal.at) >= refusalLasts {
		return nil
	}
	return refusal.err
}
