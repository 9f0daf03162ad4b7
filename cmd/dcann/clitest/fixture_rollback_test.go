package clitest

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// withSnapshots restarts a gate on an empty database, and returns two functions. The first copies the database, and the second
// rolls the gate back to that copy.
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
		// This sleep waits for the running transactions, because virtual time advances only once they have ended.
		time.Sleep(time.Microsecond)
		rows, err := os.ReadFile(file)
		d.check(errors.Join(err, os.WriteFile(file+".snapshot", rows, 0o600)))
	}

	restore = func() { startOn(file + ".snapshot") }
	return snapshot, restore
}

// expectExport exports the vault to copy.zip, and checks the exit code. In copy.zip, purchases/2026.json must have the content
// "want".
//
// The command must also write one extra archive for each "beside" argument. The argument is the content of purchases/2026.json in
// that archive. The extra archives are removed after the check.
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

// checkUndeleteAfterRollback moves a strand, and then rolls the new vault back to its state just before the move's nth write. It
// expects "dcann vault undelete" to recover all files. It returns false if the move makes fewer than n writes.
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
		case r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, vault.PathGrants):
			// The move is now depositing the grant, so the passport already points to the new vault. Add a file at the old vault.
			place, err := late.Place(t.Context(), "purchases", "") // unfreezes the folder, as an older wallet does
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
