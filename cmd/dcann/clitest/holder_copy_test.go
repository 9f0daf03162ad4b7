package clitest

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// In the twoDevices fixture, a holder with a laptop and a phone has "shoes" in purchases/2026.json at d.oldVault. Corner Shop may
// read that file under d.grant. The tests use these helpers:
//   - d.moveArgs() returns the command line that moves the strand to d.newVault.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.
//   - expectGrants takes the statuses of all grants, in alphabetical order.

// "strand move --from-copy" takes the files from an export, and transfers only the grants that --grant names.
func TestMoveCanUseExportIfOldVaultIsDown(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)

		// Store a file with an old date, and a name that is invalid on Windows.
		session := d.laptop.session(d, d.oldVault)
		places, err := session.Places(t.Context())
		d.check(err)
		d.check(session.Put(t.Context(), places[0].Path, "a:b/CON",
			vault.Upload{Body: strings.NewReader(""), Modified: time.Unix(1e9, 0)}))

		unnamed := d.approve(d.laptop) // the phone learns of this grant only from the export
		d.expectShopReads(d.grant, "shoes")
		d.laptop.expectStdoutContains("none from this device", "wallet", "show")
		path := d.export()
		d.laptop.expectStdoutContains("less than a day ago", "wallet", "show")
		d.laptop.upload("purchases/later", "later")
		d.oldVault.intercept(badGateway)

		// The phone completes the move from the export, although the first response to each write is lost.
		move := d.moveFromCopyArgs(d.rezip(path, func(map[string]string) {}), "--grant", string(d.grant.name))
		d.newVault.intercept(dropEachResponseOnce())
		d.phone.interceptPosts(dropEachResponseOnce())
		d.phone.retryUntilSuccess(5, move...)
		d.newVault.intercept(nil) // back to normal service
		d.phone.interceptPosts(nil)

		// Repeating the move must not bring back a file that was deleted since.
		d.phone.mustRun("vault", "rm", "purchases/a:b/CON")
		successor := d.moveAndGetSuccessor(d.phone, move...)
		d.expectShopReads(successor, "shoes")
		d.phone.expectExit(program.ExitRefused, "no such file", "vault", "get", "purchases/a:b/CON")

		d.phone.mustRun("vault", "undelete", "purchases/a:b/CON")

		// The move has preserved the file's old date and the receipts.
		d.phone.expectStdoutContains("2001-09-09T01:46:40Z", "vault", "ls", "purchases/a:b")
		d.phone.expectStdoutContains(" read ", "receipts")
		for _, p := range []*person{d.phone, d.laptop} {
			p.expectExit(program.ExitOK, "Old Vault could not be checked. They have not ended yet", "grant", "list")
			p.expectGrants("live", "strand-gone", "strand-gone")
		}

		// The old vault returns. Finishing the move fetches the file that was stored after the export.
		d.oldVault.intercept(nil)
		d.phone.expectGrants("live", "replaced", "revoked")
		d.expectShopReads(d.grant, "shoes")
		d.expectShopReads(unnamed, "revoked")
		d.phone.mustRun("vault", "rm", "purchases/a:b/CON")
		d.phone.mustRun(append(d.moveArgs(), "--finish")...)
		d.phone.expectStdout("later", "vault", "get", "purchases/later")
		d.phone.expectExit(program.ExitRefused, "no such file", "vault", "get", "purchases/a:b/CON")
	})
}

// "passport close" must save every file in an export before it deletes the holder's folders at all vaults.
func TestFilesAreExportedBeforePassportIsClosed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.expectShopReads(d.grant, "shoes")
		d.laptop.interruptMoveWhileCopying(d.newVault) // leaves a folder that no strand points to
		path := d.phone.file("last.zip")
		closeArgs := []string{"passport", "close", "--out", path, "--yes"}

		// "dcann passport close" must fail without --yes, which closeArgs[:4] omits. It must also fail while a vault is down.
		d.phone.expectExit(program.ExitUsage, "It deletes purchases at Next Vault", closeArgs[:4]...)
		d.newVault.intercept(badGateway)
		d.phone.expectExit(program.ExitUnavailable, "Next Vault may still have your files", closeArgs...)
		d.expectShopReads(d.grant, "shoes")
		d.newVault.intercept(nil)

		// "passport close" stops if a file is uploaded during its export.
		d.oldVault.beforeRequest(http.MethodGet, "/z", func() {
			d.laptop.mustRun("vault", "add", "purchases", "--class", purchases) // unfreezes the folder
			d.laptop.upload("purchases/late", "late")
		})
		d.phone.expectExit(program.ExitUnavailable, "purchases/late has changed since the copy", closeArgs...)

		// "passport close" can be retried after each lost response.
		d.oldVault.intercept(dropEachResponseOnce())
		d.phone.interceptPosts(dropEachResponseOnce())
		d.phone.retryUntilSuccess(2, closeArgs...)
		d.phone.expectStdoutContains("deactivated", "passport", "show")
		d.phone.expectStdoutContains("closed", "wallet", "show")
		for _, command := range []string{"vault ls", "vault ls purchases", "grant list", "receipts"} {
			d.laptop.expectExit(program.ExitRefused, "your passport is closed", strings.Fields(command)...)
		}
		if left := d.countFolders(d.oldVault) + d.countFolders(d.newVault); left != 0 {
			t.Errorf("the vaults have %d places: expected 0", left)
		}

		// The exports must contain the files of both folders. They must also contain three receipts: one each for the grant, the
		// read and the revocation.
		saved := map[string]string{}
		copies, _ := filepath.Glob(d.phone.file("last*.zip"))
		for _, path := range copies {
			for name, content := range d.unzip(path) {
				saved[name] = content
			}
		}

		receipts := strings.Count(saved["dcann.copy/grants/"+string(d.grant.name)+".json"], `"eyJ`) - 1 // minus the grant's JWS
		if saved["purchases/late"] != "late" || saved["purchases-2/2026.json"] != "shoes" || receipts != 3 {
			t.Errorf("the exports have %d receipts, and %.40q: expected 3 receipts, and the files of both places", receipts, saved)
		}
	})
}

// This upstream reports that a missing file exists. The gate therefore does not trust the upstream, and refuses to delete folders
// there. With --abandon, the holder must still be able to close the passport.
func TestAbandonFlagClosesPassportDespiteUndeletableFolder(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.useUpstream(d.newVault, func(w http.ResponseWriter, r *http.Request, dav http.Handler) {
			if !strings.HasSuffix(r.URL.Path, "/absent") { // respond 200 for a file that does not exist
				dav.ServeHTTP(w, r)
			}
		})
		d.phone.mustRun("vault", "add", "other", "--class", purchases, "--provider", string(d.newVault.id), "--yes")
		closeArgs := []string{"passport", "close", "--out", d.phone.file("last.zip"), "--yes"}

		d.phone.expectExit(program.ExitRefused, "add --abandon", closeArgs...)
		d.expectShopReads(d.grant, "shoes")

		d.phone.expectExit(program.ExitOK, "ask Next Vault to delete other", append(closeArgs, "--abandon")...)
		d.phone.expectStdoutContains("deactivated", "passport", "show")
		if kept, left := d.countFolders(d.newVault), d.countFolders(d.oldVault); kept != 1 || left != 0 {
			t.Errorf("the unsafe vault has %d places and the other %d: expected 1 and 0", kept, left)
		}
	})
}
