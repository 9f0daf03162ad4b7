package gate

import (
	"context"
	"fmt"
	"time"

	"github.com/dcann/dcann/resolver/gate/internal/rows"
)

// History identifies the life of the gate's store, so that its backups displace no others. Gates on one store have the same
// history. An empty, restored, migrated or rolled-back store begins a new one.
//
// since is the time of the last restore, rollback or accepted loss, or zero. Older backups may have data that the store lacks.
func (g *Gate) History(ctx context.Context) (id string, since time.Time, _ error) {
	var storeRow rows.Gate
	if _, err := g.store.Read(ctx, rows.KeyGate, &storeRow); err != nil {
		return "", since, err
	}
	var lossAccepted int64
	if _, err := g.store.Read(ctx, rows.KeyLoss, &lossAccepted); err != nil {
		return "", since, err
	}

	if last := max(storeRow.Restored, lossAccepted); last > 0 {
		since = time.Unix(last, 0).UTC()
	}
	return fmt.Sprintf("%s-%d", storeRow.StoreID(), storeRow.Restored), since, nil
}
