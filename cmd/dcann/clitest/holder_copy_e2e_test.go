//go:build e2e

package clitest

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
)

// This file tests "dcann vault export" and "dcann strand move --from-copy". The second command takes the files from an export
// when the old vault is down. The cases that run without the e2e tag are in holder_copy_test.go.
//
// In the twoDevices fixture, a holder with a laptop and a phone has "shoes" in purchases/2026.json at d.oldVault. Corner Shop may
// read that file under d.grant. The tests use these helpers:
//   - d.moveArgs() returns the command line that moves the strand to d.newVault.
//   - addHolder creates a holder with the same file.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.
//   - expectGrants takes the statuses of all grants, in alphabetical order.

// The laptop moves a strand from an export, and reissues a grant at the new vault. It does not know that the phone has revoked
// that grant. Once the old vault is reachable again, the laptop must end the reissued grant.
func TestWalletEndsReissuedGrantIfOriginalWasRevoked(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		move := d.moveFromCopyArgs(d.export(), "--grant", string(d.grant.name))
		d.phone.mustRun("grant", "revoke", string(d.grant.name))

		d.oldVault.intercept(badGateway)
		d.phone.expectExit(program.ExitRefused, "cannot be transferred: it is revoked", move...)

		d.laptop.mustRun("strand", "remove", "--yes", "--id", "purchases") // the error about the unreachable vault suggests this command
		successor := d.moveAndGetSuccessor(d.laptop, move...)
		d.expectShopReads(successor, "shoes")

		d.oldVault.intercept(nil) // back to normal service
		d.laptop.expectExit(program.ExitOK, "so the grant that replaced it ends too", "grant", "list")
		d.expectShopReads(successor, "revoked")
	})
}

// A grant that was transferred from an export can be revoked while the old vault is down, and cannot be transferred again.
func TestImportedGrantCanBeRevokedWhileOldVaultIsDown(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		path := d.export()
		d.oldVault.intercept(badGateway)

		// Only grants that --grant names are transferred.
		d.laptop.expectExit(program.ExitOK, "0 grants went along", d.moveFromCopyArgs(path)...)
		successor := d.moveAndGetSuccessor(d.laptop, d.moveFromCopyArgs(path, "--grant", "Corner Shop")...)

		d.laptop.expectExit(program.ExitOK, "keeps trying", "grant", "revoke", "Corner Shop")
		d.expectShopReads(successor, "revoked")
		d.laptop.expectExit(program.ExitRefused, "cannot be transferred", d.moveFromCopyArgs(path, "--grant", string(d.grant.name))...)

		d.oldVault.intercept(nil)
		d.laptop.expectGrants("revoked", "revoked")
	})
}

// A strand moves to a new vault and back. Afterwards, the only live grant must be the one that was transferred and never revoked.
func TestMoveBackToOldVaultDoesNotReviveRevokedGrants(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)

		// Of the three grants, the move's --grant flags name only "kept" and "revoked". The laptop revokes "revoked" after the
		// export, so the export still shows it as live.
		unnamed := d.grant
		kept := d.approve(d.laptop)
		revoked := d.approve(d.laptop)
		path := d.export()
		d.laptop.mustRun("grant", "revoke", string(revoked.name))

		d.oldVault.intercept(badGateway)
		d.phone.mustRun(d.moveFromCopyArgs(path, "--grant", string(kept.name), "--grant", string(revoked.name))...)

		d.oldVault.intercept(nil)
		d.laptop.mustRun("strand", "move", "purchases", "--to", d.oldVault.id, "--yes") // the laptop is unaware of the phone's move
		d.expectShopReads(unnamed, "revoked")
		d.expectShopReads(kept, "shoes")

		// The grant "kept" was replaced once in each move, and its last successor is live. The three revoked grants are
		// "unnamed", "revoked", and the successor that the phone issued for "revoked".
		d.laptop.expectGrants("live", "replaced", "replaced", "revoked", "revoked", "revoked")
	})
}

