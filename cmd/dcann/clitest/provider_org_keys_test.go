package clitest

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
)

// A strand resolves to its URL only while the provider's acceptance is valid. The acceptance is signed with old.pem, whose key ID
// is sign-1. Neither replacing nor removing that key affects the acceptance. The acceptance becomes void only when the key is
// declared stolen.
func TestAcceptanceIsValidUntilKeyIsDeclaredStolen(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, accreditation := devNode(t)
		p := newPerson(t, address, "owner.pem", "old.pem", "new.pem")
		vault := p.mustRun("org", "create", "--rotation", p.file("owner.pem"), "--sign-key", p.file("old.pem"),
			"--name", "Vault", "--role", "provider", "--endpoint", "https://vault.example/")
		p.mustRun("org", "status", "--accreditation-key", accreditation, "--status", "active", vault)
		id := p.mustRun("passport", "create", "--rotation", p.file("owner.pem"),
			"--id", "p", "--provider", vault, "--path", "p", "--visibility", "public", "--class", "PurchasesAndSpendingHabit")
		p.mustRun("strand", "accept", "--any-path", "--key", p.file("old.pem"), "--id", "p", id)

		for _, step := range []struct{ flag, value, want string }{
			{"--replace", p.file("new.pem"), "https://vault.example/p/"},
			{"--remove", "sign-1", "https://vault.example/p/"},
			{"--stolen", "sign-1", "not-accepted"},
		} {
			p.mustRun("org", "update", "--yes", "--key", p.file("owner.pem"), step.flag, step.value, vault)
			if out := p.mustRun("resolve", id); !strings.Contains(out, step.want) {
				t.Errorf("after %s: expected %s in %s", step.flag, step.want, out)
			}
		}
	})
}

// The advice to accept strands again must also appear when the update is only prepared for offline signing.
func TestDeclaringKeyStolenOfflineAdvisesReacceptingStrands(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := registerProvider(t)
		code, _, output := p.run(t.Context(), "org", "update", "--stolen", "sign-1", "--unsigned", p.file("unsigned.json"), p.id)
		for _, want := range []string{"once this change is signed and submitted", "accept these strands again"} {
			if code != program.ExitOK || !strings.Contains(output, want) {
				t.Errorf("exit code %d, %s: expected success with %q", code, output, want)
			}
		}
	})
}

// "passport recover" removes the keys named by --remove, and reports which keys remain. The first grant key and auth key have the
// IDs grant-1 and auth-1.
func TestPassportRecoveryRemovesSpecifiedKeys(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "safe.pem", "phone.pem", "grant.pem", "auth.pem", "new.pem")
		id := p.mustRun("passport", "create", "--rotation", p.file("safe.pem")+","+p.file("phone.pem"),
			"--grant-key", p.file("grant.pem"), "--auth-key", p.file("auth.pem"))

		// The recovery will undo this operation, in which the phone's key removes the stronger rotation key.
		p.mustRun("passport", "rotate", "--yes", "--key", p.file("phone.pem"), "--rotation", p.file("phone.pem"), id)

		recovery := []string{"passport", "recover", "--yes", "--key", p.file("safe.pem"), "--rotation", p.file("safe.pem"), id}
		if code, _, output := p.run(t.Context(), append(recovery, "--remove", "grant-7")...); code != program.ExitUsage {
			t.Errorf("removing an unknown key: exit code %d, %s: expected a usage error", code, output)
		}

		code, _, output := p.run(t.Context(),
			append(recovery, "--keep-keys", "--remove", "grant-1", "--grant-key", "next="+p.file("new.pem"))...)
		if code != program.ExitOK || !strings.Contains(output, "stay listed: auth-1 (auth).") {
			t.Errorf("removing grant-1: exit code %d, %s: expected success, and a note that auth-1 stays", code, output)
		}
		if record := p.mustRun("resolve", id); strings.Contains(record, "grant-1") || !strings.Contains(record, "next") {
			t.Errorf("the record is\n%s\nexpected the key next in place of grant-1", record)
		}
	})
}

func TestStolenFlagRejectsInvalidTime(t *testing.T) {
	t.Parallel()
	for _, typed := range []string{"sign-1=yesterday", "sign-1=1969-01-01T00:00:00Z"} {
		runAt(t, "", "org", "update", "--yes", "--key", keyFileOf(t, testkit.Key()), "--stolen", typed, unregisteredID).
			expect(program.ExitUsage, "expected ID=TIME")
	}
}
