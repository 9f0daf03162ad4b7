package gate_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/dir"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/vault"
)

// A gate that is restored from a backup may share its bucket with the original, which may still be running. To protect the
// original's files, the restored gate is treated as a copy, and deletes nothing until the operator promotes it. A running gate
// writes a heartbeat to its bucket.

// heartbeatDir is a files directory that stores heartbeats as a bucket does. The e2e tests use a real bucket.
type heartbeatDir struct {
	*dir.Store
	heartbeats sync.Map
}

func (d *heartbeatDir) ReadHeartbeat(_ context.Context, owner string) (string, error) {
	if text, ok := d.heartbeats.Load(owner); ok {
		return text.(string), nil
	}
	return "", storage.ErrNotFound
}

func (d *heartbeatDir) WriteHeartbeat(_ context.Context, owner, text string) error {
	d.heartbeats.Store(owner, text)
	return nil
}

func onHeartbeatDir(t *testing.T) storeScene {
	w := gatetest.NewForSynctest(t)
	return storeSceneIn(w, func(c *gate.Config) {
		w.CreateMissingStores(c)
		if own, ok := c.Blobs.(*dir.Store); ok {
			c.Blobs = &heartbeatDir{Store: own}
		}
	})
}

// wantWarning checks whether one of the gate's readiness warnings contains the given text.
func (s *scene) wantWarning(g *gate.Gate, text string, want bool) {
	s.Helper()
	if got := strings.Join(warningsOf(g.ReadinessChecks(s.Context())), "\n"); strings.Contains(got, text) != want {
		s.Fatalf("got the warnings %q, want one with %q: %t", got, text, want)
	}
}

// configOfCopy returns a Config for a copy of the gate on another machine, with an empty store and a copy of the journal.
func (s storeScene) configOfCopy() gate.Config {
	c := s.configWith(noRows)
	c.Revocations = filepath.Join(s.TempDir(), "journal")
	s.noError(os.WriteFile(c.Revocations, must(os.ReadFile(s.vault.Config.Revocations)), 0o600))
	return c
}

// restoreInto restores a backup into the stores of c, with the journal of c. It starts no gate.
func (s storeScene) restoreInto(backup []byte, c gate.Config) error {
	return errOf(gate.Restore(s.Context(), bytes.NewReader(backup), c.Rows, c.Blobs,
		gate.RestoreOptions{Journals: []io.Reader{bytes.NewReader(must(os.ReadFile(c.Revocations)))}}))
}

// startIdleGate starts a gate that gets no requests.
func (s storeScene) startIdleGate(c gate.Config) *gate.Gate {
	own := s.vault.Config
	defer func() { s.vault.Config = own }()
	s.vault.Config = c
	return s.vault.StartAnotherGate()
}

// backupDuringUpload makes a backup while the file "late" is being uploaded.
func (s storeScene) backupDuringUpload() []byte {
	body, sender := io.Pipe()
	holder := s.holder()
	uploaded := make(chan error)
	go func() { uploaded <- holder.Put(s.Context(), s.path, "late", vault.Upload{Body: body, Size: 4}) }()
	must(sender.Write([]byte("la")))
	testkit.Eventually(s.TB, "the upload has begun", func() bool { return rowsWith(s.vault.Config.Rows, "/blob/") != "" })

	backup := s.backup(true)
	must(sender.Write([]byte("te")))
	s.noError(sender.Close())
	s.noError(<-uploaded)
	return backup
}

func TestRestoredGateDeletesNoFilesUntilPromoted(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) { checkCopyLosesNoFile(onHeartbeatDir(t)) })
}

