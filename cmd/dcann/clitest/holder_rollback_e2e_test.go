//go:build e2e

package clitest

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// This file tests "dcann vault export", "dcann vault undelete" and "dcann passport close" when a vault has lost files or is
// changed concurrently. The cases that run without the e2e tag are in holder_rollback_test.go.
//
// The holder starts with "shoes" in purchases/2026.json. The helper expectExport takes the content that this file must have in
// the main export. Each further argument is a conflicting version of the file, which must be saved in an extra archive.

// An export must not overwrite an earlier export that contains data which the vault has since lost.
func TestExportKeepsOldCopyAfterVaultRollbackOrOutage(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		snapshot, restore := d.withSnapshots(d.newVault)
		d.laptop.upload("purchases/unwanted", "unwanted")
		d.expectExport(program.ExitOK, "shoes")
		d.phone.mustRun("vault", "rm", "purchases/unwanted")
		d.laptop.mustRun(d.moveArgs()...)
		d.expectExport(program.ExitOK, "shoes")

		// The vault is rolled back, and loses "boots".
		snapshot()
		d.phone.upload("purchases/2026.json", "boots")
		d.expectExport(program.ExitOK, "boots")
		restore()
		d.expectExport(program.ExitRefused, "boots", "shoes")

		// The holder abandons the unreachable vault, and creates the strand anew at another vault.
		d.laptop.mustRun("grant", "revoke", "Corner Shop")
		d.newVault.intercept(badGateway)
		d.laptop.mustRun("strand", "remove", "--yes", "--id", "purchases")
		d.laptop.mustRun("vault", "add", "purchases", "--class", purchases, "--provider", d.oldVault.id)
		d.newVault.intercept(nil) // back to normal service
		d.expectExport(program.ExitRefused, "boots", "")
		d.laptop.upload("purchases/2026.json", "anew")
		d.expectExport(program.ExitOK, "anew", "boots")
	})
}

func TestIncompleteExportIsSavedOnlyIfItHasNewData(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.upload("purchases/other", "other")
		path := d.export()

		// These incomplete exports contain nothing that the existing export lacks, so they are discarded.
		d.oldVault.intercept(badGateway)
		d.expectExport(program.ExitUnavailable, "shoes")
		d.oldVault.failRequests(http.MethodGet, "/other")
		d.expectExport(program.ExitUnavailable, "shoes")

		// These incomplete exports are saved, because they contain a file that is damaged or outdated in the existing export.
		damaged := d.rezip(path, func(entries map[string]string) { entries["purchases/2026.json"] = "sh0es" })
		d.laptop.expectExit(program.ExitUnavailable, "has 1 file of", "vault", "export", damaged)
		d.laptop.upload("purchases/2026.json", "boots")
		d.expectExport(program.ExitUnavailable, "shoes", "boots")
	})
}

func TestExportKeepsFileThatUpstreamLost(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		root := d.useWebDAVUpstream(d.newVault)
		d.laptop.mustRun(d.moveArgs()...)
		d.expectExport(program.ExitOK, "shoes")

		// The wallet deleted the file itself, so the export may drop it.
		d.laptop.mustRun("vault", "rm", "--yes", "purchases/2026.json")
		d.expectExport(program.ExitOK, "")

		// A file that disappears from the upstream without the gate's knowledge stays in the export.
		d.laptop.upload("purchases/2026.json", "boots")
		d.expectExport(program.ExitOK, "boots")
		d.tamperWithFiles(root, "boots", "") // deletes the upstream's only file
		d.expectExport(program.ExitRefused, "boots", "")
		d.laptop.upload("purchases/other", "other")
		d.expectExport(program.ExitOK, "", "boots")
		d.expectExport(program.ExitOK, "")
	})
}

// If a file was edited directly at the upstream, the extra archive holds only that file's old version.
func TestRepeatedExportArchivesOnlyFilesThatItReplaces(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		root := d.useWebDAVUpstream(d.newVault)
		d.laptop.mustRun(d.moveArgs()...)
		d.laptop.upload("purchases/other", "other")
		path := d.export()
		damaged := d.rezip(path, func(entries map[string]string) { entries["purchases/2026.json"] = "sh0es" })

		d.tamperWithFiles(root, "shoes", "boots")
		d.laptop.expectExit(program.ExitOK, "copy.replaced.", "vault", "export", path)
		kept, _ := filepath.Glob(d.laptop.file("copy.replaced.*.zip"))
		if len(kept) != 1 {
			t.Fatalf("the archives of replaced files are %v: expected one", kept)
		}
		if entries := d.unzip(kept[0]); entries["purchases/2026.json"] != "shoes" || entries["purchases/other"] != "" {
			t.Errorf("the replaced files are %.40q: expected the old 2026.json, and not the unchanged file", entries)
		}

		// If the old export's version is damaged, the whole old export is kept.
		d.laptop.expectExit(program.ExitOK, "the older copy was kept as", "vault", "export", damaged)
	})
}

