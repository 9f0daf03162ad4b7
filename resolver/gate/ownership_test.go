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

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage"
	"github.com/dcann/dcann/resolver/gate/storage/dir"
)

// markedDir is a directory that keeps marks as a bucket does. The second tier has a real bucket.
type markedDir struct {
	*dir.Store
	marks sync.Map
}

func (d *markedDir) ReadMark(_ context.Context, owner string) (string, error) {
	if text, ok := d.marks.Load(owner); ok {
		return text.(string), nil
	}
	return "", storage.ErrNotFound
}

func (d *markedDir) WriteMark(_ context.Context, owner, text string) error {
	d.marks.Store(owner, text)
	return nil
}

func onMarkedDir(t *testing.T) hosted {
	w := gatetest.InBubble(t)
	return hostedIn(w, func(c *gate.Config) {
		w.Stores(c)
		if own, ok := c.Blobs.(*dir.Store); ok {
			c.Blobs = &markedDir{Store: own}
		}
	})
}

func (s *scene) warns(g *gate.Gate, text string, want bool) {
	s.Helper()
	if got := strings.Join(must(g.Ready(s.Context())), "\n"); strings.Contains(got, text) != want {
		s.Fatalf("the warnings are %q: one with %q is expected: %v", got, text, want)
	}
}

// elsewhere returns the gate's settings on another machine: with an empty store, and a copy of the journal.
func (s hosted) elsewhere() gate.Config {
	c := s.with(noRows)
	c.Revocations = filepath.Join(s.TempDir(), "journal")
	s.is("", os.WriteFile(c.Revocations, must(os.ReadFile(s.vault.Config.Revocations)), 0o600))
	return c
}

func (s hosted) fillFrom(backup []byte, c gate.Config) error {
	return second(gate.Restore(s.Context(), bytes.NewReader(backup), c.Rows, c.Blobs, bytes.NewReader(must(os.ReadFile(c.Revocations)))))
}

// beside starts a gate that gets no requests.
func (s hosted) beside(c gate.Config) *gate.Gate {
	own := s.vault.Config
	defer func() { s.vault.Config = own }()
	s.vault.Config = c
	return s.vault.Sibling()
}

// backupDuringUpload makes a backup while the file "late" is on its way.
func (s hosted) backupDuringUpload() []byte {
	body, sender := io.Pipe()
	holder := s.holder()
	uploaded := make(chan error)
	go func() { uploaded <- holder.Put(s.Context(), s.path, "late", vault.Upload{Body: body, Size: 4}) }()
	must(sender.Write([]byte("la")))
	testkit.Eventually(s.TB, "the upload has begun", func() bool { return rowsWith(s.vault.Config.Rows, "/blob/") != "" })

	backup := s.backup(true)
	must(sender.Write([]byte("te")))
	s.is("", sender.Close())
	s.is("", <-uploaded)
	return backup
}

func TestRestoredCopyLosesNoFile(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) { copyLosesNoFile(onMarkedDir(t)) })
}

// copyLosesNoFile runs a copy on the original's bucket. Its store has one file as an unfinished upload, and one as deleted.
func copyLosesNoFile(s hosted) {
	ctx := s.Context()
	s.is("", s.put("undeleted", "undeleted"))
	s.is("", s.holder().Delete(ctx, s.path, "undeleted"))
	backup := s.backupDuringUpload()
	c := s.elsewhere()
	s.is("", s.holder().Undelete(ctx, must(s.holder().Deleted(ctx))[0].ID))

	if err := s.fillFrom(backup, c); !errors.Is(err, gate.ErrBucketInUse) {
		s.Fatalf("a restore beside the running gate: got %v, expected %v", err, gate.ErrBucketInUse)
	}
	s.equal(rowsWith(c.Rows, ""), "")
	s.stop()
	s.is("", s.fillFrom(backup, c))
	s.start(s.vault.Config)

	s.Pass(day + time.Hour)
	restored := s.beside(c)
	for range 2 {
		s.is("", restored.Sweep(ctx))
		s.equal(must(s.get(s.holder(), "late")), "late")
		s.equal(must(s.get(s.holder(), "undeleted")), "undeleted")
		s.Pass(gate.KeepDeleted)
	}
	s.warns(restored, "dcann gate promote", true)
	s.warns(s.vault.Gate, "bucket", false)
	if err := restored.Promote(ctx); !errors.Is(err, gate.ErrBucketInUse) {
		s.Fatalf("a promotion beside the running gate: got %v, expected %v", err, gate.ErrBucketInUse)
	}

	s.stop()
	s.is("", restored.Promote(ctx))
	s.is("", restored.Sweep(ctx))
	s.warns(restored, "dcann gate promote", false)
	s.equal(s.kept(), "late") // an orphan now, and her only copy
}

