package main

import (
	"strings"
	"testing"
)

// expectKey fails unless the record id lists a key whose line in dcann resolve begins with want.
func expectKey(p *person, after, id, want string) {
	p.t.Helper()
	if out := p.must("resolve", id); !strings.Contains(out, " "+want) {
		p.t.Errorf("after %s: want the key %q, got\n%s", after, want, out)
	}
}

func TestKeyIDIsNotReusedByWalletRecovery(t *testing.T) {
	virtually(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "thief.pem")
		id := p.must("wallet", "init", "--sheet", p.file("sheet"))
		expectKey(p, "wallet init", id, "grant-1 zDn")

		p.must("passport", "update", "--grant-key", p.file("thief.pem"), "--yes")
		newPerson(t, address).must("wallet", "recover", "--yes", p.file("sheet"))
		expectKey(p, "the undoing of a theft", id, "grant-3 zDn")

		newPerson(t, address).must("wallet", "recover", "--undo", "none", "--yes", p.file("sheet"))
		expectKey(p, "the loss of a device", id, "grant-4 zDn")
		expectKey(p, "the loss of a device", id, "auth-3 z6Mk")
	})
}

func TestKeyIDIsNotReusedByPassportCommands(t *testing.T) {
	virtually(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "safe", "phone", "1", "2", "3", "4", "5")
		safe := p.file("safe")
		id := p.must("passport", "create", "--rotation", safe+","+p.file("phone"), "--grant-key", p.file("1"))

		p.must("passport", "update", "--key", p.file("phone"), "--remove", "grant-1", "--grant-key", p.file("2"), id)
		expectKey(p, "update", id, "grant-2")
		p.must("passport", "recover", "--key", safe, "--remove", "grant-1", "--grant-key", p.file("3"), id)
		expectKey(p, "recover", id, "grant-3")
		p.must("passport", "rotate", "--key", safe, "--rotation", safe, "--remove", "grant-3", "--grant-key", p.file("4"), id)
		expectKey(p, "rotate", id, "grant-4")
		p.must("passport", "update", "--key", safe, "--grant-key", p.file("3"), id)
		expectKey(p, "listing a removed key again", id, "grant-3")

		code, _, said := p.types(t.Context(), "passport", "update", "--key", safe, "--grant-key", "grant-2="+p.file("5"), id)
		if code != 0 || !strings.Contains(said, "grant-2 has named another key") {
			t.Errorf("a typed id of an undone key: want success with a warning, got exit code %d: %s", code, said)
		}
	})
}

func TestKeyIDIsNotReusedByOrganisation(t *testing.T) {
	virtually(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "safe", "daily", "1", "thief", "3", "4")
		safe := p.file("safe")
		id := p.must("org", "create", "--rotation", safe+","+p.file("daily"), "--sign-key", p.file("1"),
			"--name", "Vault", "--role", "provider", "--endpoint", "https://vault.example/")

		p.must("org", "update", "--key", p.file("daily"), "--sign-key", p.file("thief"), id)
		p.must("passport", "recover", "--key", safe, id)
		p.must("org", "update", "--key", safe, "--replace", p.file("3"), id)
		expectKey(p, "the undoing of a theft", id, "sign-3")

		code, _, said := p.types(t.Context(), "org", "update", "--unsigned", p.file("change"), "--sign-key", "sign-2="+p.file("4"), id)
		if code != 0 || !strings.Contains(said, "sign-2 has named another key") {
			t.Errorf("a typed id of an undone key: want success with a warning, got exit code %d: %s", code, said)
		}
	})
}
