package raftlog

import (
	"errors"
	"fmt"
	"runtime"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/boltlog"
)

// Node is what Guarded asks about the node that the log belongs to.
type Node interface {
	// DurableIndex is D, the index up to which the state survives a crash without the log.
	DurableIndex() (uint64, error)

	// Committed is the highest index that the node knows to be committed.
	Committed() uint64

	// HeldByState is the index up to which Raft needs no entries, because a state on this node holds them.
	// running is false until Raft runs.
	HeldByState() (index uint64, running bool)
}

// Guarded is the log as Raft gets it. It refuses what would lose data, and ends the node where Raft would
// panic or go wrong for ever. Only Raft uses it: StoreLogs and the deletion of a suffix from one goroutine.
type Guarded struct {
	*Log
	node Node

	suspect          bool // the last StoreLogs failed, so the next one must first delete what it may have written
	overruledDeleted bool // conflicting entries were deleted, and the leader's replacements are not stored yet
}

// Guard returns the log as Raft gets it.
func (l *Log) Guard(node Node) *Guarded { return &Guarded{Log: l, node: node} }

// GetLog implements raft.LogStore. A damaged entry ends the node before anything can use it. Raft panics when
// it cannot read a committed entry. So the calling goroutine ends here, as it does when a term cannot be
// saved (stable).
func (g *Guarded) GetLog(index uint64, into *raft.Log) error {
	err := g.Log.GetLog(index, into)
	if err == nil {
		return nil
	}

	// An entry that is outside the log, or in a gap that the state covers, is no corruption. Raft sends a snapshot instead.
	held, running := g.node.HeldByState()
	outsideLog := err == raft.ErrLogNotFound // a gap yields a wrapped error
	coveredGap := errors.Is(err, raft.ErrLogNotFound) && index <= held
	if outsideLog || coveredGap {
		return raft.ErrLogNotFound
	}
	if !boltlog.IsDamage(err) || !running {
		return err
	}

	g.end(err, err)
	runtime.Goexit()
	return err
}

// StoreLog implements raft.LogStore.
func (g *Guarded) StoreLog(entry *raft.Log) error { return g.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore. After an error the leader steps down, and the outcome of its entries is
// unknown. The node recovers from a full disk by itself. After any other error of the disk it must stop,
// because the file is in doubt: if fsync failed for a page, the next fsync does not write that page.
//
// A full disk ends the node too if it is found while a leader's entries replace others. Raft v1.7.3 first
// deletes the old entries, then writes the leader's. If the write fails, Raft still believes that its log
// ends where it did. It looks for the deleted entries at every message, and refuses every message, for ever.
// Only a restart helps.
func (g *Guarded) StoreLogs(entries []*raft.Log) error {
	err := g.store(entries)
	g.suspect = err != nil
	switch {
	case err == nil:
		g.overruledDeleted = false
	case g.overruledDeleted:
		g.end(err, fmt.Errorf("this node deleted Raft log entries that conflicted with the leader's, "+
			"and cannot write their replacements: %w", err))
	case !isFull(err) && !errors.Is(err, boltlog.ErrAltered): // ErrAltered: corrupted in transit, and nothing was written
		g.end(err, fmt.Errorf("cannot write to the Raft log: %w", err))
	}
	return err
}

// store first removes what a failed write may have left. Raft believes that none of its entries is in the
// log, and gives their indexes to others. An entry that was written after all would follow the new ones as a
// tail of an older term.
func (g *Guarded) store(entries []*raft.Log) error {
	if g.suspect {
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
// Raft deletes a prefix after a snapshot. The snapshot's index may be that of an entry that the state never
// sees, and so lie beyond what is durable. So a prefix is deleted only up to the durable index (DESIGN 9,
// rule 2).
//
// A range that ends at the last index is a suffix, which a new leader overwrites. A prefix never ends there,
// because TrailingLogs is at least 1. A suffix is deleted whole, unless this node has applied some of it.
// Only a leader of another history overwrites committed entries. This node cannot take back what it has
// applied, and would go on with a state that no other node has. So it stops.
func (g *Guarded) DeleteRange(from, to uint64) error {
	last, err := g.LastIndex()
	if err != nil {
		return err
	}
	if to >= last {
		if err := g.refuseOverruling(from); err != nil {
			return err
		}
		if err := g.Log.DeleteRange(from, to); err != nil {
			return err
		}
		g.overruledDeleted = true
		return nil
	}
	durable, err := g.node.DurableIndex()
	if err != nil {
		return fmt.Errorf("cannot determine which Raft log entries are still needed: %w", err)
	}
	return g.Log.DeleteRange(from, min(to, durable))
}

// refuseOverruling stops the node if a leader overwrites the entries after and including from, and this node
// has applied one of them or is about to.
func (g *Guarded) refuseOverruling(from uint64) error {
	applied := g.node.Committed()
	if from > applied {
		return nil
	}
	err := fmt.Errorf("a leader tried to overwrite entry %d, but this node has applied the entries up to %d: "+
		"the two have different histories of this registry, so one has lost acknowledged writes. On the node that is wrong, %s",
		from, applied, boltlog.Wipe)
	g.end(err, err)
	return err
}
