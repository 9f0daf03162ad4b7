package clitest

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// "vault put" and "vault get" copy whole directories, skip unchanged files, and continue after a bad file.
func TestDirectoryCanBeUploadedAndDownloaded(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, _ := d.addHolder(v)
		d.check(os.MkdirAll(p.file("in/deep/er"), 0o700))
		files := map[string]string{"a.txt": "a", "empty": "", "deep/er/cafe\u0301 %20.txt": "coffee", "deep/b.txt": "b"}
		for name, content := range files {
			p.writeFile("in/"+name, content)
		}

		// A second upload sends only the changed file.
		p.expectExit(program.ExitOK, "stored 4 files; 0 unchanged", "vault", "put", "purchases", p.file("in"))
		p.writeFile("in/a.txt", "A")
		p.expectExit(program.ExitOK, "stored 1 file; 3 unchanged", "vault", "put", "purchases/in/", p.file("in")+"/.")

		// A second download writes only the file that differs locally.
		get := []string{"vault", "get", "purchases/in/", "--out", p.file("out")}
		p.expectExit(program.ExitOK, "wrote 4 files; 0 unchanged", get...)
		p.writeFile("out/deep/b.txt", "x")
		p.expectExit(program.ExitRefused, "add --replace", get...)
		p.expectExit(program.ExitOK, "wrote 1 file; 3 unchanged", append(get, "--replace")...)

		// Downloading a single file works like downloading a directory: it overwrites a different local file only with --replace.
		// Even with --replace, it never overwrites a key file.
		one := []string{"vault", "get", "purchases/in/a.txt", "--out"}
		p.expectExit(program.ExitOK, "is unchanged", append(one, p.file("out/a.txt"))...)
		p.expectExit(program.ExitUsage, "add --replace", append(one, p.file("out/deep/b.txt"))...)
		p.expectStdout("A", append(one, "-")...)
		if err := os.MkdirAll(p.file("taken/a.txt"), 0o700); err != nil {
			t.Fatal(err)
		}
		p.expectExit(program.ExitUsage, "is not a regular file", append(one, p.file("taken"), "--replace")...)
		p.mustRun("key", "new", "--out", p.file("key.pem"))
		p.expectExit(program.ExitUsage, "has a key", append(one, p.file("key.pem"), "--replace")...)
		files["a.txt"] = "A"
		for name, want := range files {
			if got, err := os.ReadFile(p.file("out/" + name)); err != nil || string(got) != want {
				t.Errorf("%s has %q, %v: expected %q", name, got, err, want)
			}
		}

		p.expectExit(program.ExitRefused, "is a folder", "vault", "get", "purchases/in")
		p.expectExit(program.ExitRefused, "has no folder", "vault", "get", "purchases/i/", "--out", p.file("none"))

		// The upload skips a file name with a control character, and a symlink loop. It still stores the new file.
		p.writeFile("in/Icon\r", "")
		p.writeFile("in/new", "new")
		d.check(os.Symlink(p.file("in"), p.file("in/circle")))
		p.expectExit(program.ExitRefused, "2 files are left out", "vault", "put", "purchases", p.file("in"))
		p.expectStdout("new", "vault", "get", "purchases/in/new")

		// The download of a.txt has a wrong digest.
		v.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if !strings.HasSuffix(r.URL.Path, "/a.txt") {
				backend.ServeHTTP(w, r)
				return
			}
			w.Header().Set(vault.HeaderGate, "1")
			w.Header().Set(vault.HeaderDigest, vault.FormatDigest(make([]byte, 32)))
			_, _ = io.WriteString(w, "A")
		})
		p.expectExit(program.ExitRefused, "purchases/in/a.txt is left out", "vault", "get", "purchases", "--out", p.file("all"))
		if got, _ := filepath.Glob(p.file("all/in/*")); len(got) != 3 {
			t.Errorf("the download has %v: expected deep, empty and new", got)
		}
	})
}

func TestWalletImportRejectsHugeFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := newPerson(t, "http://127.0.0.1:1")

		// Each case maps the first bytes of a sparse 4 GiB file to the expected error. The second case imitates an encrypted
		// export.
		for start, want := range map[string]string{"a film": "is not a wallet export", "age-encryption.org/v1\n": "too large (4 GiB)"} {
			if err := os.Truncate(p.writeFile("huge", start), 4<<30); err != nil {
				t.Fatal(err)
			}
			p.expectExit(program.ExitUsage, want, "wallet", "import", p.file("huge"))
		}
	})
}
