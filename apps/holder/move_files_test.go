package holder

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/holder/copyfile"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

// A move copies a strand's files from a source to a target, changes the passport to point at the target (the swap), and then
// compares once more. No version of a file may be lost on the way.

// moveFixture is a copier between two folders of a real gate.
type moveFixture struct {
	*copier
	t    *testing.T
	gate *gatetest.Vault
}

// afterFirstCopy runs a test once the source's only file, "f" with the content "first", has been copied.
func afterFirstCopy(t *testing.T, test func(m moveFixture)) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		w := gatetest.NewForSynctest(t)
		gate := w.NewVault(nil)
		session := w.NewPassport().SessionAt(gate)
		newFolder := func(name string) folder {
			place := rogue.Must(session.Place(t.Context(), name, ""))
			return folder{Session: session, strand: name, path: place.Path, vault: name}
		}

		m := moveFixture{t: t, gate: gate}
		m.copier = &copier{
			device: &Device{Wallet: &wallet.Wallet{Say: t.Logf}},
			source: newFolder("source"),
			target: newFolder("target"),
			guard:  func(context.Context) error { return nil },
			copied: map[string]version{},
			spared: map[string]bool{},
		}
		m.put(m.source, "f", "first")
		m.copyAndWant(map[string]string{"f": "first"})
		test(m)
	})
}

func digestOf(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

func (m moveFixture) put(to folder, name, content string) {
	upload := vault.Upload{Body: strings.NewReader(content), Size: int64(len(content))}
	rogue.Must(0, to.Put(m.t.Context(), to.path, name, upload))
}

func (m moveFixture) remove(from folder, name string) {
	rogue.Must(0, from.Delete(m.t.Context(), from.path, name))
}

// The damage method deletes a file's content from the gate's file storage, and runs the integrity check so that the gate notices
// the loss.
func (m moveFixture) damage(in folder, name string) {
	response := rogue.Must(in.Get(m.t.Context(), in.path, name))
	response.Body.Close()
	blob := strings.Trim(response.Header.Get("Etag"), `"`)

	rogue.Must(0, m.gate.Config.Blobs.Delete(m.t.Context(), blob))
	rogue.Must(0, m.gate.Gate.CheckIntegrityOfAllFiles(m.t.Context()))
}

// copyAndWant makes one copy attempt, and checks that the target's contents equal want, by file name.
func (m moveFixture) copyAndWant(want map[string]string) {
	m.t.Helper()
	ctx := m.t.Context()
	if err := m.untilEqual(ctx); err != nil {
		m.t.Fatalf("copying: got %v, want success", err)
	}
	m.sent = nil // the next attempt simulates a new command

	got := map[string]string{}
	for _, file := range rogue.Must(m.target.files(ctx)) {
		response := rogue.Must(m.target.open(ctx, file))
		got[file.Name] = string(rogue.Must(io.ReadAll(response.Body)))
		response.Body.Close()
	}
	if !maps.Equal(got, want) {
		m.t.Errorf("files at the target: got %q, want %q", got, want)
	}
}

func TestMoveKeepsConflictingFileUnderNewName(t *testing.T) {
	afterFirstCopy(t, func(m moveFixture) {
		m.put(m.target, "f", "edited")
		m.copyAndWant(map[string]string{"f": "first", conflictName("f", digestOf("edited")): "edited"})
	})
}

func TestMoveDeletesOnlyTargetFilesThatItCopied(t *testing.T) {
	afterFirstCopy(t, func(m moveFixture) {
		m.put(m.target, "other", "not a copy")
		m.remove(m.source, "f")
		m.copyAndWant(map[string]string{"other": "not a copy"})
	})
}

// The last version of "f" is unreadable at the source, which reports damage. The target's older copy must not be presented as the
// current version.
func TestMoveRenamesOutdatedCopyIfSourceIsDamaged(t *testing.T) {
	afterFirstCopy(t, func(m moveFixture) {
		m.put(m.source, "other", "damaged too")
		m.damage(m.source, "other")
		m.put(m.source, "f", "second")
		m.damage(m.source, "f")
		m.remove(m.source, "f")

		m.copyAndWant(map[string]string{conflictName("f", digestOf("first")): "first"})
	})
}

func TestMoveRecopiesFileDamagedAtNewVault(t *testing.T) {
	afterFirstCopy(t, func(m moveFixture) {
		m.swapped = true
		m.damage(m.target, "f")
		m.copyAndWant(map[string]string{"f": "first"})
	})
}

func TestMoveGivesUpIfSourceKeepsChanging(t *testing.T) {
	afterFirstCopy(t, func(m moveFixture) {
		// The copier calls its guard function in each pass, after the listing.
		added := 0
		addFile := func(context.Context) error {
			added++
			m.put(m.source, fmt.Sprint("new-", added), "content")
			return nil
		}
		m.guard = addFile
		m.put(m.source, "f", "second")

		if err := m.untilEqual(m.t.Context()); !errors.Is(err, registry.Unavailable) {
			m.t.Errorf("copying: got %v, want %v", err, registry.Unavailable)
		}
	})
}

// The source vault is gone, so the files are uploaded from an export.
func TestUploadingExportNeverOverwritesDifferentFile(t *testing.T) {
	afterFirstCopy(t, func(m moveFixture) {
		r := rescue{move: &move{copier: m.copier}}
		exported := copyfile.File{Name: "f", SHA256: digestOf("exported")}
		fallback := conflictName("f", exported.SHA256)
		chooseName := func() (string, error) {
			rogue.Must(0, r.listTarget(m.t.Context()))
			return r.uploadName(m.t.Context(), exported)
		}

		if got, err := chooseName(); err != nil || got != fallback {
			m.t.Errorf("name is taken: got %q, %v; want %q", got, err, fallback)
		}

		m.put(m.target, fallback, "something else")
		if got, err := chooseName(); !errors.Is(err, registry.Conflict) {
			m.t.Errorf("fallback name is taken too: got %q, %v; want %v", got, err, registry.Conflict)
		}
	})
}
