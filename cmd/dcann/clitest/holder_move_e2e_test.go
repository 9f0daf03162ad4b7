//go:build e2e

package clitest

import (
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/walletdir"
	"github.com/dcann/dcann/registry/wire"
)

// This file tests "dcann strand move" and "dcann vault undelete". A move copies a strand's files to a folder at the new vault,
// swaps the vault in the passport, reissues the grants, and deletes the old folder. The cases that run without the e2e tag are in
// holder_move_test.go.
//
// In the twoDevices fixture, a holder with a laptop and a phone has "shoes" in purchases/2026.json at d.oldVault. Corner Shop may
// read that file under d.grant. The tests use these helpers:
//   - d.moveArgs() returns the command line that moves the strand to d.newVault.
//   - addHolder creates a holder with the same file.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.
//   - expectGrants takes the statuses of all grants, in alphabetical order.

// An upload would be lost if it arrived just before the move deletes the old folder. The move therefore freezes the folder, and
// the gate must reject the upload.
func TestLateUploadToOldFolderIsRejectedDuringMove(t *testing.T) {
	withTwoDevices(t, func(d *twoDevices) {
		session := d.laptop.session(d, d.oldVault)
		var refused error
		d.oldVault.beforeRequest(http.MethodDelete, vault.PathPlaces, func() {
			places, _ := session.Places(d.t.Context())
			refused = session.Put(d.t.Context(), places[0].Path, "late", vault.Upload{Body: strings.NewReader("precious"), Size: 8})
		})

		d.laptop.mustRun(d.moveArgs()...)
		if refused == nil || d.countFolders(d.oldVault) != 0 {
			d.t.Errorf("the upload got %v, and the old vault has %d places: expected a refusal, and no place",
				refused, d.countFolders(d.oldVault))
		}
	})
}

// A move makes the old folder read-only. Cancelling the move must make it writable again, even if the new vault stays down.
func TestMoveCanBeCancelledWhileNewVaultIsDown(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)

		// Both vaults go down when the move sends the strand's disclosure to the new vault.
		d.newVault.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if isDisclosure(r) {
				d.newVault.intercept(badGateway)
				d.oldVault.intercept(badGateway)
				badGateway(w, r, backend)
				return
			}
			backend.ServeHTTP(w, r)
		})
		d.laptop.expectExit(program.ExitUnavailable, "is read-only until", d.moveArgs()...)

		d.oldVault.intercept(nil) // back to normal service
		d.phone.expectExit(program.ExitRefused, "is moving", "vault", "rm", "purchases/2026.json")
		d.phone.expectExit(program.ExitUnavailable, "--abandon", "strand", "move", "purchases", "--cancel")
		d.phone.upload("purchases/new", "new")
		d.phone.mustRun("strand", "move", "purchases", "--cancel", "--abandon")
		d.phone.expectStdout("", "strand", "move", "--list")
	})
}

func TestMoveEnforcesQuotaAndKeepsModificationTimes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)

		// A quota of 4 bytes is too small for the 5 bytes of "shoes".
		d.restartEmpty(d.newVault, func(c *gate.Config) { c.Limits.Bytes = 4 })
		d.laptop.expectExit(program.ExitRefused, "needs room for 1 files with 5 bytes", d.moveArgs()...)
		d.laptop.expectStdout("", "strand", "move", "--list")

		// With enough room the move succeeds. Unix time 1e9 is 2001-09-09T01:46:40Z.
		d.restartEmpty(d.newVault, func(c *gate.Config) { c.Limits.Bytes = 100 })
		session := d.laptop.session(d, d.oldVault)
		places, err := session.Places(t.Context())
		d.check(err)
		d.check(session.Put(t.Context(), places[0].Path, "empty",
			vault.Upload{Body: strings.NewReader(""), Modified: time.Unix(1e9, 0)}))

		d.laptop.mustRun(d.moveArgs()...)
		d.phone.expectStdoutContains("2001-09-09T01:46:40Z", "vault", "ls", "purchases")
	})
}

