package cluster

import (
	"context"
	"fmt"

	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/calls"
)

// Scrub is Cluster.Scrub.
func (u *upkeep) Scrub(ctx context.Context) error {
	done, err := u.acquireState()
	if err != nil {
		return err
	}
	defer done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer u.atQuit(cancel)()
	u.compacting.wait()
	defer u.compacting.unlock()
	if u.data.State.ErasureIndex() == u.data.Scrubbed() {
		return nil
	}
	erased, err := u.appendPastErasure(ctx)
	if err != nil {
		return err
	}
	if err := u.cutPast(erased); err != nil {
		return fmt.Errorf("cannot remove erased data from the Raft log up to entry %d: %w", erased, err)
	}
	if err := u.data.Log.Rewrite(); err != nil {
		return fmt.Errorf("cannot rewrite the Raft log: %w", err)
	}
	if err := u.data.State.CompactErased(ctx); err != nil {
		return err
	}
	// Remembered last, so that an interrupted scrub is done again.
	return u.data.NoteScrubbed(erased)
}

// appendPastErasure makes sure that the log has an entry past the last erasure, because Raft never deletes
// the last entry. It returns the index of that erasure. The entry that it appends may itself cause an erasure
// that is due, so it checks again.
func (u *upkeep) appendPastErasure(ctx context.Context) (erased uint64, err error) {
	for {
		erased = u.data.State.ErasureIndex()
		if u.raft.LastIndex() > erased {
			return erased, nil
		}
		if u.leadership.leading() == nil {
			return 0, calls.ErrNoLeader
		}
		if _, err := u.leadership.appendTick(ctx); err != nil {
			return 0, err
		}
	}
}

// scanLog reads the Raft log. If an entry is damaged and the state holds its effect, scanLog cuts it off
// together with all earlier ones, since this node could not send it to a follower that lacks it. The error
// says so.
func (u *upkeep) scanLog(ctx context.Context) error {
	bad, err := u.data.Log.Scan(ctx)
	if err != nil || bad == 0 {
		return err
	}
	u.compacting.wait()
	defer u.compacting.unlock()
	if err := u.cutPast(bad); err != nil {
		return fmt.Errorf("entry %d of the Raft log is damaged and cannot be cut off (by truncating the log): %w: "+
			"check again in a minute; if that does not help, %s",
			bad, err, boltlog.Wipe)
	}
	return fmt.Errorf("entry %d of the Raft log was damaged: the node has cut it off the log with all earlier entries, "+
		"since its state already includes the entry. Nothing is lost, and later checks will not report this damage. "+
		"Check the disk, which may be failing", bad)
}
