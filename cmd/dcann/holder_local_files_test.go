package main

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/testkit"
)

// addHolder creates a holder with "shoes" in purchases/2026.json.

func TestVaultPutFailsIfNamedFileIsUnreadable(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)

		put := []string{"vault", "put", "purchases", p.writeFile("a", "a"), p.writeFile("b", "b"), "-o", "json"}
		p.mustRun(put...)
		p.expectExit(cli.ExitOK, "stored purchases/a", put...)

		// Replace the second file with a socket. The first must still be stored.
		dir := testkit.SocketDir(t)
		put[4] = filepath.Join(dir, "b")
		socket, err := net.Listen("unix", put[4]) // not even root can open it as a file
		d.check(err)
		defer socket.Close()

		p.writeFile("a", "A")
		if code, stdout, stderr := p.run(t.Context(), put...); code != cli.ExitUsage || stdout != "" {
			t.Errorf("exit code %d, %q, %s: expected %d and no output", code, stdout, stderr, cli.ExitUsage)
		}
		p.expectStdout("A", "vault", "get", "purchases/a")
	})
}

// A download must not write through a symlink, or a vault could overwrite files outside the output directory.
func TestFolderDownloadFollowsNoSymlink(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))

		// The output directory has symlinks to a directory and a file outside it.
		d.check(os.Mkdir(p.file("out"), 0o700))
		d.check(os.Mkdir(p.file("elsewhere"), 0o700))
		d.check(os.Symlink(p.file("elsewhere"), p.file("out/link")))
		d.check(os.Symlink(p.writeFile("elsewhere/notes", "hers"), p.file("out/notes")))
		for _, name := range []string{"link/notes", "link/new/file", "notes"} {
			p.upload("purchases/"+name, "theirs")
		}

		// All three uploads lead through a symlink, so only 2026.json is written. An empty content means no file.
		p.expectExit(cli.ExitRefused, "3 files are left out", "vault", "get", "purchases", "--out", p.file("out"))
		for name, want := range map[string]string{"elsewhere/notes": "hers", "elsewhere/new/file": "", "out/2026.json": "shoes"} {
			if got, _ := os.ReadFile(p.file(name)); string(got) != want {
				t.Errorf("%s has %q: expected %q", name, got, want)
			}
		}
	})
}
