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

// The first tier has a sample of these stories, in holder_rollback_test.go.

func TestExportKeepsOldCopyAfterVaultRollbackOrOutage(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		snapshot, restore := d.withSnapshots(d.newVault)
		d.laptop.upload("purchases/unwanted", "unwanted")
		d.expectExport(cli.ExitOK, "shoes")
		d.phone.mustRun("vault", "rm", "purchases/unwanted")
		d.laptop.mustRun(d.moveArgs()...)
		d.expectExport(cli.ExitOK, "shoes")
		snapshot()
		d.phone.upload("purchases/2026.json", "boots")
		d.expectExport(cli.ExitOK, "boots")
		restore()
		d.expectExport(cli.ExitRefused, "boots", "shoes")

		d.laptop.mustRun("grant", "revoke", "Corner Shop")
		d.newVault.intercept(badGateway)
		d.laptop.mustRun("strand", "remove", "--id", "purchases")
		d.laptop.mustRun("vault", "add", "purchases", "--class", purchases, "--provider", d.oldVault.id)
		d.newVault.intercept(nil)
		d.expectExport(cli.ExitRefused, "boots", "")
		d.laptop.upload("purchases/2026.json", "anew")
		d.expectExport(cli.ExitOK, "anew", "boots")
	})
}

func TestIncompleteExportIsSavedOnlyIfItHasNewData(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.upload("purchases/other", "other")
		path := d.export()
		d.oldVault.intercept(badGateway)
		d.expectExport(cli.ExitUnavailable, "shoes")
		d.oldVault.failRequests(http.MethodGet, "/other")
		d.expectExport(cli.ExitUnavailable, "shoes")

		damaged := d.rezip(path, func(entries map[string]string) { entries["purchases/2026.json"] = "sh0es" })
		d.laptop.expectExit(cli.ExitUnavailable, "has 1 file of", "vault", "export", damaged)
		d.laptop.upload("purchases/2026.json", "boots")
		d.expectExport(cli.ExitUnavailable, "shoes", "boots")
	})
}

func TestExportDetectsLossAtVaultWithoutTrash(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		root := d.useWebDAVUpstream(d.newVault)
		d.laptop.mustRun(d.moveArgs()...)
		d.expectExport(cli.ExitOK, "shoes")
		d.laptop.mustRun("vault", "rm", "purchases/2026.json")
		d.expectExport(cli.ExitOK, "")
		d.laptop.upload("purchases/2026.json", "boots")
		d.expectExport(cli.ExitOK, "boots")
		d.tamperWithFiles(root, "boots", "") // all that the upstream had
		d.expectExport(cli.ExitRefused, "boots", "")
		d.laptop.upload("purchases/other", "other")
		d.expectExport(cli.ExitOK, "", "boots")
		d.expectExport(cli.ExitOK, "")
	})
}

func TestExportAfterUpstreamEditArchivesOnlyReplacedFiles(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		root := d.useWebDAVUpstream(d.newVault)
		d.laptop.mustRun(d.moveArgs()...)
		d.laptop.upload("purchases/other", "other")
		path := d.export()
		damaged := d.rezip(path, func(entries map[string]string) { entries["purchases/2026.json"] = "sh0es" })
		d.tamperWithFiles(root, "shoes", "boots")
		d.laptop.expectExit(cli.ExitOK, "copy.replaced.", "vault", "export", path)
		kept, _ := filepath.Glob(d.laptop.file("copy.replaced.*.zip"))
		if len(kept) != 1 {
			t.Fatalf("beside her copy are %v", kept)
		}
		if entries := d.unzip(kept[0]); entries["purchases/2026.json"] != "shoes" || entries["purchases/other"] != "" {
			t.Errorf("the replaced files are %.40q", entries)
		}
		d.laptop.expectExit(cli.ExitOK, "the older copy was kept as", "vault", "export", damaged)
	})
}

func TestPassportCloseKeepsConcurrentUpload(t *testing.T) {
	withCurrentAndLegacyGates(t, func(d *twoDevices) {
		closing := []string{"passport", "close", "--out", d.laptop.file("last.zip"), "--yes"}
		put := []string{"vault", "put", "purchases", d.phone.writeFile("late", "late")}
		if d.oldVault.legacy.Load() {
			d.oldVault.beforeRequest(http.MethodDelete, vault.PathPlaces, func() { d.phone.expectExit(cli.ExitOK, "", put...) })
			d.laptop.expectExit(cli.ExitUnavailable, "has changed since the copy", closing...)
		} else {
			d.oldVault.failRequests(http.MethodGet, "/2026.json")
			d.laptop.expectExit(cli.ExitUnavailable, "nothing is deleted", closing...)
			d.phone.upload("purchases/between", "between")
			d.oldVault.failRequests(http.MethodDelete, vault.PathPlaces)
			d.laptop.expectExit(cli.ExitUnavailable, "dcann strand move --cancel purchases", closing...)
			d.oldVault.intercept(nil)
			d.phone.expectExit(cli.ExitRefused, "is being closed", put...)
			d.phone.expectStdout("", "strand", "move", "--list")
			d.phone.expectExit(cli.ExitOK, "accepts writes again", "strand", "move", "--cancel", "purchases")
			d.phone.mustRun(put...)
		}
		d.laptop.mustRun(closing...)
		if saved := d.unzip(d.laptop.file("last.zip")); saved["purchases/late"] != "late" {
			d.t.Errorf("her copy has %.40q", saved)
		}
	})
}

func TestRetriedUndeleteRestoresSameVersion(t *testing.T) {
	withCurrentAndLegacyGates(t, func(d *twoDevices) {
		undelete := []string{"vault", "undelete", "purchases/2026.json"}
		has := func(content string) { d.t.Helper(); d.phone.expectStdout(content, "vault", "get", undelete[2]) }
		d.laptop.upload("purchases/2026.json", "trash")
		d.oldVault.failRequests(http.MethodPost, vault.PathDeleted)
		d.laptop.expectExit(cli.ExitUnavailable, "again", undelete...)
		d.oldVault.intercept(dropEachResponseOnce())
		d.laptop.retryUntilSuccess(1, undelete...)
		has("shoes")
		d.laptop.expectExit(cli.ExitUnavailable, "again", undelete...) // a new act, which she does not repeat
		d.oldVault.intercept(nil)
		has("trash")
		d.phone.upload("purchases/2026.json", "good boots")
		d.phone.upload("purchases/2026.json", "more trash")
		d.laptop.mustRun(undelete...)
		has("good boots")
	})
}

func TestUndeleteOverwritesNoFileAtLegacyGate(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.useWebDAVUpstream(d.newVault)
		d.newVault.legacy.Store(true)
		d.laptop.upload("purchases/2026.json", "boots")
		d.laptop.mustRun(d.moveArgs()...)
		d.laptop.expectExit(cli.ExitRefused, "delete it from the vault, and try again", "vault", "undelete", "purchases/2026.json")
		d.laptop.expectStdout("boots", "vault", "get", "purchases/2026.json")
		d.laptop.mustRun("vault", "rm", "purchases/2026.json")
		d.laptop.mustRun("vault", "undelete", "purchases/2026.json")
		d.laptop.expectStdout("shoes", "vault", "get", "purchases/2026.json")
	})
}

// failRequests keeps the requests with a method and a part of a path from the gate.
func (v *testVault) failRequests(method, part string) {
	v.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if r.Method == method && strings.Contains(r.URL.Path, part) {
			badGateway(w, r, backend)
			return
		}
		backend.ServeHTTP(w, r)
	})
}
