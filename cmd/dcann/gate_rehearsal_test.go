package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

func TestGateRehearsalRecoversDamagedFile(t *testing.T) {
	virtually(t, func(t *testing.T) {
		s := newGateScene(t, "")
		s.start()
		c := s.settle("")
		good := s.file("good")
		revoked := c.mustGive()
		s.says(cli.ExitOK, "verified", "backup", "--to", good)
		_, err := c.Revoke(t.Context(), revoked)
		s.check(err)

		blobs, _ := filepath.Glob(s.dataFile("files/?/*"))
		blob := filepath.Base(blobs[0])
		writeText(t, blobs[0], "hallo")
		s.says(cli.ExitOK, blob, "file", "damaged", "--scrub")
		s.says(cli.ExitRefused, "no good copy", "backup", "--to", s.file("bad"))
		s.says(cli.ExitRefused, "damaged files: 1", "restore", "--rehearse", s.file("first"), s.file("bad"))
		s.says(cli.ExitUsage, "leave out --migrate", "restore", "--rehearse", s.file("scratch"), "--migrate", good)

		// The command would refuse these two settings if it used them.
		s.says(cli.ExitOK, "customers: 1; damaged files: 0; damaged rows: 0; later revocations replayed: 1",
			"restore", "--rehearse", s.file("scratch"), "--store", "malformed", "--bucket", "malformed", good)
		s.says(cli.ExitRefused, "is from a rehearsal",
			"--data", s.file("scratch"), "--revocations", s.file("other"), "--ready-file", s.file("other-ready"))
		s.must("gate", "restore", "--rehearse", s.file("without-settings"), good)

		s.check(os.Rename(filepath.Join(s.file("scratch"), "files", blob[:1], blob), blobs[0]))
		s.says(cli.ExitOK, "no damaged files", "file", "damaged", "--scrub")
		c.shopGets(c.mustGive(), "")
	})
}
