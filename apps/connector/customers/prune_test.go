package customers

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

// PruneEvents removes expired events only once they are delivered. A run stops after skipping maxSkipped undelivered events, and
// the next run resumes at that point, even after the store is reopened.
func TestPruneIsBoundedAndResumesAfterRestart(t *testing.T) {
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ctx := t.Context()
		rows := rogue.Must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
		defer rows.Close()
		start := func() *Store {
			return rogue.Must(Open(ctx, rows, nil, Options{Applications: []Application{{ID: "shop", WebhookURL: "https://shop.example/"}}}))
		}

		// Raise more undelivered events than one run of PruneEvents may skip, and let them all expire.
		s := start()
		customer := Customer{Passport: registry.ID("did:dcann:xz:" + strings.Repeat("0", 52))}
		for range maxSkipped/page + 1 {
			rogue.Must(0, s.db.update(ctx, func(t *tx) {
				for range page {
					shop := &account{customer, t, "shop"}
					shop.raise(EventSignedOut, nil)
				}
			}))
		}

		raised := rogue.Must(s.ListEvents(ctx, "shop", "", all))
		time.Sleep(DefaultEventRetention)

		// Each step marks one event as delivered, and runs PruneEvents. The field "delivered" is that event's index, and
		// "removed" is the expected total of pruned events after the run.
		steps := []struct{ delivered, removed int }{
			{delivered: len(raised) - 1, removed: 0}, // the run stops before it reaches the last event
			{delivered: 0, removed: 1},               // the run resumes where it stopped, so it finds the last event but not the first
			{delivered: 1, removed: 3},               // the run starts from the beginning again
		}

		for run, step := range steps {
			rogue.Must(0, s.WebhookOutbox("shop").MarkDelivered(ctx, raised[step.delivered].ID))
			rogue.Must(0, start().PruneEvents(ctx))
			if got := len(raised) - rogue.Must(VerifyAndCountRows(ctx, rows)).Events; got != step.removed {
				t.Errorf("after run %d, %d events are removed, want %d", run+1, got, step.removed)
			}
		}
	})
}
