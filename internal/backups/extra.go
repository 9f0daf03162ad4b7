package backups

import (
	"context"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/plumbing/bytesize"
)

// This file makes the full backup with which the change files begin anew after a gap.

// maxExtras limits the extra backups between two regular ones. They prune nothing, so a node whose log is always too short
// would fill the disk with them.
const maxExtras = 3

// checkExtra refuses an extra backup that would be one too many, or take the room of the next regular one. Only that one prunes.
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

// restartChain makes an extra backup, and returns its path. It stores the changes each minute meanwhile, because a large backup
// can take longer than the node keeps them.
func (j job) restartChain(ctx context.Context, c chain, from ChangeSource) (path string, err error) {
	var saved savedBackup
	done := make(chan struct{})
	go func() {
		defer close(done)
		saved, err = j.putDated(ctx, Extra)
	}()

	ticker := time.NewTicker(time.Minute)
	defer ticker.Stop()
	previous := from.Head
	for {
		select {
		case <-done:
			if err != nil {
				return "", err
			}
			j.Say("%s", saved.result.Summary)
			return saved.Path(), nil
		case <-ticker.C:
		}

		// The next try makes up for a failure, and the caller's try after the backup reports it.
		if _, stored, err := j.putChanges(ctx, c, from, previous); err == nil {
			previous = stored
		}
	}
}
