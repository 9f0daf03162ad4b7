package gate_test

import (
	"bytes"
	"context"
	"errors"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
)

// The method dump copies all rows of the gate's store, as a database dump would. Like configOfCopy, it returns a Config for the
// copy.
func (s storeScene) dump() gate.Config {
	c := s.configOfCopy()
	s.noError(s.vault.Config.Rows.Snapshot(s.Context(), func(from storage.Reader) error {
		return c.Rows.Update(s.Context(), func(to storage.Tx) error {
			var putErr error
			err := from.Scan("", "", func(key string, value []byte) bool {
				putErr = to.Put(key, value)
				return putErr == nil
			})
			return errors.Join(err, putErr)
		})
	}))
	return c
}

func (s storeScene) withNewJournal(c gate.Config) gate.Config {
	c.Revocations = filepath.Join(s.TempDir(), "journal")
	return c
}

// withoutOwners removes the store's list of owner gates, to simulate an earlier release that does not write it.
func (s storeScene) withoutOwners(c gate.Config) gate.Config {
	s.noError(c.Rows.Update(s.Context(), func(tx storage.Tx) error {
		must(tx.Get("!owners"))
		return tx.Delete("!owners")
	}))
	return c
}

func (s storeScene) timelineOf(g *gate.Gate) string {
	id, err := g.TimelineID(s.Context())
	s.noError(err)
	return id
}

func TestClonedGateDeletesNoFilesUntilPromoted(t *testing.T) {
	for name, dump := range map[string]func(storeScene) gate.Config{
		"new journal":     func(s storeScene) gate.Config { return s.withNewJournal(s.dump()) },
		"earlier release": func(s storeScene) gate.Config { return s.withoutOwners(s.withNewJournal(s.dump())) },
		"copied journal": func(s storeScene) gate.Config {
			c := s.dump()
			// Wait until the original gate has written newer heartbeats to its store and bucket.
			time.Sleep(21 * time.Second)
			return c
		},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := onHeartbeatDir(t)
				checkDumpLosesNoFile(s, func() gate.Config { return dump(s) })
			})
		})
	}
}

// checkDumpLosesNoFile runs two gates on a dump of the database. In the dump, one file is due for purging, but the original gate
// still uses that file. The gates on the dump must not delete it.
func checkDumpLosesNoFile(s storeScene, dump func() gate.Config) {
	ctx := s.Context()
	s.noError(s.put("undeleted", "undeleted"))
	s.noError(s.holder().Delete(ctx, s.path, "undeleted"))
	c := dump()
	s.noError(s.holder().Undelete(ctx, must(s.holder().Deleted(ctx))[0].ID))
	s.AdvanceClock(gate.KeepDeleted + day)

	// Neither restarting nor adding a second gate makes the copy an owner of the bucket.
	s.noError(s.startIdleGate(c).Close())
	copies := []*gate.Gate{s.startIdleGate(c), s.startIdleGate(s.withNewJournal(c))}
	for _, g := range copies {
		s.noError(g.RunMaintenance(ctx))
		s.equal("stored files", s.storedFiles(), "undeleted")
		s.wantWarning(g, "dcann gate promote", true)
		s.equal("the copy has production's timeline", s.timelineOf(g) == s.timelineOf(s.vault.Gate), false)
	}
	s.wantWarning(s.vault.Gate, "bucket", false)
	s.errorIs(copies[0].PromoteRestoredStore(ctx), gate.ErrBucketInUse)

	// One promotion covers both gates.
	s.stop()
	timeline := s.timelineOf(copies[0])
	s.noError(copies[0].PromoteRestoredStore(ctx))
	for _, g := range copies {
		s.equal("timeline after the promotion", s.timelineOf(g), timeline)
	}
	s.noError(copies[1].RunMaintenance(ctx))
	s.wantWarning(copies[1], "dcann gate promote", false)
	s.equal("stored files", s.storedFiles(), "")

	// If the original gate starts again, it is treated as the copy.
	s.wantWarning(s.startIdleGate(s.vault.Config), "lacks writes", true)
}

