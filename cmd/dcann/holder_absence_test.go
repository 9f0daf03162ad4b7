package main

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/storage/boltdb"
)

// withSnapshots gives a gate empty rows. snapshot copies them, and restore starts the gate on that copy.
func (m *market) withSnapshots(v *testVault) (snapshot, restore func()) {
	file := filepath.Join(m.t.TempDir(), "rows")
	startOn := func(path string) {
		rows, err := boltdb.Open(path)
		m.check(err)
		m.t.Cleanup(func() { rows.Close() })
		v.config.Rows = rows
		m.start(v)
	}
	startOn(file)
	return func() {
		time.Sleep(time.Microsecond) // virtual time passes only when no transaction runs
		rows, err := os.ReadFile(file)
		m.check(errors.Join(err, os.WriteFile(file+".snapshot", rows, 0o600)))
	}, func() { startOn(file + ".snapshot") }
}

// exports writes her copy, and expects an exit code and what it has as purchases/2026.json. With a text, it expects a second
// copy with that content, and removes it.
func (d *twoDevices) exports(code int, named string, beside ...string) {
	d.t.Helper()
	const entry = "purchases/2026.json"
	d.laptop.fails(code, "", "vault", "export", d.laptop.file("copy.zip"))
	if got := d.unzip(d.laptop.file("copy.zip"))[entry]; got != named {
		d.t.Fatalf("her copy has %q: expected %q", got, named)
	}
	others, _ := filepath.Glob(d.laptop.file("copy.*.zip"))
	if len(others) != len(beside) {
		d.t.Fatalf("beside her copy are %v: expected %d files", others, len(beside))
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
func (m *market) backdate(root string) {
	paths, _ := filepath.Glob(filepath.Join(root, "s", "*", "*"))
	for _, path := range paths {
		info, err := os.Stat(path)
		m.check(err)
		m.check(os.Chtimes(path, time.Time{}, info.ModTime().Add(-time.Hour)))
	}
}

func TestExportKeepsOldVersionsAfterUpstreamRollback(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		root := d.beforeUpstream(d.next)
		d.laptop.must(d.move()...)
		d.phone.put("purchases/2026.json", "boots")
		d.backdate(root)
		d.exports(cli.ExitOK, "boots")
		d.change(root, "boots", "shoes")
		d.exports(cli.ExitOK, "shoes", "boots")
		d.exports(cli.ExitOK, "shoes")

		d.phone.put("purchases/2026.json", "clogs")
		d.exports(cli.ExitOK, "clogs", "shoes")
		d.phone.put("purchases/2026.json", "socks")
		d.laptop.put("purchases/2026.json", "laces")
		d.exports(cli.ExitOK, "laces") // changes through the gate leave nothing behind

		d.phone.put("purchases/2026.json", "soles") // the restore undoes this write too
		d.change(root, "soles", "clogs")
		d.exports(cli.ExitOK, "clogs", "laces")

		d.phone.put("purchases/2026.json", "heels")
		d.exports(cli.ExitOK, "heels", "clogs")
		d.change(root, "heels", "old clogs")
		d.phone.put("purchases/2026.json", "old clogs, edited") // she has not noticed the restore
		d.exports(cli.ExitOK, "old clogs, edited", "heels")
	})
}

// goesBackIntoAMove takes the new vault back to the moment before its nth change in a move. The move's first attempt ends
// after its disclosure, and a file reaches the old place after the swap. reached is false if the move has fewer changes.
func goesBackIntoAMove(t *testing.T, n int32) (reached bool) {
	d := newTwoDevices(t)
	snapshot, restore := d.withSnapshots(d.next)
	late := d.laptop.session(d, d.old)
	var changes, disclosures atomic.Int32
	d.next.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if r.Method != http.MethodGet && !strings.HasSuffix(r.URL.Path, vault.PathToken) && changes.Add(1) == n {
			snapshot()
		}
		switch {
		case r.Method == http.MethodPut && r.ContentLength > 250 && disclosures.Add(1) == 1:
			eachAnswerLostOnce()(w, r, pass)
			return
		case r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, vault.PathGrants):
			place, err := late.Place(t.Context(), "purchases", "") // ends the freeze, as an earlier wallet does
			upload := vault.Upload{Body: strings.NewReader("late"), Size: 4}
			d.check(errors.Join(err, late.Put(t.Context(), place.Path, "late", upload)))
		}
		pass.ServeHTTP(w, r)
	})
	d.laptop.fails(cli.ExitUnavailable, "add --cancel", d.move()...)
	d.laptop.put("purchases/2026.json", "boots")
	d.laptop.must(d.move()...)
	d.next.disturb(nil)
	if changes.Load() < n {
		return false
	}
	restore()
	d.laptop.must("vault", "undelete", "purchases")
	d.phone.prints("boots", "vault", "get", "purchases/2026.json")
	d.phone.prints("late", "vault", "get", "purchases/late")
	d.phone.put("purchases/since", "since")
	return true
}

func TestUndeleteRepairsRollbackToMiddleOfMove(t *testing.T) {
	virtually(t, func(t *testing.T) {
		if !goesBackIntoAMove(t, 4) {
			t.Error("the move has no such step")
		}
	})
}
