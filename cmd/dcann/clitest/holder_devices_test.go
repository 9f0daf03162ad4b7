package clitest

import (
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

func TestConcurrentStrandChangesAreMergedOrRejected(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)

		// Edits of different fields are merged.
		d.afterStrandsAreRead("strand", "edit", "purchases", "--tag", "shoes")
		d.laptop.mustRun("strand", "edit", "purchases", "--visibility", "public")
		d.phone.expectStdoutMatches(`(?s)"public".*"shoes"`, "vault", "ls", "-o", "json")

		// Conflicting changes are refused.
		d.afterStrandsAreRead("vault", "add", "notes", "--class", "Health")
		d.laptop.expectExit(program.ExitRefused, "another device has changed strand notes", "vault", "add", "notes", "--class", "Interest")
		d.laptop.expectStdoutMatches(`\ASTRAND.*\nnotes .*Health\npurchases .*\z`, "vault", "ls")

		// The laptop must not remove a strand that the phone has just moved.
		d.afterStrandsAreRead("strand", "move", "notes", "--to", d.newVault.id, "--yes")
		d.laptop.expectExit(program.ExitRefused, "", "vault", "rm", "notes", "--yes")
		d.laptop.expectStdoutMatches(`notes +Next Vault`, "vault", "ls")
	})
}
