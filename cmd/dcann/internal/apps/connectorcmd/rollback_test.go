package connectorcmd

import (
	"context"
	"fmt"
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

// backedUpStore is a store with its backup-dir, in virtual time.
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
	env := &orgrole.Env{Settings: Kind.NewSettings(&program.Session{Now: time.Now})}
	env.Server = &orgserver.Server{HTTP: &server.HTTP{Process: &server.Process{Log: slog.New(slog.DiscardHandler)}}}
	env.Service.Data, env.Backups.Dir = data, s.dir
	return (&role{store: s.url}).newRollbackCheck(s.t.Context(), env, s.rows, lastbackup.Open(data))
}

// addFile adds a backup that the store does not record, and returns its name.
func (s backedUpStore) addFile(of *rollbackCheck) string {
	name := "connector-example-" + time.Now().UTC().Format("20060102T150405Z") + "-" + of.runs.Last().Timeline + ".backup"
	rogue.Must(0, os.WriteFile(filepath.Join(s.dir, name), nil, 0o600))
	return name
}

func (s backedUpStore) backUp(by *rollbackCheck) {
	time.Sleep(time.Hour)
	by.noteBackup(s.t.Context(), time.Now())
	s.addFile(by)
}

// releaseLease does what a connector of any release does to a shared store when it stops.
func (s backedUpStore) releaseLease() {
	s.put("lease/news", fmt.Appendf(nil, `{"holder":"other","until":%q}`, time.Now().Format(time.RFC3339Nano)))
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
				s := newBackedUpStore(t, row.store)
				data := t.TempDir()
				if row.hasBackedUp {
					rogue.Must(0, lastbackup.Open(data).Set(time.Now()))
				}
				if row.storeHasBackups {
					s.start(t.TempDir()).noteBackup(t.Context(), time.Now())
				}
				first := s.start(data)

				time.Sleep(time.Hour)
				s.addFile(first)
				if err := s.start(data).err(); (err != nil) != row.wantHeld {
					t.Errorf("after a backup that the store has not recorded: %v, want held: %v", err, row.wantHeld)
				}
				if err := s.start(t.TempDir()).err(); err != nil {
					t.Errorf("a connector on a new machine is held: %v", err)
				}
			})
		})
	}
}

func TestBackupOfEarlierReleaseHoldsOnlyRolledBackStore(t *testing.T) {
	for _, row := range []struct {
		name                string
		lostOwn, lostOthers bool // the backups that the store is rolled back behind
		otherRunsOn, isHeld bool
	}{
		{name: "healthy"},
		{name: "healthy, the other runs on", otherRunsOn: true},
		{name: "behind the other's backup", lostOthers: true, isHeld: true},
		{name: "behind its own backup", lostOwn: true, isHeld: true},
		{name: "behind its own backup, the other runs on", lostOwn: true, otherRunsOn: true, isHeld: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newBackedUpStore(t, "postgres:")
				data := t.TempDir()
				upgraded := s.start(data)
				s.backUp(upgraded)
				s.releaseLease()
				loseOwn := s.snapshot()
				s.backUp(upgraded)
				s.releaseLease()
				loseOthers := s.snapshot()

				time.Sleep(time.Hour)
				s.addFile(upgraded)
				s.releaseLease() // in the second of its backup

				if row.lostOwn {
					loseOwn()
				}
				if row.lostOthers {
					loseOthers()
				}
				for range 2 {
					if row.otherRunsOn {
						time.Sleep(time.Hour)
						s.releaseLease()
					}
					if err := s.start(data).err(); (err != nil) != row.isHeld {
						t.Errorf("got %v, want held: %v", err, row.isHeld)
					}
				}
			})
		})
	}
}

func TestRollbackIsNoticedAfterBackupInFarFuture(t *testing.T) {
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

func TestHeldConnectorRunsNoJobs(t *testing.T) {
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
