package backups

import (
	"context"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/bytesize"
)

// This file makes the extra full backup that restarts the chain of change files after a gap.

// maxExtras limits the extra backups between two regular ones. Extra backups do not trigger retention. Without the limit, a node
// whose Raft log is always too short would fill the disk.
const maxExtras = 3

// checkExtra returns an error if another extra backup would exceed maxExtras, or leave no space for the next regular backup. That
// space is reserved because only a regular backup triggers retention.
func (j job) checkExtra(ctx context.Context, c chain, timeline string) error {
	if c.extras(timeline) >= maxExtras {
		return fmt.Errorf("%d extra backups were made since the last regular one, so no further one is made: "+
			"no changes are backed up until you make a backup without --changes. A node drops its entries at POST /scrub, "+
			"so back up the changes just before that. It also drops them after scrub-every, which is at most a third of erase-within, "+
			"and above log-bytes: raise these settings, or back up the changes more often", maxExtras)
	}

	var largest int64
	for _, f := range c.series.files {
		largest = max(largest, f.Size)
	}
	if !j.store.hasRoom(ctx, 2*largest) {
		return fmt.Errorf("the disk of %s lacks the room for an extra backup and the next regular one, %s each above --min-free: "+
			"free some space, or make a backup without --changes", j.Dir, bytesize.Format(largest))
	}
	return nil
}

// restartChain makes an extra backup, and returns its path. While the backup runs, restartChain stores the node's changes every
// minute. The node might otherwise discard them before a large backup ends.
func (j job) restartChain(ctx context.Context, c chain, from NodeChangeSource) (path string, err error) {
	var saved savedBackup
	done := make(chan struct{})
	go func() {
		defer close(done)
		saved, err = j.putDated(ctx, Extra)
	}()

	ticker := time.Tick(time.Minute)
	previous := from.Head
	for {
		select {
		case <-done:
			if err != nil {
				return "", err
			}
			j.Say("%s", saved.result.Summary)
			return saved.Path(), nil
		case <-ticker:
		}

		// Ignore errors, because the next tick retries. If the failure lasts, the caller reports it when it tries again after the
		// backup.
		if _, stored, err := j.putChanges(ctx, c, from, previous); err == nil {
			previous = stored
		}
	}
}
