package raftlog

import (
	"errors"
	"fmt"
	"runtime"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/boltlog"
)

// OwnerNode is the interface through which GuardedLog queries the node that owns the Raft log.
type OwnerNode interface {
	// DurableIndex returns the index up to which the state is on disk, and so survives a crash without the log.
	DurableIndex() (uint64, error)

	// Committed returns the highest index that the node knows to be committed.
	Committed() uint64

	// HeldByState returns the last index that the state or a received snapshot includes. Raft needs no log entries up to that
	// index. The second result is false until Raft has started.
	HeldByState() (index uint64, running bool)
}

// GuardedLog is the raft.LogStore that Raft uses. It wraps Log, refuses deletions that would lose data, and stops the node
// on errors that would make Raft panic or get stuck. Only Raft may use it. Raft calls StoreLogs and deletes suffixes from
// a single goroutine.
type GuardedLog struct {
	*Log
	node OwnerNode

	lastStoreFailed    bool // the next StoreLogs must first delete any entries that the failed call left
	awaitsReplacements bool // conflicting entries were deleted, and the leader's replacements are not stored yet
}

// AsGuardedLog wraps l in the raft.LogStore that Raft must use.
func (l *Log) AsGuardedLog(node OwnerNode) *GuardedLog { return &GuardedLog{Log: l, node: node} }

// GetLog implements raft.LogStore. If the entry is corrupt, GetLog stops the node and ends the calling goroutine, because Raft
// would panic on a returned error. stable.Set handles a fatal write error in the same way.
func (g *GuardedLog) GetLog(index uint64, into *raft.Log) error {
	err := g.Log.GetLog(index, into)
	if err == nil {
		return nil
	}

	// Installing a snapshot beyond the end of the log leaves a gap in the indexes. A missing entry in such a gap, or outside the
	// log, is not corruption. Raft then sends a snapshot to the follower that needs the entry.
	held, running := g.node.HeldByState()
	outsideLog := err == raft.ErrLogNotFound // errors.Is would also match the wrapped error that a gap causes
	coveredGap := errors.Is(err, raft.ErrLogNotFound) && index <= held
	if outsideLog || coveredGap {
		return raft.ErrLogNotFound
	}
	if !boltlog.IsDamageError(err) || !running { // while Raft is starting, an error simply fails the start
		return err
	}

	g.stopNode(err, err) // later writes fail with err, which is also reported as the reason for stopping
	runtime.Goexit()
	return err
}

// StoreLog implements raft.LogStore.
func (g *GuardedLog) StoreLog(entry *raft.Log) error { return g.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore. After an error the leader steps down, and the outcome of its entries is unknown. The node
// recovers from a full disk by itself. Any other disk error stops the node, because the file can no longer be trusted: if fsync
// fails for a page, the next fsync does not retry that page.
//
// A full disk does stop the node if the node is replacing conflicting entries with the leader's. Raft v1.7.3 first deletes the
// old entries and then writes the new ones. If that write fails, Raft keeps its old last index. It then looks for the deleted
// entries on every message, and rejects every message until the node restarts.
func (g *GuardedLog) StoreLogs(entries []*raft.Log) error {
	err := g.store(entries)
	g.lastStoreFailed = err != nil
	switch {
	case err == nil:
		g.awaitsReplacements = false
	case g.awaitsReplacements:
		g.stopNode(err, fmt.Errorf("this node deleted Raft log entries that conflicted with the leader's, "+
			"and cannot write their replacements: %w", err))
	case !isFull(err) && !errors.Is(err, boltlog.ErrBadChecksum): // a bad checksum is detected before anything is written
		g.stopNode(err, fmt.Errorf("cannot write to the Raft log: %w", err))
	}
	return err
}

// The method store appends entries. If the previous write failed, it first deletes whatever that write left behind. Raft assumes
// that none of the failed entries is in the log, and reuses their indexes. Without the deletion, a leftover entry from an older
// term could follow the new entries.
func (g *GuardedLog) store(entries []*raft.Log) error {
	if g.lastStoreFailed {
		last, err := g.LastIndex()
		if err != nil {
			return err
		}
		if from := entries[0].Index; last >= from {
			if err := g.Log.DeleteRange(from, last); err != nil {
				return err
			}
		}
	}
	return g.Log.StoreLogs(entries)
}

// DeleteRange implements raft.LogStore.
//
// Raft deletes a prefix after it has taken a snapshot. The snapshot's last entry can be a no-op or a barrier. Raft does not pass
// such entries to the state, so the state's durable index can be lower than the snapshot's index. The prefix is deleted only up
// to the durable index, because at startup the log must continue where the state ends.
//
// Raft deletes a suffix that conflicts with a new leader's log. A range that ends at the last index is always such a suffix,
// because Raft is configured to keep at least one entry after a snapshot (TrailingLogs). If the suffix holds committed entries,
// the leader comes from a different history. The node cannot undo what it has applied, so it stops instead of deleting those
// entries.
func (g *GuardedLog) DeleteRange(firstIndex, lastIndex uint64) error {
	last, err := g.LastIndex()
	if err != nil {
		return err
	}

	if lastIndex >= last {
		if err := g.checkNotCommitted(firstIndex); err != nil {
			return err
		}
		if err := g.Log.DeleteRange(firstIndex, lastIndex); err != nil {
			return err
		}
		g.awaitsReplacements = true
		return nil
	}

	durable, err := g.node.DurableIndex()
	if err != nil {
		return fmt.Errorf("cannot determine which Raft log entries are still needed: %w", err)
	}
	return g.Log.DeleteRange(firstIndex, min(lastIndex, durable))
}

// checkNotCommitted is called before a leader overwrites the log from the given index on. If the entry at that index is
// committed, it stops the node and returns an error, because the node has applied that entry or is about to.
func (g *GuardedLog) checkNotCommitted(from uint64) error {
	applied := g.node.Committed()
	if from > applied {
		return nil
	}

	err := fmt.Errorf("a leader tried to overwrite entry %d, but this node has applied the entries up to %d: "+
		"the two have different histories of this registry, so one has lost acknowledged writes. On the node that is wrong, %s",
		from, applied, boltlog.ResetAdvice)
	g.stopNode(err, err)
	return err
}
