package customers

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
)

func TestPruneIsBoundedAndResumesAfterRestart(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		ctx := t.Context()
		rows := rogue.Must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
		defer rows.Close()
		start := func() *Store {
			return rogue.Must(Open(ctx, rows, nil, Options{Applications: []Application{{ID: "shop", WebhookURL: "https://shop.example/"}}}))
		}

		s := start()
		customer := Customer{Passport: registry.ID("did:dcann:xz:" + strings.Repeat("0", 52))}
		for range maxSkipped/page + 1 {
			rogue.Must(0, s.db.update(ctx, func(t *tx) {
				for range page {
					(&account{customer, t, "shop"}).raise(EventSignedOut, nil)
				}
			}))
		}
		raised := rogue.Must(s.Events(ctx, "shop", "", all))
		time.Sleep(DefaultKeep)

		// The first run stops before the last event. The second begins behind the first event, and the third begins anew.
		for run, step := range []struct{ taken, removed int }{{len(raised) - 1, 0}, {0, 1}, {1, 3}} {
			rogue.Must(0, s.Outbox("shop").Taken(ctx, raised[step.taken].ID))
			rogue.Must(0, start().Prune(ctx))
			if got := len(raised) - rogue.Must(Verify(ctx, rows)).Events; got != step.removed {
				t.Errorf("after run %d, %d events are removed: expected %d", run+1, got, step.removed)
			}
		}
	})
}
