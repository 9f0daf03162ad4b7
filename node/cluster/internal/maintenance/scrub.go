package maintenance

// This file removes two kinds of unwanted entries from the Raft log: erased personal data, and damaged entries.

import (
	"context"
	"fmt"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/calls"
)

// Scrub removes erased data from this node's files. An erasure deletes a record from the state, but its bytes remain in old
// log entries, in the free pages of the log's file, and in the state's older tables.
func (c *Compactor) Scrub(ctx context.Context) error {
	release, err := c.Life.AcquireState()
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := c.Life.Bind(ctx)
	defer cancel()

	c.Compacting.Lock()
	defer c.Compacting.Unlock()
	if c.State.ErasureIndex() == c.Scrubs.Scrubbed() {
		return nil // nothing was erased since the last scrub
	}

	erasure, err := c.ensureEntryAfterErasure(ctx)
	if err != nil {
		return err
	}
	if err := c.truncateThrough(erasure); err != nil {
		return fmt.Errorf("cannot remove erased data from the Raft log up to entry %d: %w", erasure, err)
	}
	if err := c.Log.Rewrite(); err != nil {
		return fmt.Errorf("cannot rewrite the Raft log: %w", err)
	}
	if err := c.State.CompactErased(ctx); err != nil {
		return err
	}

	// Record the success last, so that an interrupted scrub is repeated.
	return c.Scrubs.NoteScrubbed(erasure)
}

// ensureEntryAfterErasure returns the Raft index of the latest erasure, once the log has an entry after it. Raft never deletes its
// last entry. So if the erasure is the last one, a leader appends a tick, an entry without a client's command. Applying the tick
// can carry out another erasure whose time has come, hence the loop.
func (c *Compactor) ensureEntryAfterErasure(ctx context.Context) (uint64, error) {
	for {
		erasure := c.State.ErasureIndex()
		if c.Raft.LastIndex() > erasure {
			return erasure, nil
		}

		if c.Leader.Leading() == nil {
			return 0, calls.ErrNoLeader
		}
		if _, err := c.Leader.AppendTick(ctx); err != nil {
			return 0, err
		}
	}
}

// verifyLog reads the whole Raft log. If an entry is damaged, it truncates the log through that entry, because this node could
// not send it to a follower. It returns an error even if that repair works, so that the operator checks the disk.
func (c *Compactor) verifyLog(ctx context.Context) error {
	damaged, err := c.Log.Scan(ctx)
	if err != nil || damaged == 0 {
		return err
	}

	c.Compacting.Lock()
	defer c.Compacting.Unlock()

	if err := c.truncateThrough(damaged); err != nil {
		return fmt.Errorf("entry %d of the Raft log is damaged and cannot be cut off (by truncating the log): %w: "+
			"check again in a minute; if that does not help, %s",
			damaged, err, boltlog.Wipe)
	}
	return fmt.Errorf("entry %d of the Raft log was damaged: the node has cut it off the log with all earlier entries, "+
		"since its state already includes the entry. Nothing is lost, and later checks will not report this damage. "+
		"Check the disk, which may be failing", damaged)
}
