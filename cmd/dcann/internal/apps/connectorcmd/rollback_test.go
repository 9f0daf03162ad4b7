package connectorcmd

import (
	"context"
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

// backedUpStore is a connector's store and its backup directory, for tests in virtual time.
type backedUpStore struct {
	t        *testing.T
	rows     storage.Rows
	url, dir string
}

func newBackedUpStore(t *testing.T, url string) backedUpStore {
	s := backedUpStore{t: t, rows: rogue.Must(openRows(t.Context(), "", t.TempDir())), url: url, dir: t.TempDir()}
	t.Cleanup(func() { s.rows.Close() })
	s.put("connector", []byte("{}"))
	return s
}

func (s backedUpStore) put(key string, value []byte) {
	rogue.Must(0, s.rows.Update(s.t.Context(), func(tx storage.Tx) error { return tx.Put(key, value) }))
}

func (s backedUpStore) start(data string) *rollbackCheck {
	time.Sleep(time.Minute)
	env := &orgrole.ServerEnv{Settings: Kind.NewSettings(&program.Session{Now: time.Now})}
	env.Server = &orgserver.Server{HTTP: &server.HTTP{Process: &server.Process{Log: slog.New(slog.DiscardHandler)}}}
	env.Service.Data, env.Backups.Dir = data, s.dir
	return (&role{store: s.url}).newRollbackCheck(s.t.Context(), env, s.rows, lastbackup.Open(data))
}

// addFile creates an empty backup file without recording it in the store, and returns its name.
func (s backedUpStore) addFile(of *rollbackCheck) string {
	name := "connector-example-" + time.Now().UTC().Format("20060102T150405Z") + "-" + of.runs.LastPeriod().Timeline + ".backup"
	rogue.Must(0, os.WriteFile(filepath.Join(s.dir, name), nil, 0o600))
	return name
}

func (s backedUpStore) backUp(by *rollbackCheck) {
	time.Sleep(time.Hour)
	by.noteBackup(s.t.Context(), time.Now())
	s.addFile(by)
}

func (s backedUpStore) snapshot() (rollBack func()) {
	saved := map[string][]byte{}
	rogue.Must(0, s.rows.View(s.t.Context(), func(r storage.Reader) error {
		return r.Scan("", "", func(key string, value []byte) bool {
			saved[key] = []byte(string(value))
			return true
		})
	}))
	return func() {
		for key, value := range saved {
			s.put(key, value)
		}
	}
}

func TestSharedStoreIsPutOnHoldOnlyAfterRollback(t *testing.T) {
	for _, row := range []struct {
		name string
		// lostOwn rolls the store back to before this connector's last backup. lostOthers rolls it back to before the other
		// connector's last backup.
		lostOwn, lostOthers bool
		isHeld              bool
	}{
		{name: "healthy"},
		{name: "behind the other's backup", lostOthers: true, isHeld: true},
		{name: "behind its own backup", lostOwn: true, isHeld: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newBackedUpStore(t, "postgres:")
				data := t.TempDir()
				own, other := s.start(data), s.start(t.TempDir())
				s.backUp(own)
				loseOwn := s.snapshot()
				s.backUp(own)
				loseOthers := s.snapshot()
				s.backUp(other)

				if row.lostOwn {
					loseOwn()
				}
				if row.lostOthers {
					loseOthers()
				}
				for range 2 {

					if err := s.start(data).err(); (err != nil) != row.isHeld {
						t.Errorf("got %v, want held: %v", err, row.isHeld)
					}
				}
				if err := s.start(t.TempDir()).err(); err != nil {
					t.Errorf("a connector on a new machine is held: %v", err)
				}
			})
		})
	}
}

func TestFutureDatedBackupDoesNotDisableRollbackDetection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newBackedUpStore(t, "postgres:")
		data := t.TempDir()
		c := s.start(data)
		c.noteBackup(t.Context(), time.Now().AddDate(50, 0, 0))
		s.backUp(c)
		rollBack := s.snapshot()
		s.backUp(c)
		if err := s.start(data).err(); err != nil {
			t.Errorf("a healthy connector is held: %v", err)
		}

		rollBack()
		if s.start(data).err() == nil {
			t.Error("a connector that was rolled back is not held")
		}
	})
}

func TestRolledBackConnectorRunsNoBackgroundJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newBackedUpStore(t, "")
		data := t.TempDir()
		c := s.start(data)
		rollBack := s.snapshot()
		s.backUp(c)

		var jobs context.Context
		go c.runUntilHeld(t.Context(), func(ctx context.Context) {
			jobs = ctx
			<-ctx.Done()
		})
		synctest.Wait()
		name := s.addFile(c)
		time.Sleep(time.Minute)
		c.compare(t.Context(), []string{name})
		synctest.Wait()
		if jobs.Err() != nil {
			t.Error("the jobs of a healthy connector have ended")
		}

		rollBack()
		c.compare(t.Context(), []string{name})
		synctest.Wait()
		if jobs.Err() == nil {
			t.Error("the jobs of a held connector continue")
		}
		s.start(data).runUntilHeld(t.Context(), func(context.Context) { t.Error("a held connector starts its jobs") })
	})
}