func TestMoveVerifiesCopiesBeforeDeletingOriginals(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)

		// The new vault corrupts what it stores, so the strand must stay at the old vault, and remain writable.
		root := d.useWebDAVUpstream(d.newVault)
		d.newVault.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			d.tamperWithFiles(root, "shoes", "sh0es")
			backend.ServeHTTP(w, r)
		})
		d.laptop.expectExit(program.ExitRefused, "purchases/2026.json: the vault Next Vault does not keep this file", d.moveArgs()...)
		d.phone.expectStdoutContains("Old Vault", "vault", "ls")
		d.phone.upload("purchases/new", "new")

		// The new vault loses the file after the passport points to that vault, so the move must copy the file again.
		d.newVault.beforeRequest(http.MethodPost, vault.PathGrants, func() { d.tamperWithFiles(root, "shoes", "") })
		d.laptop.mustRun(d.moveArgs()...)
		d.expectShopReads(d.grant, "shoes")
	})
}

func TestFilesAreMergedWhenUndoneMoveIsCancelled(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.mustRun(d.moveArgs()...)
		d.laptop.upload("purchases/2026.json", "boots")
		d.laptop.upload("purchases/new", "new")

		// Undo the last operation, which is the move, on a new device.
		p := newPerson(t, d.address)
		_, _, changes := p.run(t.Context(), "wallet", "recover", "--yes", "--keep-keys", d.laptop.file("sheet"))
		all := regexp.MustCompile(`\(operation (\w+)\)`).FindAllStringSubmatch(changes, -1)
		p.mustRun("wallet", "recover", "--yes", "--undo", all[len(all)-1][1], d.laptop.file("sheet"))

		p.expectExit(program.ExitOK, "Next Vault was undone", "vault", "undelete", "purchases")
		p.expectExit(program.ExitUsage, "purchases/new", "strand", "move", "purchases", "--cancel")
		p.mustRun("strand", "move", "purchases", "--cancel", "--yes")

		// The new vault's version of 2026.json is kept as a conflict file, whose suffix comes from its SHA-256 hash.
		for name, want := range map[string]string{"2026.json": "shoes", "2026.json.conflict-40cafc18": "boots", "new": "new"} {
			p.expectStdout(want, "vault", "get", "purchases/"+name)
		}
		d.expectFolders(d.newVault, 0)
	})
}

func TestWalletResumesMoveStartedByEarlierRelease(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.oldVault.dropFromFolderRequests("path", "to", "freeze") // without these fields, neither gate records the move
		d.newVault.dropFromFolderRequests("from", "room")
		d.interruptAfterDeposit(d.moveArgs()...)
		d.oldVault.dropFromFolderRequests()
		d.newVault.dropFromFolderRequests()

		// Remove the JSON members that older wallets did not write to the move's state file.
		var note map[string]any
		path := d.laptop.file("wallet/moves/purchases.json")
		d.check(walletdir.ReadJSON(path, &note))
		delete(note, "to")
		delete(note, "fresh")
		d.check(walletdir.WriteJSON(path, note))

		d.laptop.upload("purchases/2026.json", "boots")
		d.laptop.mustRun(d.moveArgs()...)
		d.expectShopReads(d.grant, "boots")
		files := d.phone.mustRun("vault", "ls", "purchases")
		if strings.Contains(files, "conflict") || d.countFolders(d.oldVault) != 0 {
			t.Errorf("the old vault has %d places, and the files are\n%s\nexpected no place, and no conflict",
				d.countFolders(d.oldVault), files)
		}
	})
}

// The new vault has no versions from before the move. If the time passed to "vault undelete --at" is before the move, the command
// therefore restores each file's oldest version.
func TestUndeleteRestoresOldestVersionsIfTimePredatesMove(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		var clockOffset atomic.Int64
		d.restartEmpty(d.newVault, func(c *gate.Config) {
			c.Resolver.Now = func() time.Time { return time.Now().Add(time.Duration(clockOffset.Load())) }
		})

		p := d.laptop
		p.upload("purchases/deleted", "hers")
		p.upload("purchases/untouched", "hers")

		before := time.Now().UTC().Format(time.RFC3339)
		clockOffset.Store(int64(2 * time.Second))
		p.mustRun(d.moveArgs()...)
		after := time.Now().Add(2 * time.Second).UTC().Format(time.RFC3339)

		// After the move, a thief overwrites and deletes files.
		clockOffset.Store(int64(4 * time.Second))
		p.upload("purchases/2026.json", "thief")
		p.mustRun("vault", "rm", "purchases/deleted")
		for range 2 { // the second run must not restore the thief's version
			p.expectExit(program.ExitOK, "its oldest version", "vault", "undelete", "purchases", "--at", before)
			for name, want := range map[string]string{"2026.json": "shoes", "deleted": "hers", "untouched": "hers"} {
				p.expectStdout(want, "vault", "get", "purchases/"+name)
			}
		}

		// A file that did not exist at the given time is not brought back.
		p.upload("purchases/planted", "thief")
		p.mustRun("vault", "rm", "purchases/planted")
		p.expectExit(program.ExitOK, "purchases/planted was stored and deleted after", "vault", "undelete", "purchases", "--at", after)
		p.expectExit(program.ExitRefused, "no such file", "vault", "get", "purchases/planted")
	})
}

