package connectorcmd

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/apps/orgserver"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/orgrole"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// During a rolling upgrade, a connector of the earlier release makes backups that the shared store does not record.
func TestSharedStoreIsComparedOnlyAfterUpgradedConnectorBacksUp(t *testing.T) {
	for _, row := range []struct {
		name, store     string
		hasBackedUp     bool // before its upgrade
		storeHasBackups bool // by another upgraded connector
		wantHeld        bool
	}{
		{name: "local store", wantHeld: true},
		{name: "shared store", store: "postgres:"},
		{name: "shared store, own backups", store: "postgres:", hasBackedUp: true, wantHeld: true},
		{name: "shared store, recorded backups", store: "postgres:", storeHasBackups: true, wantHeld: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				rows := rogue.Must(openRows(t.Context(), "", t.TempDir()))
				defer rows.Close()
				rogue.Must(0, rows.Update(t.Context(), func(tx storage.Tx) error { return tx.Put("connector", []byte("{}")) }))

				dir := t.TempDir()
				start := func(data string) *rollbackCheck {
					time.Sleep(time.Minute)
					env := &orgrole.Env{Settings: Kind.NewSettings(&program.Session{Now: time.Now})}
					env.Server = &orgserver.Server{HTTP: &server.HTTP{Process: &server.Process{Log: slog.New(slog.DiscardHandler)}}}
					env.Service.Data, env.Backups.Dir = data, dir
					return (&role{store: row.store}).newRollbackCheck(t.Context(), env, rows, lastbackup.Open(data))
				}

				data := t.TempDir()
				if row.hasBackedUp {
					rogue.Must(0, lastbackup.Open(data).Set(time.Now()))
				}
				if row.storeHasBackups {
					start(t.TempDir()).noteBackup(t.Context(), time.Now())
				}
				timeline := start(data).runs.Last().Timeline

				time.Sleep(time.Hour)
				name := "connector-example-" + time.Now().UTC().Format("20060102T150405Z") + "-" + timeline + ".backup"
				rogue.Must(0, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
				if err := start(data).err(); (err != nil) != row.wantHeld {
					t.Errorf("after a backup that the store has not recorded: %v, want held: %v", err, row.wantHeld)
				}
				if err := start(t.TempDir()).err(); err != nil {
					t.Errorf("a connector on a new machine is held: %v", err)
				}
			})
		})
	}
}
