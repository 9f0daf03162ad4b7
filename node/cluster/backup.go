package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/state"
)

// Backup returns a consistent snapshot of the state. The caller must read the snapshot as an archive (node/archive), and then
// close it. The snapshot holds everything that any node acknowledged before the call. Writes continue meanwhile.
//
// Before it returns, Backup reads all rows and compares them with the state's hash, so that a damaged backup never replaces a
// good one. That takes minutes on a large state.
//
// Backup returns an error of kind Unavailable if the node cannot confirm that its state is complete. That happens if there is no
// leader, or if the node is partitioned or was removed. Restoring an incomplete snapshot would silently lose acknowledged writes.
// If allowStale is true, Backup returns the node's state anyway, and the AsOf field of the archive's header says how old the
// state is. Backup always fails on a node that has no data yet, or whose backups are newer than its data.
func (c *Cluster) Backup(ctx context.Context, allowStale bool) (*fsm.StateSnapshot, error) {
	if err := c.backupCheck.allowBackup(); err != nil {
		return nil, err
	}
	if c.data.StateDir == nil {
		return nil, fsm.ErrNoTransferDir
	}
	release, err := c.life.KeepStateStoreOpen()
	if err != nil {
		return nil, err
	}
	defer release()

	header := archive.Header{Kind: "backup", Node: c.cfg.Name, Version: c.cfg.Version}
	if err := c.confirmUpToDate(ctx, allowStale); err != nil {
		if !allowStale {
			return nil, c.incompleteBackupError(err)
		}
		header.AsOf = new(c.stateAsOf(time.Now()))
	}

	if err := c.checkHasData(); err != nil {
		if hasEntries, _ := c.data.HasEntriesAfterBootstrap(); allowStale && hasEntries {
			return nil, peerrpc.Unavailablef("this node has no data yet in its state, but its Raft log has entries: " +
				"wait until it is ready or, if the majority is lost, keep them with dcann cluster recover")
		}
		return nil, err
	}
	return fsm.OpenStateSnapshotContext(ctx, c.data.State, c.data.StateDir, header, c.verifyBackup)
}

// checkHasData returns an error if the state has no policy yet. The first policy names the country, and precedes all records.
func (c *Cluster) checkHasData() error {
	if c.data.State.Policy() == nil {
		return peerrpc.Unavailablef("this node has no data yet: wait until it is ready")
	}
	return nil
}

// confirmUpToDate returns nil once the state holds everything that was acknowledged before the call.
func (c *Cluster) confirmUpToDate(ctx context.Context, stale bool) error {
	// The caller accepts a stale backup, usually because there is no leader. Do not wait long for one.
	if stale {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.cfg.LeaderWait)
		defer cancel()
	}

	err := c.reads.ReadIndex(ctx)
	if err != nil && c.self.IsSoleVoter() && c.life.Err() == nil {
		// This node is the only voter, so its state contains every acknowledged write, even if the node cannot write now.
		return nil
	}
	return err
}

func (c *Cluster) incompleteBackupError(cause error) error {
	if c.self.IsRemoved() {
		return peerrpc.Unavailablef("%v; back up a member instead, or take a stale backup of this node", c.self.RemovedError())
	}
	return peerrpc.Unavailablef("this node cannot confirm that it has every acknowledged write, so its backup may lack some: "+
		"back up another node, or accept a stale backup (--stale): %v", cause)
}

// stateAsOf returns a time such that the state holds every write acknowledged before it, or zero if no such time is known.
func (c *Cluster) stateAsOf(now time.Time) time.Time {
	age, known := c.Staleness()
	if !known {
		return time.Time{}
	}
	return now.Add(-age).UTC()
}

func (c *Cluster) verifyBackup(ctx context.Context, snapshot *state.Store) error {
	err := snapshot.VerifyContent(ctx)
	if ctx.Err() != nil {
		return fmt.Errorf("no backup was made: %w", ctx.Err())
	}
	if cause.IsLocalOSError(err) {
		return fmt.Errorf("no backup was made, since the state of node %s could not be read: %w", c.cfg.Name, err)
	}
	if err != nil {
		return fmt.Errorf("no backup was made, since the state of node %s is damaged or could not be read: %w: %s",
			c.cfg.Name, err, fsm.DamageAdvice)
	}
	return nil
}