func TestFailedMoveCanBeListedAndCancelled(t *testing.T) {
	withTwoDevices(t, func(d *twoDevices) {
		d.laptop.interruptMoveWhileCopying(d.newVault)
		d.phone.upload("purchases/z", "later")

		cancel := []string{"strand", "move", "purchases", "--cancel"}
		d.phone.expectExit(program.ExitOK, "Next Vault is not finished", "vault", "ls", "purchases")

		d.phone.expectExit(program.ExitOK, "cancelled 1 move", cancel...)
		_, _, output := d.laptop.run(d.t.Context(), "vault", "ls", "purchases")
		if output != "" {
			d.t.Errorf("the laptop still says: %s: expected no warning", output)
		}

		d.laptop.expectStdout("", "strand", "move", "--list")
		d.expectFolders(d.newVault, 0)
		d.expectShopReads(d.grant, "shoes")
	})
}

func TestReceiptsSurviveRemovalOfLastStrand(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.expectShopReads(d.grant, "shoes")
		d.laptop.mustRun("vault", "rm", "purchases", "--yes")

		// The receipts are for the grant, the read and the revocation. The shop pays 0.25 EUR for each access.
		d.phone.expectExit(program.ExitOK, "verified 3 receipts", "receipts")
		d.oldVault.intercept(badGateway)
		d.laptop.expectStdoutContains("0.25 EUR", "receipts")
	})
}

func TestMoveMergesConcurrentChanges(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		first.dropFromFolderRequests("freeze") // the gate never freezes the folder, so writes during the move succeed
		p, _ := d.addHolder(first)
		for _, name := range []string{"a-early", "both", "deleted", "hers", "z"} {
			p.upload("purchases/"+name, "first")
		}

		// The first attempt fails at the last file. The holder then deletes a file that is already copied.
		move := []string{"strand", "move", "purchases", "--to", second.id, "--yes"}
		second.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if strings.HasSuffix(r.URL.Path, "/z") {
				badGateway(w, r, backend)
				return
			}
			backend.ServeHTTP(w, r)
		})
		p.expectExit(program.ExitUnavailable, "copy purchases/z", move...)
		p.mustRun("vault", "rm", "purchases/a-early")
		second.intercept(nil)

		// After all files are copied, but before the passport changes, the phone writes to the old folder.
		phone := p.secondDevice(d)
		d.approve(p)
		p.interceptPosts(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if strings.HasSuffix(r.URL.Path, "/operations") {
				p.interceptPosts(nil)
				for _, name := range []string{"2026.json", "both", "new"} {
					phone.upload("purchases/"+name, "phone")
				}
				first.intercept(badGateway)
			}
			backend.ServeHTTP(w, r)
		})
		p.expectExit(program.ExitUnavailable, "again", move...)
		first.intercept(nil)

		// The laptop writes to the new folder before it finishes the move.
		p.mustRun("vault", "rm", "purchases/deleted")
		p.upload("purchases/hers", "laptop")
		p.upload("purchases/both", "laptop")
		p.expectExit(program.ExitOK, "purchases/both has changed at both vaults", move...)

		// A file that changed at only one vault keeps that change. If it changed at both, the old vault's version becomes a
		// conflict file.
		for name, want := range map[string]string{"2026.json": "phone", "new": "phone", "hers": "laptop", "both": "laptop",
			"both.conflict-45569da5": "phone", "z": "first"} {
			p.expectStdout(want, "vault", "get", "purchases/"+name)
		}

		files := p.mustRun("vault", "ls", "purchases")
		if strings.Contains(files, "deleted") || strings.Contains(files, "early") {
			t.Errorf("the files are\n%s\nexpected the deleted ones to stay deleted", files)
		}
	})
}