// An upload during "passport close" must either be refused, or be in the final export.
func TestUploadDuringPassportCloseIsNotLost(t *testing.T) {
	withTwoDevices(t, func(d *twoDevices) {
		closeArgs := []string{"passport", "close", "--out", d.laptop.file("last.zip"), "--yes"}
		put := []string{"vault", "put", "purchases", d.phone.writeFile("late", "late")}

		// If "passport close" fails during the export, the strand stays writable.
		d.oldVault.failRequests(http.MethodGet, "/2026.json")
		d.laptop.expectExit(program.ExitUnavailable, "nothing is deleted", closeArgs...)
		d.phone.upload("purchases/between", "between")

		// If "passport close" fails during the deletion, the strand stays frozen until the holder runs "strand move --cancel".
		d.oldVault.failRequests(http.MethodDelete, vault.PathPlaces)
		d.laptop.expectExit(program.ExitUnavailable, "dcann strand move --cancel purchases", closeArgs...)
		d.oldVault.intercept(nil)
		d.phone.expectExit(program.ExitRefused, "is being closed", put...)
		d.phone.expectStdout("", "strand", "move", "--list")
		d.phone.expectExit(program.ExitOK, "accepts writes again", "strand", "move", "--cancel", "purchases")
		d.phone.mustRun(put...)

		d.laptop.mustRun(closeArgs...)
		if saved := d.unzip(d.laptop.file("last.zip")); saved["purchases/late"] != "late" {
			d.t.Errorf("the final export has %.40q: expected purchases/late", saved)
		}
	})
}

// "vault undelete" swaps a file with its previous version. A retry after a lost response must not swap the two versions back.
func TestRetriedUndeleteRestoresSameVersion(t *testing.T) {
	withTwoDevices(t, func(d *twoDevices) {
		undelete := []string{"vault", "undelete", "purchases/2026.json"}
		has := func(content string) {
			d.t.Helper()
			d.phone.expectStdout(content, "vault", "get", undelete[2])
		}
		d.laptop.upload("purchases/2026.json", "trash")

		d.oldVault.failRequests(http.MethodPost, vault.PathDeleted)
		d.laptop.expectExit(program.ExitUnavailable, "again", undelete...)
		d.oldVault.intercept(dropEachResponseOnce())
		d.laptop.retryUntilSuccess(1, undelete...)
		has("shoes")

		// This undelete takes effect, but loses its response and is never retried. It must not affect a later undelete.
		d.laptop.expectExit(program.ExitUnavailable, "again", undelete...)
		d.oldVault.intercept(nil)
		has("trash")
		d.phone.upload("purchases/2026.json", "good boots")
		d.phone.upload("purchases/2026.json", "more trash")
		d.laptop.mustRun(undelete...)
		has("good boots")
	})
}

// If a gate keeps no old versions, "vault undelete" would destroy the current file by overwriting it. The command therefore
// requires the holder to delete that file first.
func TestUndeleteKeepsCurrentFileWhenTrashIsDisabled(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.useWebDAVUpstream(d.newVault)
		d.laptop.upload("purchases/2026.json", "boots")
		d.laptop.mustRun(d.moveArgs()...)

		d.laptop.expectExit(program.ExitRefused, "delete it from the vault, and try again", "vault", "undelete", "purchases/2026.json")
		d.laptop.expectStdout("boots", "vault", "get", "purchases/2026.json")

		d.laptop.mustRun("vault", "rm", "--yes", "purchases/2026.json")
		d.laptop.mustRun("vault", "undelete", "purchases/2026.json")
		d.laptop.expectStdout("shoes", "vault", "get", "purchases/2026.json")
	})
}

// failRequests makes the vault respond with 502 to requests that have the given method, and whose path contains the given
// substring.
func (v *testVault) failRequests(method, part string) {
	v.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if r.Method == method && strings.Contains(r.URL.Path, part) {
			badGateway(w, r, backend)
			return
		}
		backend.ServeHTTP(w, r)
	})
}
