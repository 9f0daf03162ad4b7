package maintenance

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/semaphore"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/state"
)

// RaftLogLimitMultiplierDuringSnapshot multiplies the size limit of the Raft log while a snapshot is being sent to a follower.
// The follower will need the entries that come after the snapshot. If they were truncated during the transfer, the follower would
// need another snapshot.
const RaftLogLimitMultiplierDuringSnapshot = 8

// maxTrimBytes caps how far below its size limit the Raft log is trimmed. Trimming more would lengthen Bolt's list of free pages,
// which Bolt writes with every append (freelist.go).
const maxTrimBytes = 1 << 20

const (
	shrinkCheckInterval = 5 * time.Second
	shrinkRetryDelay    = 10 * time.Minute // how long to wait after a failed rewrite
)

// RaftLogCompactor truncates the Raft log and shrinks its file. It is safe for concurrent use.
type RaftLogCompactor struct {
	MaxLogBytes int64         // size limit of the Raft log
	MinFree     uint64        // the bytes that must stay free on the disk
	MeasureFree func() uint64 // returns the free bytes on the disk
	Event       event.Reporter

	Life      *lifecycle.Lifetime
	Raft      SnapshotRaft
	Log       *raftlog.Log
	State     *state.Store
	Machine   *fsm.StateMachine
	Retention *RaftLogRetention

	// CompactionLock is held while the Raft log is truncated or its file is rewritten.
	CompactionLock *semaphore.Weighted

	freelist freelistCost
}

// trimIfDue truncates the Raft log if it exceeds its size limit. It trims a little extra, so that the next trim is not due at
// once.
func (c *RaftLogCompactor) trimIfDue() {
	size := c.Log.SizeBytes()
	if size <= c.MaxLogBytes {
		return
	}
	sendingSnapshot := c.Machine.SnapshotStore().MustKeepRaftLog() || c.Retention.LowestIndexNeededInCluster() != 0
	if sendingSnapshot && size <= RaftLogLimitMultiplierDuringSnapshot*c.MaxLogBytes {
		return
	}

	// Do not wait for the lock, because a rewrite holds it for a long time and the caller has other tasks.
	if !c.CompactionLock.TryAcquire(1) {
		return
	}
	defer c.CompactionLock.Release(1)

	target := c.MaxLogBytes - min(c.MaxLogBytes/4, maxTrimBytes)
	keep := c.Log.CountNewestEntriesThatFit(target) // how many of the last entries fit into the target size
	_ = c.trim(keep)                                // after an error, the next call tries again
}

// The method trim deletes the oldest entries of the Raft log, and keeps the given number of entries. The entries to delete are
// usually already durable in the state, and the method then takes no snapshot. A snapshot would flush a partly filled memtable,
// and small flushes cause more compactions.
//
// Raft need not be told of the deletion, because it sends a snapshot to any follower whose next entry is missing.
func (c *RaftLogCompactor) trim(keep uint64) error {
	first, last, err := c.Log.FirstAndLastIndex()
	if err != nil {
		return err
	}
	durable, err := c.State.DurableIndex()
	if err != nil {
		return err
	}

	through := last - min(keep, last)
	if through >= durable {
		return c.Truncate(keep)
	}
	return c.Log.DeleteRange(first, through)
}

// Truncate deletes the oldest entries of the Raft log. It keeps entriesToKeep entries, and always at least one. It makes Raft
// take a snapshot, which flushes the state before any entry is deleted. The caller must hold CompactionLock.
func (c *RaftLogCompactor) Truncate(entriesToKeep uint64) error {
	if err := c.Raft.Reconfigure(func(config *raft.ReloadableConfig) { config.TrailingLogs = max(entriesToKeep, 1) }); err != nil {
		return err
	}

	future := c.Raft.Snapshot()
	return c.Life.AwaitFuture(context.Background(), future)
}

// truncateThrough deletes exactly the entries up to and including index. If those entries are not yet durable in the state, it
// first flushes the state. The caller must hold CompactionLock.
func (c *RaftLogCompactor) truncateThrough(index uint64) error {
	first, last, err := c.Log.FirstAndLastIndex()
	if err != nil || last == 0 || first > index {
		return err
	}
	if applied, _ := c.State.AppliedIndexAndTerm(); index > applied || index >= last {
		return fmt.Errorf("the Raft log still needs entry %d: it ends at %d, and is applied up to %d", index, last, applied)
	}

	durable, err := c.State.DurableIndex()
	if err != nil {
		return err
	}
	if durable <= index {
		if err := c.Machine.Flush(); err != nil {
			return err
		}
	}
	return c.Log.DeleteRange(first, index)
}

// verifyLog reads the whole Raft log. If an entry is damaged, this node could not send it to a follower, so verifyLog deletes
// that entry and all earlier ones. verifyLog returns an error even if the deletion succeeds, so that the operator checks the
// disk.
func (c *RaftLogCompactor) verifyLog(ctx context.Context) error {
	damaged, err := c.Log.ScanForCorruption(ctx)
	if err != nil || damaged == 0 {
		return err
	}

	_ = c.CompactionLock.Acquire(context.Background(), 1)
	defer c.CompactionLock.Release(1)

	if err := c.truncateThrough(damaged); err != nil {
		return fmt.Errorf("entry %d of the Raft log is damaged and cannot be cut off (by truncating the log): %w: "+
			"check again in a minute; if that does not help, %s",
			damaged, err, boltlog.ResetAdvice)
	}
	return fmt.Errorf("entry %d of the Raft log was damaged: the node has cut it off the log with all earlier entries, "+
		"since its state already includes the entry. Nothing is lost, and later checks will not report this damage. "+
		"Check the disk, which may be failing", damaged)
}

// Run calls ShrinkRaftLogFile periodically, until the node closes.
func (c *RaftLogCompactor) Run() {
	var lastFailure time.Time
	c.Life.RepeatUntilClosing(shrinkCheckInterval, func() {
		if time.Since(lastFailure) < shrinkRetryDelay {
			return
		}
		if err := c.ShrinkRaftLogFile(); err != nil {
			lastFailure = time.Now()
			what := fmt.Sprintf("the file of the Raft log stays large, which slows writes: %v", err)
			c.Event(event.CompactionFailed, what, "error", err)
		}
	})
}

// ShrinkRaftLogFile rewrites the Raft log's file if the file's free pages make appends expensive. That happens after the log has
// been far over its size limit. ShrinkRaftLogFile does nothing if the new copy of the file would leave less than MinFree on the
// disk.
func (c *RaftLogCompactor) ShrinkRaftLogFile() error {
	if !c.freelist.isRewriteDue(c.Log.WriteLatencies().Count, c.Log.ReclaimableBytes(), c.Log.SizeBytes()) {
		return nil
	}
	if c.MeasureFree() <= c.MinFree+uint64(c.Log.SizeBytes()) {
		return nil
	}

	_ = c.CompactionLock.Acquire(context.Background(), 1)
	defer c.CompactionLock.Release(1)
	return c.Log.RewriteFile(c.Life.Context())
}