func TestCloneOfRestoredDatabaseGetsNewTimeline(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		w := gatetest.NewForSynctest(t)
		s := storeSceneIn(w, w.CreateMissingStores)
		restored := s.withNewJournal(s.configWith(noRows))
		must(gate.Restore(t.Context(), bytes.NewReader(s.backup(false)), restored.Rows, nil, gate.RestoreOptions{}))
		s.start(restored)

		timeline := s.timelineOf(s.vault.Gate)
		s.equal("timeline of a sibling", s.timelineOf(s.startIdleGate(s.withNewJournal(restored))), timeline)
		s.equal("a dump has the same timeline", s.timelineOf(s.startIdleGate(s.withNewJournal(s.dump()))) == timeline, false)
	})
}

func TestClonedGateErasesNothingUpstreamUntilPromoted(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		w := gatetest.NewForSynctest(t)
		behind := upstreamOf(t, webDAV(t.TempDir()))
		s := storeSceneIn(w, func(c *gate.Config) {
			c.Upstream = behind
			w.CreateMissingStores(c)
		})
		s.noError(s.put("hers", "hers"))
		s.noError(s.vault.Gate.MarkErasing(t.Context(), s.alice.ID))
		s.start(s.withNewJournal(s.dump()))

		s.AdvanceClock(day)
		s.noError(s.vault.Gate.RunMaintenance(t.Context()))
		s.equal("stored files", s.storedFiles(), "hers")
		s.noError(s.vault.Gate.PromoteRestoredStore(t.Context()))
		s.noError(s.vault.Gate.RunMaintenance(t.Context()))
		s.equal("stored files", s.storedFiles(), "")
	})
}

func TestRoutineDeploymentChangesDoNotRequirePromotion(t *testing.T) {
	// Each change starts from a stopped gate, and returns the Config of the next gate.
	for name, change := range map[string]func(storeScene) gate.Config{
		"upgrade":                              func(s storeScene) gate.Config { return s.withoutOwners(s.vault.Config) },
		"database and journal on new machines": storeScene.dump,
		"upgrade that begins with a new gate": func(s storeScene) gate.Config {
			added := s.withNewJournal(s.withoutOwners(s.vault.Config))
			s.noError(s.startIdleGate(added).Close())
			s.start(s.vault.Config)
			return added
		},
		"new gate beside an old one": func(s storeScene) gate.Config {
			s.start(s.vault.Config)
			added := s.withNewJournal(s.vault.Config)
			g := s.startIdleGate(added)
			s.equal("timeline of the new gate", s.timelineOf(g), s.timelineOf(s.vault.Gate))
			s.wantWarning(g, "promote", false)
			s.noError(g.Close())
			return added
		},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := onHeartbeatDir(t)
				s.noError(s.put("deleted", "deleted"))
				s.noError(s.holder().Delete(t.Context(), s.path, "deleted"))
				s.stop()

				s.start(change(s))
				s.wantWarning(s.vault.Gate, "promote", false)
				s.AdvanceClock(gate.KeepDeleted + day)
				s.noError(s.vault.Gate.RunMaintenance(t.Context()))
				s.equal("stored files", s.storedFiles(), "")
			})
		})
	}
}

// prunedDir is a heartbeatDir that counts the attempts to delete old heartbeats, and can deny them.
type prunedDir struct {
	*heartbeatDir
	attempts atomic.Int64
	denied   atomic.Bool
}

func (d *prunedDir) DeleteOldHeartbeats(context.Context, string) (int, error) {
	d.attempts.Add(1)
	if d.denied.Load() {
		return 0, errors.New("access denied")
	}
	return 1, nil
}

func TestHeartbeatPruningBacksOffWhenAccessIsDenied(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onHeartbeatDir(t)
		c := s.vault.Config
		bucket := &prunedDir{heartbeatDir: c.Blobs.(*heartbeatDir)}
		c.Blobs = bucket
		s.start(c)
		s.startIdleGate(s.withNewJournal(s.dump())) // a gate on a copy of the store does not prune

		time.Sleep(35 * time.Second)
		s.equal("attempts", bucket.attempts.Swap(0), int64(3))

		bucket.denied.Store(true)
		time.Sleep(2 * time.Minute)
		s.equal("denied attempts", bucket.attempts.Load(), int64(3))
		s.wantWarning(s.vault.Gate, "heartbeat", false)
	})
}
