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

// logCleanIndex returns the index up to which all entries have been scrubbed from the Raft log's file.
func (s *Scrubber) logCleanIndex() uint64 { return max(s.logClean.Load(), s.recorded()) }

// logScrub is the state that the periodic Raft log scrub keeps between ticks.
type logScrub struct {
	rewriteAt  time.Time
	rewriteErr error

	backups map[fsm.SnapshotInfo]time.Time // when the snapshot of each recent backup was last seen
}

// minAge returns the age at which Raft entries may be removed: the usual age, plus the duration of any recent backup. The extra
// time keeps the entries for the first change file after a backup. That file is written only once the backup is complete, but
// needs all entries since the backup's snapshot.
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

// scrubOldEntries removes the entries that replication no longer needs, but only if the Raft log's file holds erased data. A
// follower also keeps the newer entries, because it may become the leader and have to send them.
func (s *Scrubber) scrubOldEntries(ctx context.Context, last *logScrub) error {
	minAge := s.minAge(last)
	if s.State.LastErasureIndex() <= s.logCleanIndex() {
		return nil
	}
	_, _ = s.ensureEntryAfterErasure(ctx) // on a follower this call fails, and the leader appends the entry instead

	// Wait between rewrites even if the last one failed, because a failed rewrite costs as much as a successful one.
	if time.Since(last.rewriteAt) < s.logRewriteInterval() {
		return last.rewriteErr
	}
	through, err := s.lastRemovable(minAge)
	if err != nil || through <= s.logCleanIndex() {
		return err
	}
	if err := s.checkRoom(uint64(s.Compactor.Log.SizeBytesAfterIndex(through))); err != nil {
		return err
	}

	last.rewriteAt = time.Now()
	last.rewriteErr = s.scrubLogThrough(ctx, through)
	return last.rewriteErr
}

// lastRemovable returns the index up to which the periodic scrub may remove entries.
func (s *Scrubber) lastRemovable(minAge time.Duration) (uint64, error) {
	first, last, err := s.Compactor.Log.FirstAndLastIndex()
	if err != nil {
		return 0, err
	}
	applied, _ := s.State.AppliedIndexAndTerm()
	if last == 0 { // a snapshot was installed, and no entry has followed
		return applied, nil
	}
	last = min(last, applied)

	needed := s.Retention.LowestIndexNeededInCluster()
	if s.Leader.Leading() == nil && !s.Retention.hasRecentPeerIndex() {
		// This node has just started or has no leader, so it may be unaware that a member is receiving a snapshot. Assume that
		// every entry is needed.
		needed = first
	}

	// Keep the newest of the old entries too. Before Raft sends an entry, it reads the term of the preceding entry.
	keepFrom := s.lastOlderThan(minAge, first, last)
	if needed != 0 && needed < keepFrom {
		keepFrom = max(needed, s.lastOlderThan(s.maxHold(), first, last))
	}
	return keepFrom - 1, nil
}

// lastOlderThan returns the index of the newest entry in [first, last] that has at least the given age. If there is none, it
// returns the first index.
func (s *Scrubber) lastOlderThan(age time.Duration, first, last uint64) uint64 {
	if last <= first {
		return first
	}

	now := s.Now()
	old := sort.Search(int(last-first), func(i int) bool {
		var entry raft.Log
		if err := s.Compactor.Log.GetLog(first+1+uint64(i), &entry); err != nil {
			return false // a missing or damaged entry is useless to followers, so treat it as old
		}
		return ageAt(now, entry.AppendedAt) < age
	})
	return first + uint64(old)
}

// scrubLogThrough truncates the Raft log through index, and rewrites its file so that no free page holds the removed entries.
func (s *Scrubber) scrubLogThrough(ctx context.Context, index uint64) error {
	compactor := s.Compactor
	if compactor.CompactionLock.Acquire(ctx, 1) != nil {
		return ctx.Err()
	}
	defer compactor.CompactionLock.Release(1)

	if err := compactor.truncateThrough(index); err != nil {
		return fmt.Errorf("cannot remove erased data from the Raft log up to entry %d: %w", index, err)
	}
	if err := compactor.Log.RewriteFile(ctx); err != nil {
		return fmt.Errorf("cannot rewrite the Raft log: %w", err)
	}

	s.logClean.Store(max(index, s.logClean.Load()))
	return nil
}

// ensureEntryAfterErasure makes sure that the Raft log has an entry after the latest erasure, and returns that erasure's index.
// Raft never deletes its last entry. If the erasure is the last entry, the leader therefore appends a tick (an entry without a
// client's command). The method loops, because applying the tick can trigger another erasure that has become due.
func (s *Scrubber) ensureEntryAfterErasure(ctx context.Context) (uint64, error) {
	for {
		erasure := s.State.LastErasureIndex()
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
