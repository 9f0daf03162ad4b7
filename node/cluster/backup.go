package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/registry/state"
)

// Backup returns a consistent copy of the state. The caller reads it as an archive (node/archive) and closes
// it. The copy holds everything that any node acknowledged before the call. Writes go on. Before it returns,
// Backup reads all rows and compares them with the state's hash, which takes minutes on a large state. So a
// damaged file does not get into a backup and replace a good one.
//
// If the node cannot confirm that its state is complete, it refuses with an error of kind Unavailable: nobody
// leads, it is cut off, or it was removed. Restoring an incomplete copy loses what the others acknowledged,
// and that shows only later. With stale, Backup returns what the node has, and the header's AsOf says how old
// that is.
func (c *Cluster) Backup(ctx context.Context, stale bool) (*fsm.Checkpoint, error) {
	if c.data.StateDir == nil {
		return nil, fsm.ErrNoDir
	}
	done, err := c.acquireState()
	if err != nil {
		return nil, err
	}
	defer done()
	h := archive.Header{Kind: "backup", Node: c.cfg.Name, Version: c.cfg.Version}
	if err := c.follower.confirmUpToDate(ctx, stale); err != nil {
		if !stale && c.leadership.standing.notMember.Load() {
			return nil, calls.Unavailable("%v; for a backup ask a member, or this node for a stale one", c.leadership.standing.removedError())
		}
		if !stale {
			return nil, calls.Unavailable("this node cannot confirm that it has all that was acknowledged, and a backup of it may lack some: ask another, or for a stale one (--stale): %v", err)
		}
		h.AsOf = new(c.follower.stateAsOf(time.Now()))
	}
	return fsm.OpenCheckpoint(c.data.State, c.data.StateDir, h, func(copied *state.Store) error {
		err := copied.VerifyContent(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("no backup was made: %w", ctx.Err())
		}
		if err != nil {
			return fmt.Errorf("no backup was made, since the state of node %s is damaged or could not be read: %w: %s", c.cfg.Name, err, fsm.IfDamaged)
		}
		return nil
	})
}
