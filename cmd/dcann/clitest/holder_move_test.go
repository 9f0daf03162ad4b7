package clitest

import (
	"net/http"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// A twoDevices fixture is a holder with a laptop and a phone. She has "shoes" in purchases/2026.json at d.oldVault, and
// d.grant lets Corner Shop read it. d.moveArgs() moves that strand to d.newVault. addHolder stores the same file.
// expectShopReads takes the content that the shop must get, or the reason for its refusal.

func TestMoveCanBeFinishedOnSecondDevice(t *testing.T) {
	withTwoDevices(t, func(d *twoDevices) {
		d.laptop.upload("purchases/deleted", "old")
		d.laptop.mustRun("vault", "rm", "purchases/deleted")
		d.newVault.beforeRequest(http.MethodPut, "/2026.json", func() { d.phone.upload("purchases/during", "phone") })

		// The laptop's move stops after the passport names the new vault. The phone can finish it, but not cancel it.
		d.interruptAfterDeposit(d.moveArgs()...)

		d.phone.expectStdoutContains("leaving", "strand", "move", "--list")
		d.phone.expectExit(program.ExitRefused, "cannot be cancelled", "strand", "move", "purchases", "--cancel")

		d.phone.expectExit(program.ExitRefused, "is not finished", "strand", "move", "purchases", "--to", d.oldVault.id)
		d.phone.expectExit(program.ExitOK, "1 grant went along", d.moveArgs()...)
		d.expectShopReads(d.grant, "shoes")
		d.phone.expectStdout("phone", "vault", "get", "purchases/during")
		d.laptop.expectStdout("", "strand", "move", "--list")

		// Deleted versions are still available after the move.
		d.phone.expectStdoutContains("purchases/deleted", "vault", "ls", "--deleted", "purchases")
		d.phone.mustRun("vault", "undelete", "purchases")
		d.laptop.expectStdout("old", "vault", "get", "purchases/deleted")
		d.expectPlaces(d.oldVault, 0)
	})
}

// A gate in front of a WebDAV server keeps no deleted files, so each command that deletes there must say so.
func TestDeletionWarnsAtVaultWithoutTrash(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		root := d.useWebDAVUpstream(first)
		p, _ := d.addHolder(first)
		p.upload("purchases/a", "a")
		put := []string{"vault", "put", "purchases/a", p.writeFile("other", "other")}
		p.expectExit(program.ExitUsage, "overwrites 1 file, starting with purchases/a", put...)
		p.mustRun(append(put, "--yes")...)
		p.expectExit(program.ExitUsage, "keeps no deleted files", "vault", "rm", "purchases/a")
		p.expectExit(program.ExitOK, "keeps no deleted files", "vault", "rm", "--yes", "purchases/a")
		p.expectExit(program.ExitRefused, "keeps no deleted files", "vault", "undelete", "purchases")
		p.expectExit(program.ExitUsage, "keeps no deleted files", "vault", "rm", "purchases")

		// A move deletes the old place only with --yes.
		for _, step := range []struct {
			wantText, yes string
			left          int
		}{
			{wantText: "To delete it: dcann strand move --yes", yes: "--yes=false", left: 1},
			{wantText: "cannot be brought back", yes: "--yes", left: 0},
		} {
			p.expectExit(program.ExitOK, step.wantText, "strand", "move", "purchases", "--to", second.id, step.yes)
			if left, _ := filepath.Glob(root + "/s/*/2026.json"); len(left) != step.left {
				t.Errorf("after %s, the upstream has %v: expected %d files", step.yes, left, step.left)
			}
		}
		p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
	})
}

func TestMoveIsRefusedAtGateWithoutMoves(t *testing.T) {
	withTwoDevices(t, func(d *twoDevices) {
		for _, v := range []*testVault{d.oldVault, d.newVault} {
			v.hideFeature(vault.FeatureMoves)
			d.laptop.expectExit(program.ExitRefused, "does not support moves", d.moveArgs()...)
			v.hideFeature("")
		}
		d.expectPlaces(d.newVault, 0)
		d.phone.upload("purchases/later", "still writable")
	})
}
