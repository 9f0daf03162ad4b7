package clitest

import (
	"strings"
	"testing"
)

// expectKey checks that "dcann resolve" lists the wanted key in the record with this id. The "after" argument describes the
// preceding step, for the failure message.
func expectKey(p *person, after, id, want string) {
	p.t.Helper()
	if out := p.mustRun("resolve", id); !strings.Contains(out, " "+want) {
		p.t.Errorf("after %s: want the key %q, got\n%s", after, want, out)
	}
}

// Key IDs are numbered: grant-1, grant-2 and so on. A new key must not reuse an earlier key's ID, even if the operation that
// added that key was undone. In the expected output, "zDn" starts a P-256 key, and "z6Mk" an Ed25519 key.
func TestKeyIDIsNotReusedByWalletRecovery(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "thief.pem")
		id := p.mustRun("wallet", "init", "--sheet", p.file("sheet"))
		expectKey(p, "wallet init", id, "grant-1 zDn")

		// The thief's key gets the ID grant-2, so the recovery creates grant-3 and auth-2.
		theft := p.mustRun("passport", "update", "--grant-key", p.file("thief.pem"), "--yes")
		newPerson(t, address).mustRun("wallet", "recover", "--yes", "--undo", theft, p.file("sheet"))
		expectKey(p, "the undoing of a theft", id, "grant-3 zDn")

		newPerson(t, address).mustRun("wallet", "recover", "--undo", "none", "--yes", p.file("sheet"))
		expectKey(p, "the loss of a device", id, "grant-4 zDn")
		expectKey(p, "the loss of a device", id, "auth-3 z6Mk")
	})
}

// Each passport command must give a new key the next unused ID. The key files "1" to "5" are numbered in order of use.
func TestKeyIDIsNotReusedByPassportCommands(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "safe", "phone", "1", "2", "3", "4", "5")
		safe := p.file("safe")
		id := p.mustRun("passport", "create", "--rotation", safe+","+p.file("phone"), "--grant-key", p.file("1"))

		p.mustRun("passport", "update", "--yes", "--key", p.file("phone"), "--remove", "grant-1", "--grant-key", p.file("2"), id)
		expectKey(p, "update", id, "grant-2")
		p.mustRun("passport", "recover", "--keep-keys", "--yes", "--key", safe, "--remove", "grant-1", "--grant-key", p.file("3"), id)
		expectKey(p, "recover", id, "grant-3")
		p.mustRun("passport", "rotate", "--yes", "--key", safe, "--rotation", safe, "--remove", "grant-3", "--grant-key", p.file("4"), id)
		expectKey(p, "rotate", id, "grant-4")
		p.mustRun("passport", "update", "--key", safe, "--grant-key", p.file("3"), id)
		expectKey(p, "listing a removed key again", id, "grant-3")

		// The user may reuse a key ID by specifying it explicitly, but gets a warning.
		code, _, output := p.run(t.Context(), "passport", "update", "--yes", "--key", safe, "--grant-key", "grant-2="+p.file("5"), id)
		if code != 0 || !strings.Contains(output, "grant-2 has named another key") {
			t.Errorf("a typed id of an undone key: want success with a warning, got exit code %d: %s", code, output)
		}
	})
}

func TestKeyIDIsNotReusedByOrganisation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "safe", "daily", "1", "thief", "3", "4")
		safe := p.file("safe")
		id := p.mustRun("org", "create", "--rotation", safe+","+p.file("daily"), "--sign-key", p.file("1"),
			"--name", "Vault", "--role", "provider", "--endpoint", "https://vault.example/")

		// The thief's key gets the ID sign-2. After that update is undone, the next key must get sign-3.
		p.mustRun("org", "update", "--key", p.file("daily"), "--sign-key", p.file("thief"), id)
		p.mustRun("passport", "recover", "--keep-keys", "--yes", "--key", safe, id)
		p.mustRun("org", "update", "--key", safe, "--replace", p.file("3"), id)
		expectKey(p, "the undoing of a theft", id, "sign-3")

		code, _, output := p.run(t.Context(), "org", "update", "--unsigned", p.file("change"), "--sign-key", "sign-2="+p.file("4"), id)
		if code != 0 || !strings.Contains(output, "sign-2 has named another key") {
			t.Errorf("a typed id of an undone key: want success with a warning, got exit code %d: %s", code, output)
		}
	})
}
