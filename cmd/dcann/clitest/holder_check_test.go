package clitest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// A proof bundle stays valid for five minutes. Suppose that the wallet has made or seen a newer operation in that time. A
// registry must not be able to hide that operation by replaying the old bundle.
func TestPassportCheckDetectsReplayedBundle(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)

		// The keys are rotated either from the holder's own wallet directory, or from a thief's.
		for _, wallet := range []string{"wallet", "thief"} {
			p := newPerson(t, address, "a.pem", "b.pem")
			id := p.mustRun("passport", "create", "--rotation", p.file("a.pem"))
			p.mustRun("--retry", "2m", "passport", "check", id)

			old := p.mustRun("--retry", "2m", "prove", id)
			replaying := newServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", wire.TypeJSON)
				_, _ = w.Write([]byte(old))
			}))
			defer replaying.Close()

			op := p.mustRun("--wallet", p.file(wallet), "passport", "rotate", "--yes", "--key", p.file("a.pem"),
				"--rotation", p.file("b.pem"), id)
			if wallet == "thief" {
				p.run(t.Context(), "--retry", "2m", "passport", "check", id) // the holder's wallet sees the rotation
			}

			code, _, output := p.run(t.Context(), "--registry", replaying.URL, "passport", "check", id)
			if code != program.ExitRefused || !strings.Contains(output, op+"], which the registry has acknowledged or proved before") {
				t.Errorf("rotation from %s: exit code %d, %s: expected a refusal that names operation %s", wallet, code, output, op)
			}
		}
	})
}

// When a provider removes the key that signed a strand's acceptance, both "dcann org update" and "dcann verify" must report that
// the acceptance is void.
func TestAcceptanceLapsesWhenProviderRemovesKey(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, accreditation := devNode(t)
		p := newPerson(t, address, "owner.pem", "old.pem", "new.pem")
		vault := p.mustRun("org", "create", "--rotation", p.file("owner.pem"), "--sign-key", p.file("old.pem"),
			"--name", "Vault", "--role", "provider", "--endpoint", "https://vault.example/")
		p.mustRun("org", "status", "--accreditation-key", accreditation, "--status", "active", vault)
		id := p.mustRun("passport", "create", "--rotation", p.file("owner.pem"),
			"--id", "p", "--provider", vault, "--path", "p", "--visibility", "public", "--class", "PurchasesAndSpendingHabit")
		p.mustRun("strand", "accept", "--any-path", "--key", p.file("old.pem"), "--id", "p", id)

		_, _, output := p.run(t.Context(), "org", "update", "--yes", "--key", p.file("owner.pem"),
			"--sign-key", "next="+p.file("new.pem"), "--remove", "sign-1", vault)
		if want := "accept these strands again"; !strings.Contains(output, want) {
			t.Errorf("org update printed %s: expected %q", output, want)
		}

		// "dcann passport check" saves the proof of each record in the wallet, and "dcann verify" reads those files offline.
		verify := []string{"verify"}
		for _, record := range []registry.ID{registry.ID(vault), registry.ID(id)} {
			p.mustRun("--retry", "2m", "passport", "check", string(record))
			file, _ := wallet.Dir(p.file("wallet")).ProofFiles(record)
			verify = append(verify, file)
		}
		p.expectStdoutContains("given up the key", verify...)
	})
}
