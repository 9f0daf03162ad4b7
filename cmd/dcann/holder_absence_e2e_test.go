//go:build e2e

package main

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/vault"
)

// The first tier has a sample of these stories, in holder_absence_test.go.

func TestExportKeepsOldCopyAfterVaultRollbackOrOutage(t *testing.T) {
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

func TestIncompleteExportIsSavedOnlyIfItHasNewData(t *testing.T) {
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

func TestExportDetectsLossAtVaultWithoutTrash(t *testing.T) {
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

func TestExportAfterUpstreamEditArchivesOnlyReplacedFiles(t *testing.T) {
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

func TestPassportCloseKeepsConcurrentUpload(t *testing.T) {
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

func TestRetriedUndeleteRestoresSameVersion(t *testing.T) {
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

func TestUndeleteOverwritesNoFileAtLegacyGate(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.beforeUpstream(d.next)
		d.next.earlier.Store(true)
		d.laptop.put("purchases/2026.json", "boots")
		d.laptop.must(d.move()...)
		d.laptop.fails(cli.ExitRefused, "delete it from the vault, and try again", "vault", "undelete", "purchases/2026.json")
		d.laptop.prints("boots", "vault", "get", "purchases/2026.json")
		d.laptop.must("vault", "rm", "purchases/2026.json")
		d.laptop.must("vault", "undelete", "purchases/2026.json")
		d.laptop.prints("shoes", "vault", "get", "purchases/2026.json")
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
