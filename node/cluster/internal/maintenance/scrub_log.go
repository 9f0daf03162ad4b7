package maintenance

// This file removes erased data from the Raft log: from its old entries, and from the free pages of its file.

import (
	"context"
	"fmt"
	"sort"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
)

// logCleanIndex returns the index up to which no entry is left in the log's file.
func (s *Scrubber) logCleanIndex() uint64 { return max(s.logClean.Load(), s.recorded()) }

// logScrub is what the periodic scrub of the log remembers between two ticks.
type logScrub struct {
	rewriteAt  time.Time
	rewriteErr error

	backups map[fsm.SnapshotInfo]time.Time // when the snapshot of each recent backup was last seen
}

// minAge returns the age from which entries may go. The first change file after a backup begins at its snapshot, and is made
// when the backup is complete. So the duration of a recent backup does not count.
func (s *Scrubber) minAge(last *logScrub) time.Duration {
	for _, snapshot := range s.StateDir.Snapshots() {
		if snapshot.IsBackup() {
			last.backups[snapshot] = time.Now()
		}
	}

	var longest time.Duration
	for snapshot, seen := range last.backups {
		if time.Since(seen) > s.logRetention() {
			delete(last.backups, snapshot)
			continue
		}
		longest = max(longest, seen.Sub(snapshot.Created))
	}
	return min(s.logRetention()+longest, s.maxHold())
}

// scrubOldEntries removes the entries that replication no longer needs, if the log's file holds erased data. Every node keeps the
// others, since any voter may lead next.
func (s *Scrubber) scrubOldEntries(ctx context.Context, last *logScrub) error {
	minAge := s.minAge(last)
	if s.State.ErasureIndex() <= s.logCleanIndex() {
		return nil
	}
	_, _ = s.ensureEntryAfterErasure(ctx) // fails on a follower, whose leader does it

	if time.Since(last.rewriteAt) < s.logRewriteInterval() { // a rewrite that fails costs as much as one that works
		return last.rewriteErr
	}
	through, err := s.lastRemovable(minAge)
	if err != nil || through <= s.logCleanIndex() {
		return err
	}
	if err := s.checkRoom(uint64(s.Compactor.Log.BytesAfter(through))); err != nil {
		return err
	}

	last.rewriteAt = time.Now()
	last.rewriteErr = s.scrubLogThrough(ctx, through)
	return last.rewriteErr
}

// lastRemovable returns the index up to which the periodic scrub may remove entries.
func (s *Scrubber) lastRemovable(minAge time.Duration) (uint64, error) {
	first, last, err := s.Compactor.Log.Bounds()
	if err != nil {
		return 0, err
	}
	applied, _ := s.State.Applied()
	if last == 0 { // a snapshot was installed, and no entry has followed
		return applied, nil
	}
	last = min(last, applied)

	needed := s.Retention.Needed()
	if s.Leader.Leading() == nil && !s.Retention.heardLately() {
		needed = first // after a start or without a leader, a transfer may run that this node does not know of
	}

	// A follower's last entry must stay too: Raft reads its term before it sends the next one.
	keepFrom := s.lastOlderThan(minAge, first, last)
	if needed != 0 && needed < keepFrom {
		keepFrom = max(needed, s.lastOlderThan(s.maxHold(), first, last))
	}
	return keepFrom - 1, nil
}

// lastOlderThan returns the last of the entries first..last that has at least this age, or first if none has.
func (s *Scrubber) lastOlderThan(age time.Duration, first, last uint64) uint64 {
	if last <= first {
		return first
	}

	now := s.Now()
	old := sort.Search(int(last-first), func(i int) bool {
		var entry raft.Log
		if err := s.Compactor.Log.GetLog(first+1+uint64(i), &entry); err != nil {
			return false // it is gone or damaged, and so of no use to a follower
		}
		return ageAt(now, entry.AppendedAt) < age
	})
	return first + uint64(old)
}

// scrubLogThrough removes the entries up to index from the log's file.
func (s *Scrubber) scrubLogThrough(ctx context.Context, index uint64) error {
	compactor := s.Compactor
	if compactor.Compacting.Acquire(ctx, 1) != nil {
		return ctx.Err()
	}
	defer compactor.Compacting.Release(1)

	if err := compactor.truncateThrough(index); err != nil {
		return fmt.Errorf("cannot remove erased data from the Raft log up to entry %d: %w", index, err)
	}
	if err := compactor.Log.Rewrite(ctx); err != nil {
		return fmt.Errorf("cannot rewrite the Raft log: %w", err)
	}

	s.logClean.Store(max(index, s.logClean.Load()))
	return nil
}

// ensureEntryAfterErasure returns the Raft index of the latest erasure, once the log has an entry after it. Raft never deletes its
// last entry. So if the erasure is the last one, a leader appends a tick, an entry without a client's command. Applying the tick
// can carry out another erasure whose time has come, hence the loop.
func (s *Scrubber) ensureEntryAfterErasure(ctx context.Context) (uint64, error) {
	for {
		erasure := s.State.ErasureIndex()
		if s.Compactor.Raft.LastIndex() > erasure {
			return erasure, nil
		}

		if s.Leader.Leading() == nil {
			return 0, peerrpc.ErrNoLeader
		}
		if _, err := s.Leader.AppendTick(ctx); err != nil {
			return 0, err
		}
	}
}