// The laptop transfers a grant that the phone has revoked. A move back to the old vault must refuse to transfer that grant's
// successor.
func TestMoveBackToOldVaultRejectsGrantRevokedThere(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		move := d.moveFromCopyArgs(d.export(), "--grant", string(d.grant.name))
		d.phone.mustRun("grant", "revoke", string(d.grant.name))

		d.oldVault.intercept(badGateway)
		successor := d.moveAndGetSuccessor(d.laptop, move...)

		d.newVault.intercept(badGateway)
		d.oldVault.intercept(nil)
		d.laptop.expectExit(program.ExitRefused, "had ended at your earlier vault", "strand", "move", "purchases", "--to", d.oldVault.id, "--yes",
			"--from-copy", d.laptop.file("copy.zip"), "--grant", string(successor.name))
	})
}

// A revocation fails because the vault is down, so the holder removes the strand instead. "vault undelete" must then restore the
// files, but not the grant.
func TestUndeletingStrandDoesNotReviveRevokedGrant(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.oldVault.intercept(badGateway)
		d.laptop.expectExit(program.ExitUnavailable, "strand remove", "grant", "revoke", string(d.grant.name))
		d.laptop.mustRun("strand", "remove", "--yes", "--id", "purchases")

		d.oldVault.intercept(nil)
		d.phone.mustRun("vault", "undelete", "purchases")
		d.phone.expectStdout("shoes", "vault", "get", "purchases/2026.json")
		d.expectShopReads(d.grant, "revoked")
	})
}

func TestIncompleteExportDoesNotReplaceCompleteOne(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		root := d.useBlobDirectory(first)
		p, _ := d.addHolder(first)
		large := strings.Repeat("large", 1<<19)
		p.upload("purchases/1-large", large)
		p.upload("purchases/deleted", "deleted")
		p.mustRun("vault", "add", "health", "--class", "Health", "--provider", second.id)
		p.upload("health/pulse", "60")

		// Make a complete export of three files: 2026.json, 1-large and pulse. The fourth entry of the ZIP file is its index.
		folder := t.TempDir()
		path := filepath.Join(folder, "copy.zip")
		p.mustRun("vault", "export", path)
		p.mustRun("vault", "rm", "purchases/deleted")
		p.mustRun("vault", "export", path)

		// Make the next exports incomplete: one file is corrupt, and one vault is down.
		p.upload("purchases/2026.json", "boots") // gives the incomplete exports something new to save
		d.tamperWithFiles(root, large, "L"+large[1:])
		second.intercept(badGateway)
		for _, named := range []string{"purchases/1-large is left out", "files of health are left out"} {
			p.expectExit(program.ExitUnavailable, named, "vault", "export", path)
		}

		incomplete, _ := filepath.Glob(filepath.Join(folder, "copy.2*"))
		if all, _ := os.ReadDir(folder); len(incomplete) != 2 || len(all) != 3 {
			t.Fatalf("the folder has %v: expected the good export and two incomplete ones", all)
		}
		if entries := d.unzip(incomplete[0]); entries["purchases/2026.json"] != "boots" || len(entries) != 2 {
			t.Errorf("the worse copy has %d entries, and %q: expected 2, and boots", len(entries), entries["purchases/2026.json"])
		}

		p.expectExit(program.ExitRefused, "copy may lack files of health", "strand", "move", "health", "--to", first.id, "--from-copy",
			incomplete[0])

		// The complete export must not be overwritten even after the holder has removed the unreadable file and strand.
		p.mustRun("vault", "rm", "purchases/1-large")
		p.mustRun("strand", "remove", "--yes", "--id", "health")
		p.expectExit(program.ExitRefused, "since it has strand health", "vault", "export", path)
		entries := d.unzip(path)
		if entries["purchases/1-large"] != large || entries["health/pulse"] != "60" || len(entries) != 4 {
			t.Errorf("the good copy has changed: it has %d entries: expected 4, with the original contents", len(entries))
		}
	})
}

