package clitest

import (
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
)

// The helper addHolder creates a holder with "shoes" in purchases/2026.json.

func TestVaultPutFailsIfNamedFileIsUnreadable(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)

		put := []string{"vault", "put", "purchases", p.writeFile("a", "a"), p.writeFile("b", "b"), "-o", "json"}
		p.mustRun(put...)
		p.expectExit(program.ExitOK, "stored purchases/a", put...)

		// Replace the second file with a socket. The first must still be stored.
		dir := testkit.SocketDir(t)
		put[4] = filepath.Join(dir, "b")
		socket, err := net.Listen("unix", put[4]) // not even root can open a socket as a file
		d.check(err)
		defer socket.Close()

		p.writeFile("a", "A")
		if code, stdout, stderr := p.run(t.Context(), put...); code != program.ExitUsage || stdout != "" {
			t.Errorf("exit code %d, %q, %s: expected %d and no output", code, stdout, stderr, program.ExitUsage)
		}
		p.expectStdout("A", "vault", "get", "purchases/a")
	})
}

func TestVaultPutRefusesTooLargeFileBeforeReadingIt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)
		d.check(os.Mkdir(p.file("folder"), 0o700))
		p.writeFile("folder/stored", "123456")
		p.runLine("vault put purchases ./folder")

		v.config.Limits.FileBytes = 5
		d.start(v)
		p.upload("purchases/fits", "12345")
		v.intercept(func(w http.ResponseWriter, r *http.Request, gate http.Handler) {
			if r.Method == http.MethodPut {
				t.Errorf("got an upload of %s, want none", r.URL.Path)
			}
			gate.ServeHTTP(w, r)
		})
		p.resultOf("vault put purchases %s", p.writeFile("large", "123456")).expect(program.ExitRefused, "limit is 5 bytes")

		// The file was stored before the size limit was lowered. The upload must skip it as unchanged, and not reject it.
		p.resultOf("vault put purchases ./folder").expect(program.ExitOK)
	})
}

// A download must not write through a symlink, or a vault could overwrite files outside the output directory.
func TestFolderDownloadDoesNotFollowSymlinks(t *testing.T) {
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

		// The download skips the three files uploaded above, because they would be written through a symlink. Only 2026.json is
		// downloaded. In the map, "" means that the file must not exist.
		p.expectExit(program.ExitRefused, "3 files are left out", "vault", "get", "purchases", "--out", p.file("out"))
		for name, want := range map[string]string{"elsewhere/notes": "hers", "elsewhere/new/file": "", "out/2026.json": "shoes"} {
			if got, _ := os.ReadFile(p.file(name)); string(got) != want {
				t.Errorf("%s has %q: expected %q", name, got, want)
			}
		}
	})
}

// Two vault files must not be downloaded to the same local file. A symlink inside the output directory simulates a
// case-insensitive file system, where two names can collide.
func TestFolderDownloadDetectsFileNameCollision(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))
		p.upload("purchases/one/a", "one")
		p.upload("purchases/two/a", "two")
		d.check(os.MkdirAll(p.file("out/one"), 0o700))
		d.check(os.Symlink("one", p.file("out/two")))

		code, _, stderr := p.run(t.Context(), "vault", "get", "purchases", "--out", p.file("out"))
		other := map[string]string{"one": "two", "two": "one"}[textOf(p.file("out/one/a"))]
		want := "cannot write " + p.file("out/"+other+"/a") + ": on this file system the name collides"
		if code != program.ExitRefused || !strings.Contains(stderr, want) {
			t.Errorf("got exit code %d and %q, want %d and %q", code, stderr, program.ExitRefused, want)
		}

		p.expectExit(program.ExitRefused, "cannot write "+p.file("missing/a"), "vault", "get", "purchases/one/a", "--out", p.file("missing/a"))
	})
}

// When macOS copies a wallet to a USB stick, it adds a ._NAME file next to every file. The wallet must ignore such files.
func TestWalletIgnoresOSMetadataFiles(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))
		d.approve(p)

		before := map[string]string{}
		for _, line := range []string{"grant list", "passport list", "strand list", "key list", "vault get purchases/2026.json"} {
			before[line] = p.mustRun(strings.Fields(line)...)
		}

		d.check(fs.WalkDir(os.DirFS(p.dir), ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil {
				for _, added := range []string{"._" + entry.Name(), ".DS_Store", "Thumbs.db"} {
					p.writeFile(filepath.Join(filepath.Dir(name), added), "\x00\x05\x16\x07")
				}
			}
			return err
		}))

		for line, want := range before {
			if got := p.mustRun(strings.Fields(line)...); got != want {
				t.Errorf("dcann %s: got %q, want %q", line, got, want)
			}
		}
		d.approve(p)
	})
}

func TestUploadThatDropsStoredEntriesNeedsReplaceFlag(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))
		const stored = "purchases/transaction/2026-02.bank.ndjson"
		payments := func(ids ...string) (text string) {
			for _, id := range ids {
				text += `{"id":"` + id + `","bookingDate":"2026-02-03","transactionAmount":{"amount":"-4.20","currency":"EUR"}}` + "\n"
			}
			return text
		}
		d.check(os.Mkdir(p.file("transaction"), 0o700))
		write := func(ids ...string) string { return p.writeFile("transaction/2026-02.bank.ndjson", payments(ids...)) }

		p.mustRun("vault", "put", stored, write("a", "b"))
		p.expectExit(program.ExitUsage, "lacks 1 record", "vault", "put", stored, write("b", "c"))
		p.expectExit(program.ExitUsage, "dcann vault get purchases/transaction/ --out", "vault", "put", "purchases", p.file("transaction"))
		p.expectStdout(strings.TrimSpace(payments("a", "b")), "vault", "get", stored)

		p.mustRun("vault", "put", stored, write("c", "b", "a"))
		p.mustRun("vault", "put", "--replace", stored, write("c"))
		p.expectStdout(strings.TrimSpace(payments("c")), "vault", "get", stored)

		// An upload is refused if it would drop records, whether it comes from a file or from stdin. That check must not consume
		// any of the input.
		p.stdin = payments("d")
		p.expectExit(program.ExitUsage, "--replace", "vault", "put", stored, "-")
		p.stdin = payments("c", "d")
		p.mustRun("vault", "put", stored, "-")
		p.expectStdout(strings.TrimSpace(payments("c", "d")), "vault", "get", stored)

		p.upload("purchases/email/current.ndjson", `{"id":"one","email":"a@example.org"}`)
		p.upload("purchases/email/current.ndjson", `{"id":"two","email":"b@example.org"}`)
	})
}
