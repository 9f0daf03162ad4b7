package gate_test

import (
	"context"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/registry/vault"
)

// replicatedRows behaves like PostgreSQL with a synchronous standby. While the standby is down, a commit returns an error, but
// its changes are visible.
type replicatedRows struct {
	storage.Rows
	standbyAway atomic.Bool
}

func (r *replicatedRows) Update(ctx context.Context, fn func(storage.Tx) error) error {
	if err := r.Rows.Update(ctx, fn); err != nil || !r.standbyAway.Load() {
		return err
	}
	return storage.ErrUnavailable
}

func TestRevocationIsNotAcknowledgedUntilReplicated(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		file := must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
		t.Cleanup(func() { file.Close() })
		rows := &replicatedRows{Rows: file}
		s := newScene(t, func(c *gate.Config) { c.Rows = rows })
		g := s.giveGrant(nil)
		holder := s.holder()
		must(holder.Token(t.Context()))

		rows.standbyAway.Store(true)
		for range 2 {
			s.wantReason(vault.Unavailable, errOf(holder.Revoke(t.Context(), g.Name)))
		}

		rows.standbyAway.Store(false)
		must(holder.Revoke(t.Context(), g.Name))
	})
}