// Even with --abandon, "passport close" must delete nothing while a reachable vault fails to list or send a file.
func TestPassportCloseDeletesNothingIfExportFails(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.interruptMoveWhileCopying(d.newVault)
		d.newVault.intercept(badGateway) // makes --abandon necessary

		closeArgs := []string{"passport", "close", "--out", d.phone.file("last.zip"), "--yes", "--abandon"}
		for _, ending := range []string{"/", "/2026.json"} { // first make the listing fail, and then the download
			d.oldVault.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
				if r.Method == http.MethodGet && strings.HasPrefix(r.URL.Path, "/s/") && strings.HasSuffix(r.URL.Path, ending) {
					w.WriteHeader(http.StatusBadGateway)
					return
				}
				backend.ServeHTTP(w, r)
			})
			d.phone.expectExit(program.ExitUnavailable, "nothing is deleted", closeArgs...)
		}

		d.oldVault.intercept(nil)
		d.phone.mustRun(closeArgs...)
		if saved := d.unzip(d.phone.file("last.zip")); saved["purchases/2026.json"] != "shoes" {
			t.Errorf("the final export has %.40q: expected purchases/2026.json", saved)
		}
	})
}

func TestHolderCanLeaveDeactivatedProvider(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.upload("purchases/kept", "mine")
		d.laptop.upload("purchases/unwanted", "old")
		second := d.approve(d.laptop)
		d.orgAdmin.mustRun("org", "deactivate", "--yes", "--key", d.orgAdmin.file("Old Vault"), d.oldVault.id)
		d.orgAdmin.mustRun("prove", d.oldVault.id)

		// The provider is deactivated. The holder can still read, delete, revoke and move, but not upload.
		d.phone.expectStdout("mine", "vault", "get", "purchases/kept")
		d.phone.expectExit(program.ExitRefused, "has closed its record", "vault", "put", "purchases", d.phone.writeFile("new", "secret"))
		d.phone.mustRun("vault", "rm", "purchases/unwanted")
		d.phone.mustRun("grant", "revoke", string(second.name))
		d.phone.mustRun(d.moveArgs()...)
		d.laptop.expectStdout("mine", "vault", "get", "purchases/kept")
		d.laptop.expectGrants("live", "replaced", "revoked")
		if n := d.countFolders(d.oldVault); n != 0 {
			t.Errorf("the closed vault still has %d places: expected 0", n)
		}
	})
}

func TestCompanyKeepsAccessAfterStrandIsMovedFromExport(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		shop := d.orgAdmin
		file := d.orgAdmin.file("alice.grant")
		link := d.orgAdmin.mustRun(d.requestArgs()...)
		text := shop.mustRun(d.fetchArgs("grant", link, d.laptop.mustRun("grant", "approve", "--yes", link))...)
		writeText(t, file, text)
		stored, err := grant.Parse(text)
		d.check(err)
		d.laptop.upload("purchases/other", "other")
		good := d.export()

		d.oldVault.intercept(badGateway)
		d.laptop.expectExit(program.ExitUnavailable, "add --from-copy FILE", d.moveArgs()...)

		// Move from an export with one damaged file. A repeated move must print the damaged file's name, and the command that the
		// shop has to run.
		damaged := d.rezip(good, func(entries map[string]string) { entries["purchases/other"] = "0ther" })
		successor := d.moveAndGetSuccessor(d.laptop, d.moveFromCopyArgs(damaged, "--abandon", "--grant", string(stored.Name))...)
		for _, says := range []string{"purchases lacks these files of the exported copy: other. ", "dcann vault put purchases/NAME",
			"dcann fetch successor --key FILE GRANT " + string(successor.name) + " " + d.newVault.id} {
			d.laptop.expectExit(program.ExitOK, says, d.moveFromCopyArgs(good)...)
		}

		// The old vault is down, so it cannot tell the shop about the successor grant. The shop has to enter the successor by
		// hand.
		unrelated := d.approve(d.laptop)
		shop.expectExit(program.ExitUsage, "NAME", d.fetchArgs("successor", file, "none", d.newVault.id)...)
		shop.expectExit(program.ExitRefused, "false-successor", d.fetchArgs("successor", file, string(unrelated.name), d.newVault.id)...)
		shop.expectExit(program.ExitUnavailable, "unreachable", d.fetchArgs("get", file, "2026.json")...)
		for range 2 {
			shop.mustRun(d.fetchArgs("successor", file, string(successor.name), d.newVault.id)...)
		}
		shop.expectStdout("shoes", d.fetchArgs("get", file, "2026.json")...)
	})
}