// checkCopyLosesNoFile runs a restored copy on the original's bucket. The copy's store lists one live file as an unfinished
// upload, and another as deleted. The copy must delete neither.
func checkCopyLosesNoFile(s storeScene) {
	ctx := s.Context()
	s.noError(s.put("undeleted", "undeleted"))
	s.noError(s.holder().Delete(ctx, s.path, "undeleted"))
	backup := s.backupDuringUpload()
	c := s.configOfCopy()
	s.noError(s.holder().Undelete(ctx, must(s.holder().Deleted(ctx))[0].ID))

	// The restore fails while the original gate is running.
	if err := s.restoreInto(backup, c); !errors.Is(err, gate.ErrBucketInUse) {
		s.Fatalf("a restore beside the running gate: got %v, want %v", err, gate.ErrBucketInUse)
	}
	s.equal("remaining rows", rowsWith(c.Rows, ""), "")
	s.stop()
	s.noError(s.restoreInto(backup, c))
	s.start(s.vault.Config)

	// Both gates run. The copy's maintenance deletes neither file.
	s.AdvanceClock(day + time.Hour)
	restored := s.startIdleGate(c)
	for range 2 {
		s.noError(restored.RunMaintenance(ctx))
		s.equal("content of late", must(s.get(s.holder(), "late")), "late")
		s.equal("content of undeleted", must(s.get(s.holder(), "undeleted")), "undeleted")
		s.AdvanceClock(gate.KeepDeleted)
	}

	s.wantWarning(restored, "dcann gate promote", true)
	s.wantWarning(s.vault.Gate, "bucket", false)
	if err := restored.PromoteRestoredStore(ctx); !errors.Is(err, gate.ErrBucketInUse) {
		s.Fatalf("a promotion beside the running gate: got %v, want %v", err, gate.ErrBucketInUse)
	}

	// Once promoted, the copy purges its trash.
	s.stop()
	s.noError(restored.PromoteRestoredStore(ctx))
	s.noError(restored.RunMaintenance(ctx))
	s.wantWarning(restored, "dcann gate promote", false)
	// The file "late" is an orphan. The gate keeps it, because it may be the holder's only copy.
	s.equal("stored files", s.storedFiles(), "late")
}

// A restored gate accepts an erasure, but deletes the files only once it is promoted. It warns when the erasure is overdue.
func TestEraseAtRestoredGateWaitsForPromotion(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onHeartbeatDir(t)
		s.noError(s.put("hers", "hers"))
		backup := s.backup(false)
		s.noError(s.put("orphan", "orphan"))
		c := s.configOfCopy()
		s.stop()
		s.noError(s.restoreInto(backup, c))
		s.start(c)

		if done := must(s.vault.Gate.CustomerManager().BeginErase(t.Context(), s.alice.ID)); done.DeletionBlocked == nil {
			t.Errorf("BeginErase at a copy: got %+v, want DeletionBlocked to be set", done)
		}
		time.Sleep(2 * time.Minute)
		s.equal("stored files", s.storedFiles(), "hers orphan")
		s.AdvanceClock(8 * day)
		s.wantWarning(s.vault.Gate, "within a week", true)

		// Any gate on the same store can promote the copy.
		c.Revocations += "-sibling"
		s.noError(s.startIdleGate(c).PromoteRestoredStore(t.Context()))
		time.Sleep(2 * time.Minute)
		s.equal("stored files", s.storedFiles(), "")
		s.equal("warnings", len(warningsOf(s.vault.Gate.ReadinessChecks(t.Context()))), 0) // two gates that share a store are not a conflict
	})
}

// The backup has an unfinished erase. The copy leaves the files at the upstream server until it is promoted.
func TestRestoredGateErasesNothingUpstreamUntilPromoted(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		w := gatetest.NewForSynctest(t)
		behind := upstreamOf(t, webDAV(t.TempDir()))
		s := storeSceneIn(w, func(c *gate.Config) {
			c.Upstream = behind
			w.CreateMissingStores(c)
		})

		s.noError(s.put("hers", "hers"))
		s.noError(s.vault.Gate.MarkErasing(t.Context(), s.alice.ID))
		c := s.configOfCopy()
		s.noError(s.restoreInto(s.backup(false), c))
		s.start(c)

		s.AdvanceClock(day)
		s.noError(s.vault.Gate.RunMaintenance(t.Context()))
		s.equal("stored files", s.storedFiles(), "hers")
		s.noError(s.vault.Gate.PromoteRestoredStore(t.Context()))
		s.noError(s.vault.Gate.RunMaintenance(t.Context()))
		s.equal("stored files", s.storedFiles(), "")
	})
}

