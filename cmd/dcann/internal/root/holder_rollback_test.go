package root

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
)

// A twoDevices fixture is a holder with a laptop and a phone. She has "shoes" in purchases/2026.json at d.oldVault, and
// d.grant lets Corner Shop read it. d.moveArgs() moves that strand to d.newVault.

// withSnapshots restarts a gate on an empty database. snapshot copies the database, and restore rolls the gate back to
// that copy.
func (d *deployment) withSnapshots(v *testVault) (snapshot, restore func()) {
	file := filepath.Join(d.t.TempDir(), "rows")
	startOn := func(path string) {
		rows, err := boltdb.Open(path)
		d.check(err)
		d.t.Cleanup(func() { rows.Close() })
		v.config.Rows = rows
		d.start(v)
	}

	startOn(file)

	snapshot = func() {
		time.Sleep(time.Microsecond) // virtual time passes only when no transaction runs
		rows, err := os.ReadFile(file)
		d.check(errors.Join(err, os.WriteFile(file+".snapshot", rows, 0o600)))
	}

	restore = func() { startOn(file + ".snapshot") }
	return snapshot, restore
}

// expectExport exports the vault to copy.zip, and expects an exit code. want is the content of purchases/2026.json in
// copy.zip. beside is its content in each extra archive that the command must have written; these are then removed.
func (d *twoDevices) expectExport(code int, want string, beside ...string) {
	d.t.Helper()
	const entry = "purchases/2026.json"
	d.laptop.expectExit(code, "", "vault", "export", d.laptop.file("copy.zip"))
	if got := d.unzip(d.laptop.file("copy.zip"))[entry]; got != want {
		d.t.Fatalf("copy.zip has %q: expected %q", got, want)
	}

	others, _ := filepath.Glob(d.laptop.file("copy.*.zip"))
	if len(others) != len(beside) {
		d.t.Fatalf("the extra archives are %v: expected %d", others, len(beside))
	}

	for i, path := range others {
		if got := d.unzip(path)[entry]; got != beside[i] {
			d.t.Errorf("the other copy has %q: expected %q", got, beside[i])
		}
		d.check(os.Remove(path))
	}
	time.Sleep(time.Second)
}

// backdate makes the files of an upstream an hour older, so that the next change gives them a later time.
func (d *deployment) backdate(root string) {
	paths, _ := filepath.Glob(filepath.Join(root, "s", "*", "*"))
	for _, path := range paths {
		info, err := os.Stat(path)
		d.check(err)
		d.check(os.Chtimes(path, time.Time{}, info.ModTime().Add(-time.Hour)))
	}
}

// A WebDAV server behind a gate can be restored from a backup without the gate's knowledge. Whenever that may have
// happened, an export must save the version that it replaces in an extra archive.
func TestExportKeepsOldVersionsAfterUpstreamRollback(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		root := d.useWebDAVUpstream(d.newVault)
		d.laptop.mustRun(d.moveArgs()...)
		d.phone.upload("purchases/2026.json", "boots")
		d.backdate(root)
		d.expectExport(program.ExitOK, "boots")

		// tamperWithFiles plays the restore. The export gets "shoes", and saves "boots" in an extra archive, only once.
		d.tamperWithFiles(root, "boots", "shoes")
		d.expectExport(program.ExitOK, "shoes", "boots")
		d.expectExport(program.ExitOK, "shoes")

		// The version from behind the gate is saved too when an upload replaces it.
		d.phone.upload("purchases/2026.json", "clogs")
		d.expectExport(program.ExitOK, "clogs", "shoes")
		d.phone.upload("purchases/2026.json", "socks")
		d.laptop.upload("purchases/2026.json", "laces")
		d.expectExport(program.ExitOK, "laces") // changes through the gate leave nothing behind

		// A restore also counts if it follows an upload that was never exported.
		d.phone.upload("purchases/2026.json", "soles") // the restore undoes this write too
		d.tamperWithFiles(root, "soles", "clogs")
		d.expectExport(program.ExitOK, "clogs", "laces")

		d.phone.upload("purchases/2026.json", "heels")
		d.expectExport(program.ExitOK, "heels", "clogs")

		// It also counts if an upload follows it before the next export.
		d.tamperWithFiles(root, "heels", "old clogs")
		d.phone.upload("purchases/2026.json", "old clogs, edited") // the holder has not noticed the restore
		d.expectExport(program.ExitOK, "old clogs, edited", "heels")
	})
}

// checkUndeleteAfterRollback moves a strand, rolls the new vault back to just before its nth write of that move, and
// expects vault undelete to recover all files. It returns false if the move has fewer writes.
func checkUndeleteAfterRollback(t *testing.T, n int32) (reached bool) {
	d := newTwoDevices(t)
	snapshot, restore := d.withSnapshots(d.newVault)

	late := d.laptop.session(d, d.oldVault)
	var changes, disclosures atomic.Int32
	d.newVault.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if r.Method != http.MethodGet && !strings.HasSuffix(r.URL.Path, vault.PathToken) && changes.Add(1) == n {
			snapshot()
		}
		switch {
		case isDisclosure(r) && disclosures.Add(1) == 1: // interrupt the first attempt
			dropEachResponseOnce()(w, r, backend)
			return
		case r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, vault.PathGrants): // after the swap, write to the old vault
			place, err := late.Place(t.Context(), "purchases", "") // ends the freeze, as an earlier wallet does
			upload := vault.Upload{Body: strings.NewReader("late"), Size: 4}
			d.check(errors.Join(err, late.Put(t.Context(), place.Path, "late", upload)))
		}
		backend.ServeHTTP(w, r)
	})

	d.laptop.expectExit(program.ExitUnavailable, "add --cancel", d.moveArgs()...)
	d.laptop.upload("purchases/2026.json", "boots")
	d.laptop.mustRun(d.moveArgs()...)
	d.newVault.intercept(nil) // back to normal service
	if changes.Load() < n {
		return false
	}

	restore()
	d.laptop.mustRun("vault", "undelete", "purchases")
	d.phone.expectStdout("boots", "vault", "get", "purchases/2026.json")
	d.phone.expectStdout("late", "vault", "get", "purchases/late")
	d.phone.upload("purchases/since", "since")
	return true
}

func TestUndeleteRepairsRollbackToMiddleOfMove(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const writeAfterDisclosure = 4
		if !checkUndeleteAfterRollback(t, writeAfterDisclosure) {
			t.Errorf("the move makes fewer than %d writes", writeAfterDisclosure)
		}
	})
}
