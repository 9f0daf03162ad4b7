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

func TestHerCopyOutlastsARestoreAndADeadVault(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		snapshot, restore := d.withSnapshots(d.next)
		d.laptop.put("purchases/unwanted", "unwanted")
		d.exports(cli.ExitOK, "shoes")
		d.phone.must("vault", "rm", "purchases/unwanted")
		d.laptop.must(d.move()...)
		d.exports(cli.ExitOK, "shoes")
		snapshot()
		d.phone.put("purchases/2026.json", "boots")
		d.exports(cli.ExitOK, "boots")
		restore()
		d.exports(cli.ExitRefused, "boots", "shoes")

		d.laptop.must("grant", "revoke", "Corner Shop")
		d.next.disturb(silent)
		d.laptop.must("strand", "remove", "--id", "purchases")
		d.laptop.must("vault", "add", "purchases", "--class", purchases, "--provider", d.old.id)
		d.next.disturb(nil)
		d.exports(cli.ExitRefused, "boots", "")
		d.laptop.put("purchases/2026.json", "anew")
		d.exports(cli.ExitOK, "anew", "boots")
	})
}

func TestAnIncompleteCopyStaysOnlyIfItAddsSomething(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.put("purchases/other", "other")
		path := d.export()
		d.old.disturb(silent)
		d.exports(cli.ExitUnavailable, "shoes")
		d.old.failsAt(http.MethodGet, "/other")
		d.exports(cli.ExitUnavailable, "shoes")

		damaged := d.rezip(path, func(entries map[string]string) { entries["purchases/2026.json"] = "sh0es" })
		d.laptop.fails(cli.ExitUnavailable, "has 1 file of", "vault", "export", damaged)
		d.laptop.put("purchases/2026.json", "boots")
		d.exports(cli.ExitUnavailable, "shoes", "boots")
	})
}

func TestHerCopyAtAVaultThatKeepsNoDeletedFiles(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		root := d.beforeUpstream(d.next)
		d.laptop.must(d.move()...)
		d.exports(cli.ExitOK, "shoes")
		d.laptop.must("vault", "rm", "purchases/2026.json")
		d.exports(cli.ExitOK, "")
		d.laptop.put("purchases/2026.json", "boots")
		d.exports(cli.ExitOK, "boots")
		d.change(root, "boots", "") // all that the upstream had
		d.exports(cli.ExitRefused, "boots", "")
		d.laptop.put("purchases/other", "other")
		d.exports(cli.ExitOK, "", "boots")
		d.exports(cli.ExitOK, "")
	})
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

func TestHerCopyOutlastsARestoredUpstream(t *testing.T) {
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

func TestAnEditAtTheUpstreamCostsNoWholeCopy(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		root := d.beforeUpstream(d.next)
		d.laptop.must(d.move()...)
		d.laptop.put("purchases/other", "other")
		path := d.export()
		damaged := d.rezip(path, func(entries map[string]string) { entries["purchases/2026.json"] = "sh0es" })
		d.change(root, "shoes", "boots")
		d.laptop.fails(cli.ExitOK, "copy.replaced.", "vault", "export", path)
		kept, _ := filepath.Glob(d.laptop.file("copy.replaced.*.zip"))
		if len(kept) != 1 {
			t.Fatalf("beside her copy are %v", kept)
		}
		if entries := d.unzip(kept[0]); entries["purchases/2026.json"] != "shoes" || entries["purchases/other"] != "" {
			t.Errorf("the replaced files are %.40q", entries)
		}
		d.laptop.fails(cli.ExitOK, "the older copy was kept as", "vault", "export", damaged)
	})
}

func TestClosingLosesNoWriteOfHerOtherDevice(t *testing.T) {
	bothKindsOfGate(t, func(d *twoDevices) {
		closing := []string{"passport", "close", "--out", d.laptop.file("last.zip"), "--yes"}
		put := []string{"vault", "put", "purchases", d.phone.saves("late", "late")}
		if d.old.earlier.Load() {
			d.old.before(http.MethodDelete, vault.PathPlaces, func() { d.phone.fails(cli.ExitOK, "", put...) })
			d.laptop.fails(cli.ExitUnavailable, "has changed since the copy", closing...)
		} else {
			d.old.failsAt(http.MethodGet, "/2026.json")
			d.laptop.fails(cli.ExitUnavailable, "nothing is deleted", closing...)
			d.phone.put("purchases/between", "between")
			d.old.failsAt(http.MethodDelete, vault.PathPlaces)
			d.laptop.fails(cli.ExitUnavailable, "dcann strand move --cancel purchases", closing...)
			d.old.disturb(nil)
			d.phone.fails(cli.ExitRefused, "is being closed", put...)
			d.phone.prints("", "strand", "move", "--list")
			d.phone.fails(cli.ExitOK, "accepts writes again", "strand", "move", "--cancel", "purchases")
			d.phone.must(put...)
		}
		d.laptop.must(closing...)
		if saved := d.unzip(d.laptop.file("last.zip")); saved["purchases/late"] != "late" {
			d.t.Errorf("her copy has %.40q", saved)
		}
	})
}

// failsAt keeps the requests with a method and a part of a path from the gate.
func (v *testVault) failsAt(method, part string) {
	v.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if r.Method == method && strings.Contains(r.URL.Path, part) {
			silent(w, r, pass)
			return
		}
		pass.ServeHTTP(w, r)
	})
}

func TestARepeatedUndeleteMeansTheSameVersion(t *testing.T) {
	bothKindsOfGate(t, func(d *twoDevices) {
		undelete := []string{"vault", "undelete", "purchases/2026.json"}
		has := func(content string) { d.t.Helper(); d.phone.prints(content, "vault", "get", undelete[2]) }
		d.laptop.put("purchases/2026.json", "trash")
		d.old.failsAt(http.MethodPost, vault.PathDeleted)
		d.laptop.fails(cli.ExitUnavailable, "again", undelete...)
		d.old.disturb(eachAnswerLostOnce())
		d.laptop.insists(1, undelete...)
		has("shoes")
		d.laptop.fails(cli.ExitUnavailable, "again", undelete...) // a new act, which she does not repeat
		d.old.disturb(nil)
		has("trash")
		d.phone.put("purchases/2026.json", "good boots")
		d.phone.put("purchases/2026.json", "more trash")
		d.laptop.must(undelete...)
		has("good boots")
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

func TestUndeleteNoticesASnapshotFromAfterTheDisclosure(t *testing.T) {
	virtually(t, func(t *testing.T) {
		if !goesBackIntoAMove(t, 4) {
			t.Error("the move has no such step")
		}
	})
}