// If the original gate starts again after its copy was promoted, the original deletes nothing. Both gates warn until one stops.
func TestBothGatesWarnIfOriginalRestartsAfterPromotion(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onHeartbeatDir(t)
		original := s.vault.Config
		s.noError(s.holder().Delete(t.Context(), s.path, "a.txt"))
		s.restore(s.backup(false), s.configOfCopy())
		s.noError(s.holder().Undelete(t.Context(), must(s.holder().Deleted(t.Context()))[0].ID))
		s.AdvanceClock(5 * day)
		time.Sleep(13 * time.Second)

		// The original starts again. In its store, a.txt is due to be purged.
		returned := s.startIdleGate(original)
		time.Sleep(30 * time.Second)
		s.noError(s.read(s.holder()))
		s.wantWarning(returned, "stop one of the two", true)
		s.wantWarning(s.vault.Gate, "stop one of the two", true)

		s.noError(returned.Close())
		time.Sleep(6 * time.Minute)
		s.wantWarning(s.vault.Gate, "stop one of the two", false)
	})
}

func TestMigrationNeedsNoPromotion(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onHeartbeatDir(t)
		c := s.configWith(noRows)
		s.restart(func(c *gate.Config) { c.ReadOnly = true })
		must(gate.MigrateFromBackup(t.Context(), bytes.NewReader(s.backup(false)), c.Rows, c.Blobs, c.Revocations))
		s.start(c)
		s.wantWarning(s.vault.Gate, "promote", false)
	})
}

// A restore skips the files that were erased, purged or removed since the backup. It also skips the files of a customer who was
// being erased during the backup.
func TestRestoreSkipsErasedFiles(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onHeartbeatDir(t)
		ctx := t.Context()
		g := s.vault.Gate
		erased := s.NewPassport()
		erasing := s.NewPassport()
		s.addFolderWithFile(erased, "erased")
		s.addFolderWithFile(erasing, "erasing")
		for _, name := range []string{"kept", "purged", "removed"} {
			s.noError(s.put(name, name))
		}
		s.noError(g.MarkErasing(ctx, erasing.ID))
		backup := s.backup(true)

		must(g.CustomerManager().Erase(ctx, erased.ID))
		s.noError(s.holder().Delete(ctx, s.path, "purged"))
		s.noError(g.CustomerManager().PurgeTrash(ctx, s.alice.ID))
		s.noError(g.RemoveFile(ctx, s.path+"/removed"))

		s.vault.Config = s.configWith(noStores)
		s.noError(s.restoreInto(backup, s.vault.Config))
		s.equal("stored files", s.storedFiles(), "kept")
	})
}

func TestRestoreOverwritesBlobOnlyWithVerifiedContent(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := onHeartbeatDir(t)
		s.noError(s.put("b", "precious"))
		blob := s.blobOf("b")
		backup := s.backup(true)
		s.stop()

		// A corrupt backup does not overwrite a good blob.
		if s.restoreInto(bytes.Replace(backup, []byte("precious"), []byte("previous"), 1), s.configOfCopy()) == nil {
			t.Fatal("a damaged backup was restored")
		}
		s.equal("stored files", s.storedFiles(), "precious")

		// A good backup repairs a corrupt blob.
		s.setBlob(blob, "rotten")
		s.noError(s.restoreInto(backup, s.configOfCopy()))
		s.equal("stored files", s.storedFiles(), "precious")
	})
}

// warningsOf returns the warnings among readiness checks. It panics if a check has failed.
func warningsOf(checks readiness.CheckList) []string { return must(checks.Warnings(), checks.Err()) }