func TestEraseAtCopyWaitsForPromotion(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := onMarkedDir(t)
		s.is("", s.put("hers", "hers"))
		backup := s.backup(false)
		s.is("", s.put("orphan", "orphan"))
		c := s.elsewhere()
		s.stop()
		s.is("", s.fillFrom(backup, c))
		s.start(c)

		if done := must(s.vault.Gate.Customers().BeginErase(t.Context(), s.alice.ID)); done.Held == nil {
			t.Errorf("got %+v: expected that her files are held", done)
		}
		time.Sleep(2 * time.Minute)
		s.equal(s.kept(), "hers orphan")
		s.Pass(8 * day)
		s.warns(s.vault.Gate, "within a week", true)

		c.Revocations += "-sibling"
		s.is("", s.beside(c).Promote(t.Context()))
		time.Sleep(2 * time.Minute)
		s.equal(s.kept(), "")
		s.equal(len(must(s.vault.Gate.Ready(t.Context()))), 0) // two gates on one store are one original
	})
}

func TestCopyFinishesNoEraseAtUpstream(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		w := gatetest.InBubble(t)
		behind := upstreamOf(t, webDAV(t.TempDir()))
		s := hostedIn(w, func(c *gate.Config) {
			c.Upstream = behind
			w.Stores(c)
		})
		s.is("", s.put("hers", "hers"))
		s.is("", s.vault.Gate.MarkErasing(t.Context(), s.alice.ID))
		c := s.elsewhere()
		s.is("", s.fillFrom(s.backup(false), c))
		s.start(c)

		s.Pass(day)
		s.is("", s.vault.Gate.Sweep(t.Context()))
		s.equal(s.kept(), "hers")
		s.is("", s.vault.Gate.Promote(t.Context()))
		s.is("", s.vault.Gate.Sweep(t.Context()))
		s.equal(s.kept(), "")
	})
}

func TestReturnedOriginalIsNoticed(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := onMarkedDir(t)
		original := s.vault.Config
		s.is("", s.holder().Delete(t.Context(), s.path, "a.txt"))
		s.restore(s.backup(false), s.elsewhere())
		s.is("", s.holder().Undelete(t.Context(), must(s.holder().Deleted(t.Context()))[0].ID))
		s.Pass(5 * day)
		time.Sleep(13 * time.Second)

		returned := s.beside(original)
		time.Sleep(30 * time.Second)
		s.is("", s.read(s.holder()))
		s.warns(returned, "stop one of the two", true)
		s.warns(s.vault.Gate, "stop one of the two", true)

		s.is("", returned.Close())
		time.Sleep(6 * time.Minute)
		s.warns(s.vault.Gate, "stop one of the two", false)
	})
}

func TestMigrationNeedsNoPromotion(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := onMarkedDir(t)
		c := s.with(noRows)
		s.restart(func(c *gate.Config) { c.ReadOnly = true })
		must(gate.MigrateJournal(t.Context(), bytes.NewReader(s.backup(false)), c.Rows, c.Blobs, c.Revocations))
		s.start(c)
		s.warns(s.vault.Gate, "promote", false)
	})
}

func TestRestoreWritesNoErasedFile(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := onMarkedDir(t)
		ctx := t.Context()
		g := s.vault.Gate
		erased := s.Passport()
		erasing := s.Passport()
		s.store(erased, "erased")
		s.store(erasing, "erasing")
		for _, name := range []string{"kept", "purged", "removed"} {
			s.is("", s.put(name, name))
		}
		s.is("", g.MarkErasing(ctx, erasing.ID))
		backup := s.backup(true)

		must(g.Customers().Erase(ctx, erased.ID))
		s.is("", s.holder().Delete(ctx, s.path, "purged"))
		s.is("", g.Customers().Purge(ctx, s.alice.ID))
		s.is("", g.RemoveFile(ctx, s.path+"/removed"))

		s.vault.Config = s.with(noStores)
		s.is("", s.fillFrom(backup, s.vault.Config))
		s.equal(s.kept(), "kept")
	})
}

func TestRestoreOverwritesOnlyWithCheckedContent(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := onMarkedDir(t)
		s.is("", s.put("b", "precious"))
		blob := s.blobOf("b")
		backup := s.backup(true)
		s.stop()

		if s.fillFrom(bytes.Replace(backup, []byte("precious"), []byte("previous"), 1), s.elsewhere()) == nil {
			t.Fatal("a damaged backup was restored")
		}
		s.equal(s.kept(), "precious")

		s.setBlob(blob, "rotten")
		s.is("", s.fillFrom(backup, s.elsewhere()))
		s.equal(s.kept(), "precious")
	})
}
