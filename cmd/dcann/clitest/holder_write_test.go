package clitest

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// runWithoutWallet runs a command without a wallet directory, and expects it to succeed.
func (p *person) runWithoutWallet(args ...string) (stdout, stderr string) {
	p.t.Helper()
	var out, log bytes.Buffer
	code := run(p.t.Context(), args, strings.NewReader(""), &out, &log, []string{"DCANN_REGISTRY=" + p.registryProxy.URL})
	if code != 0 {
		p.t.Fatalf("dcann %v: exit code %d: %s", args, code, &log)
	}
	return strings.TrimSpace(out.String()), log.String()
}

// readOnlyKey creates a key file in a directory that is not writable, and returns its path.
func (p *person) readOnlyKey() string {
	p.t.Helper()
	dir := p.t.TempDir()
	key := filepath.Join(dir, "key.pem")
	p.mustRun("key", "new", "--out", key)
	if os.Geteuid() == 0 { // root ignores file modes, but cannot create files in /dev/fd
		f, err := os.Open(key)
		if err != nil {
			p.t.Fatal(err)
		}
		p.t.Cleanup(func() { f.Close() })
		return fmt.Sprintf("/dev/fd/%d", f.Fd())
	}
	if err := os.Chmod(dir, 0o500); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = os.Chmod(dir, 0o700) })
	return key
}

// A signed change is saved before it is sent, so that a retry sends the same change. Saving the change must work even if the
// key's directory is read-only.
func TestWriteSucceedsIfKeyDirectoryIsReadOnly(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address)
		create := []string{"passport", "create", "--rotation", p.readOnlyKey()}

		p.interceptPosts(dropResponse)
		code, _, stderr := p.run(t.Context(), create...)
		if code != program.ExitUnavailable || !strings.Contains(stderr, p.file("wallet/outbox")) {
			t.Fatalf("exit code %d, %s: expected the object to be kept in the wallet directory", code, stderr)
		}

		p.interceptPosts(nil)
		if id := p.mustRun(create...); !strings.Contains(stderr, id) {
			t.Errorf("the second command made %s, and the first another: %s", id, stderr)
		}

		// If there is nowhere to save the change, the command warns and continues.
		id, stderr := p.runWithoutWallet(create...)
		if !strings.Contains(stderr, "WARNING: the signed change cannot be saved") {
			t.Errorf("without a wallet directory: %s: expected a warning", stderr)
		}

		p.mustRun("passport", "show", id)
		if code, _, stderr := p.run(t.Context(), append(create, "--outbox", p.file("missing"))...); code != program.ExitUsage {
			t.Errorf("with a missing --outbox: exit code %d, %s: expected a usage error", code, stderr)
		}
	})
}

// "dcann strand add" fails if the wallet directory is unusable. If there is no wallet directory, the command succeeds only with
// --yes. It then prints the digest that is needed to remove the strand later.
func TestAddingStrandWithoutWalletNeedsConfirmation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "alice", "vault")
		vault := p.mustRun("org", "create", "--rotation", p.file("vault"), "--name", "Vault", "--role", "provider",
			"--endpoint", "https://vault.example/")
		alice := p.mustRun("passport", "create", "--rotation", p.file("alice"))
		add := []string{"strand", "add", "--key", p.file("alice"), "--id", "health", "--provider", vault, "--path", "s/1", alice}

		code, _, stderr := p.run(t.Context(), append(add, "--wallet", p.file("alice"))...)
		if code != program.ExitUsage || !strings.Contains(stderr, "nothing is sent") {
			t.Errorf("with an unusable --wallet: exit code %d, %s: expected a usage error, and that nothing is sent", code, stderr)
		}

		var said strings.Builder
		code = run(t.Context(), append(add, "--registry", address), strings.NewReader(""), io.Discard, &said, nil)
		if code != program.ExitUsage || !strings.Contains(said.String(), "add --yes to send it unsaved") {
			t.Errorf("without a wallet directory: exit code %d, %s: expected a usage error that names --yes", code, &said)
		}

		digest, stderr := p.runWithoutWallet(append(add, "--yes")...)
		if !strings.Contains(stderr, "WARNING: strand health was not saved") || !strings.Contains(stderr, "Note its digest, "+digest) {
			t.Errorf("%s: expected a warning with the digest", stderr)
		}
		p.runWithoutWallet("strand", "remove", "--yes", "--key", p.file("alice"), "--strand="+digest, alice)
	})
}

func TestNoOpUpdateSucceedsWithWarning(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "alice", "phone", "vault")
		vault := p.mustRun("org", "create", "--rotation", p.file("vault"), "--name", "Vault", "--role", "provider",
			"--endpoint", "https://vault.example/")
		alice := p.mustRun("passport", "create", "--rotation", p.file("alice"), "--grant-key", p.file("phone"))

		for _, args := range [][]string{
			{"passport", "update", "--yes", "--key", p.file("alice"), "--grant-key", p.file("phone"), alice},
			{"passport", "rotate", "--yes", "--key", p.file("alice"), "--rotation", p.file("alice"), alice},
			{"org", "update", "--yes", "--key", p.file("vault"), "--domain", "", "--lei", "", "--role", "provider", vault},
		} {
			code, op, stderr := p.run(t.Context(), args...)
			if code != program.ExitOK || !strings.Contains(stderr, "WARNING: this update changes nothing") {
				t.Fatalf("dcann %v: exit code %d, %s: expected a success with a warning", args, code, stderr)
			}
			p.expectStdoutMatches(`  `+op+` .*\n +nothing changed$`, "passport", "history", args[len(args)-1])
		}
	})
}
