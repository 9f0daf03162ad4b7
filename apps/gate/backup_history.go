package gate

import (
	"context"
	"fmt"

	"github.com/dcann/dcann/apps/gate/internal/rows"
)

// History identifies the timeline of the gate's store, so that its backups displace no others. Gates on one store have the same
// timeline. An empty, restored, migrated or rolled-back store begins a new one. So does a gate that may run on a copy of the
// database, and it keeps that timeline when it is promoted. The first call at such a gate takes up to three seconds.
func (g *Gate) History(ctx context.Context) (string, error) {
	branch, err := g.ownership.Branch(ctx)
	if err != nil {
		return "", err
	}
	var storeRow rows.Gate
	if _, err := g.store.Read(ctx, rows.KeyGate, &storeRow); err != nil {
		return "", err
	}

	id := fmt.Sprintf("%s-%d", storeRow.StoreID(), storeRow.Restored)
	if branch != "" {
		id += "-" + branch
	}
	return id, nil
}

// FlushJournal appends the entries that the store has and the journal may lack, as after a failed write. Call it before you copy
// the journal: after an error, the copy may lack revocations that the gate has acknowledged.
func (g *Gate) FlushJournal(ctx context.Context) error { return g.maintenance.FlushJournal(ctx) }
