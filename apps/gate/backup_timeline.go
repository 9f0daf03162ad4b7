package gate

import (
	"context"
	"fmt"

	"github.com/dcann/dcann/apps/gate/internal/rows"
)

// TimelineID returns the ID of the store's timeline. The ID distinguishes each timeline's backups, so that pruning does not
// delete one timeline's backups in favour of another's. Gates that share a store have the same timeline. An empty, restored,
// migrated or rolled-back store begins a new timeline.
//
// A gate also begins a new timeline if it may be running on a copy of the database. It keeps that timeline after
// PromoteRestoredStore. At such a gate, the first call of TimelineID takes up to three seconds.
func (g *Gate) TimelineID(ctx context.Context) (string, error) {
	branch, err := g.ownership.DatabaseCopyName(ctx)
	if err != nil {
		return "", err
	}
	var storeRow rows.StoreInfo
	if _, err := g.store.Read(ctx, rows.KeyGate, &storeRow); err != nil {
		return "", err
	}

	id := fmt.Sprintf("%s-%d", storeRow.StoreID(), storeRow.Restored)
	if branch != "" {
		id += "-" + branch
	}
	return id, nil
}

// FlushJournal brings the revocation journal up to date. After a failed write, for example, some entries may exist only in the
// store. Call FlushJournal before copying the journal. If the call fails, the copy may lack revocations that the gate has
// acknowledged.
func (g *Gate) FlushJournal(ctx context.Context) error { return g.maintenance.FlushJournal(ctx) }
