package clitest

import (
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// In these tests, the helper addHolder creates a holder with "shoes" in purchases/2026.json.

// A file is corrupted at the old vault after a move has copied it. Cancelling the move must bring the good copy back.
func TestCancellingMoveRestoresDamagedFileFromNewVault(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		root := d.useBlobDirectory(first)
		p, _ := d.addHolder(first)
		p.interruptMoveWhileCopying(second)

		d.tamperWithFiles(root, "shoes", "sh0es")
		p.expectExit(program.ExitRefused, "damaged", "vault", "get", "purchases/2026.json")

		// A failure for one strand ("unknown") does not stop the command from cancelling the next.
		p.expectExit(program.ExitRefused, "cancelled 1 move", "strand", "move", "unknown", "purchases", "--cancel", "--yes")
		p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
	})
}