func TestGrantSurvivesStrandEditButNotRemoval(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		other := d.addVault("Other Vault")
		p, _ := d.addHolder(v)

		// A strand cannot move while one of its grants also covers another strand.
		p.mustRun("vault", "add", "returns", "--class", purchases)
		both := d.approve(p)
		p.expectExit(program.ExitUsage, "also covers strand returns", "strand", "move", "purchases", "--to", other.id, "--yes")
		p.mustRun("grant", "revoke", string(both.name[:holder.ShortGrantIDLen]))

		// A grant survives an interrupted edit of its strand, and can be renewed.
		g := d.approve(p, "--strand", "purchases")
		p.interceptPosts(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if !strings.HasSuffix(r.URL.Path, wire.SuffixPrivate) { // take the gate down as the edit reaches the registry
				v.intercept(badGateway)
			}
			backend.ServeHTTP(w, r)
		})
		p.expectExit(program.ExitUnavailable, "again", "strand", "edit", "purchases", "--tag", "shoes")
		p.interceptPosts(nil)
		v.intercept(nil)
		if strands := p.mustRun("vault", "ls", "-o", "json"); !strings.Contains(strands, `"shoes"`) {
			t.Errorf("the edit was not made: %s", strands)
		}

		p.expectGrants("live", "revoked") // this command signs in at the gate, which then fetches the new record
		d.expectShopReads(g, "shoes")

		p.mustRun("grant", "renew", "--yes", string(g.name))
		d.expectShopReads(g, "shoes")

		// An open grant, which lets anyone read, needs a public strand.
		p.expectExit(program.ExitUsage, "is not public", "grant", "open", "--yes", "returns", "--licence", "https://licence.example/")
		p.mustRun("strand", "edit", "returns", "--visibility", "public")
		p.mustRun("grant", "open", "--yes", "returns", "--licence", "https://licence.example/")

		// Removing a strand revokes its grants, or warns if the vault is down.
		p.mustRun("strand", "remove", "--yes", "--id", "purchases")
		p.expectGrants("live", "replaced", "revoked", "revoked")

		v.intercept(badGateway)
		p.expectExit(program.ExitUnavailable, "NOT revoked", "grant", "revoke", "anyone")
		p.expectExit(program.ExitOK, "WARNING: the strand's grants are not revoked", "strand", "remove", "--yes", "--id", "returns")
	})
}

func TestFilesCanBeRestoredToPointInTime(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		var clockOffset atomic.Int64
		d.restartEmpty(v, func(c *gate.Config) {
			c.Resolver.Now = func() time.Time { return time.Now().Add(time.Duration(clockOffset.Load())) }
		})

		p, _ := d.addHolder(v)
		for _, name := range []string{"deleted", "untouched", "gone-before"} {
			p.upload("purchases/"+name, "hers")
		}

		p.mustRun("vault", "rm", "purchases/gone-before")
		at := time.Now().UTC().Format(time.RFC3339)

		// Later, a thief overwrites, adds and deletes files.
		clockOffset.Store(int64(2 * time.Second))
		for _, name := range []string{"2026.json", "2026.json", "deleted", "planted", "planted"} {
			p.upload("purchases/"+name, "thief")
		}
		p.mustRun("vault", "rm", "purchases/deleted")

		p.expectExit(program.ExitUsage, "with its zone", "vault", "undelete", "purchases", "--at", "yesterday")
		p.expectExit(program.ExitOK, "purchases/planted was stored after", "vault", "undelete", "purchases", "--at", at)
		p.expectExit(program.ExitOK, "no file of purchases had a different version", "vault", "undelete", "purchases", "--at", at)
		for name, want := range map[string]string{"2026.json": "shoes", "deleted": "hers", "untouched": "hers"} {
			p.expectStdout(want, "vault", "get", "purchases/"+name)
		}
		p.expectExit(program.ExitRefused, "no such file", "vault", "get", "purchases/gone-before")
	})
}