// After a vault has lost all its data, the holder can either move the strand from an export, or add it again.
func TestStrandCanBeRecoveredAfterVaultIsWiped(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		path := d.export()
		wipe := func(v *testVault) {
			d.newStores(v)
			d.start(v)
			d.laptop.expectExit(program.ExitRefused, "or lost its data", "vault", "put", "purchases", path)
		}
		wipe(d.oldVault)
		d.laptop.mustRun(d.moveFromCopyArgs(path)...)
		d.laptop.expectStdout("shoes", "vault", "get", "purchases/2026.json")

		wipe(d.newVault)
		d.laptop.mustRun("vault", "add", "purchases", "--class", purchases)
		d.laptop.upload("purchases/2026.json", "shoes")
	})
}

func TestMoveRejectsInvalidExport(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.upload("purchases/other", "other")
		path := d.export()
		d.oldVault.intercept(badGateway)

		// The move must reject another holder's export, a file that is not an export, and an unknown company.
		stranger := newPerson(t, d.address)
		stranger.mustRun("wallet", "init")
		stranger.expectExit(program.ExitUsage, "a copy of another passport", d.moveFromCopyArgs(path)...)
		stranger.expectExit(program.ExitUsage, "not written over", "vault", "export", path)
		d.laptop.expectExit(program.ExitUsage, "not a ZIP file", d.moveFromCopyArgs(d.laptop.file("sheet"))...)
		d.laptop.expectExit(program.ExitRefused, "you have no grant", d.moveFromCopyArgs(path, "--grant", "Other Shop")...)

		// The move must also reject an export with a badly signed grant file, or with a modified data file.
		d.laptop.expectExit(program.ExitRefused, "of the copy is damaged", d.moveFromCopyArgs(d.rezip(path, func(entries map[string]string) {
			name := "dcann.copy/grants/" + string(d.grant.name) + ".json"
			signature := regexp.MustCompile(`\.[\w-]{86}"`).FindAllString(entries[name], 2)
			entries[name] = strings.Replace(entries[name], signature[0], signature[1], 1)
		}))...)

		damaged := d.rezip(path, func(entries map[string]string) { entries["purchases/other"] = "0ther" })
		d.laptop.expectExit(program.ExitRefused, "damaged or absent in the copy: other\nhint: Nothing has changed",
			d.moveFromCopyArgs(damaged)...)
		d.expectFolders(d.newVault, 0)

		// The new vault corrupts what it stores.
		root := d.useWebDAVUpstream(d.newVault)
		d.newVault.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			d.tamperWithFiles(root, "shoes", "sh0es")
			backend.ServeHTTP(w, r)
		})
		d.laptop.expectExit(program.ExitRefused, "does not keep this file", d.moveFromCopyArgs(damaged, "--abandon")...)
		d.laptop.expectStdoutContains("Old Vault", "vault", "ls")

		d.newVault.intercept(nil)
		d.laptop.expectExit(program.ExitOK, "the file from the copy is saved as 2026.json.conflict-",
			d.moveFromCopyArgs(damaged, "--abandon")...)
	})
}
