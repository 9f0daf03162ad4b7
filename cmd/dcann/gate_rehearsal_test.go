package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// A rehearsal restores a backup into a scratch directory. The provider can copy a damaged file back from there.
func TestGateRehearsalRecoversDamagedFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		s := newGateFixture(t, "")
		s.start()
		c := s.onboardAlice("")
		good := s.file("good")
		revoked := c.mustDepositGrant()
		s.expectGate(cli.ExitOK, "verified", "backup", "--to", good)
		_, err := c.Revoke(t.Context(), revoked)
		s.check(err)

		// Corrupt the only stored file.
		blobs, _ := filepath.Glob(s.dataFile("files/?/*"))
		blob := filepath.Base(blobs[0])
		writeText(t, blobs[0], "hallo")
		s.expectGate(cli.ExitOK, blob, "file", "damaged", "--scrub")
		s.expectGate(cli.ExitRefused, "no good copy", "backup", "--to", s.file("bad"))
		s.expectGate(cli.ExitRefused, "damaged files: 1", "restore", "--rehearse", s.file("first"), s.file("bad"))
		s.expectGate(cli.ExitUsage, "leave out --migrate", "restore", "--rehearse", s.file("scratch"), "--migrate", good)

		// The command would refuse these two settings if it used them.
		s.expectGate(cli.ExitOK, "customers: 1; damaged files: 0; damaged rows: 0; later revocations replayed: 1",
			"restore", "--rehearse", s.file("scratch"), "--store", "malformed", "--bucket", "malformed", good)
		s.expectGate(cli.ExitRefused, "is from a rehearsal",
			"--data", s.file("scratch"), "--revocations", s.file("other"), "--ready-file", s.file("other-ready"))
		s.mustRun("gate", "restore", "--rehearse", s.file("without-settings"), good)

		s.check(os.Rename(filepath.Join(s.file("scratch"), "files", blob[:1], blob), blobs[0]))
		s.expectGate(cli.ExitOK, "no damaged files", "file", "damaged", "--scrub")
		c.expectShopRead(c.mustDepositGrant(), "")
	})
}
