package clitest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// A test restore (--rehearse) restores a backup into a scratch directory. From there, the provider can copy the good version of a
// damaged file.
func TestDamagedGateFileCanBeRecoveredFromBackup(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "") // with the default data directory
		f.start()
		c := f.onboardAlice("") // Alice needs no invitation, and stores "hello" in a.txt
		good := f.file("good")
		revoked := c.mustDepositGrant()
		f.expectGate(program.ExitOK, "verified", "backup", "--to", good)
		_, err := c.Revoke(t.Context(), revoked)
		f.check(err)

		// Corrupt the only stored file.
		blobs, _ := filepath.Glob(f.dataFile("files/?/*"))
		blob := filepath.Base(blobs[0])
		writeText(t, blobs[0], "hallo")
		f.expectGate(program.ExitOK, blob, "file", "damaged", "--scrub")
		f.expectGate(program.ExitRefused, "no good copy", "backup", "--to", f.file("bad"))

		// A test restore reports the damage in the bad backup, and cannot be combined with --migrate.
		f.expectGate(program.ExitRefused, "damaged files: 1", "restore", "--rehearse", f.file("first"), f.file("bad"))
		f.expectGate(program.ExitUsage, "leave out --migrate", "restore", "--rehearse", f.file("scratch"), "--migrate", good)

		// A test restore must not touch the real store or bucket, so it ignores even malformed settings for them.
		f.expectGate(program.ExitOK, "customers: 1; damaged files: 0; damaged rows: 0; later revocations replayed: 1",
			"restore", "--rehearse", f.file("scratch"), "--store", "malformed", "--bucket", "malformed", good)

		// No gate may start on the scratch directory.
		f.expectGate(program.ExitRefused, "is from a test restore",
			"--data", f.file("scratch"), "--revocations", f.file("other"), "--ready-file", f.file("other-ready"))
		f.mustRun("gate", "restore", "--rehearse", f.file("without-settings"), good)

		// Moving the good copy into place repairs the gate.
		f.check(os.Rename(filepath.Join(f.file("scratch"), "files", blob[:1], blob), blobs[0]))
		f.expectGate(program.ExitOK, "no damaged files", "file", "damaged", "--scrub")
		c.expectShopRead(c.mustDepositGrant(), "") // "" means that the read must succeed
	})
}
