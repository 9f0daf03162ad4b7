package clitest

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
)

func TestUndeleteAsksBeforeReplacingNewerFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))
		const file = "purchases/2026.json"
		p.upload(file, "boots")

		p.mustRun("vault", "undelete", "purchases")
		p.typeAtTerminal("n\n", "vault", "undelete", file).expect(program.ExitRefused)
		p.expectStdout("boots", "vault", "get", file)

		p.typeAtTerminal("y\n", "vault", "undelete", file).expect(program.ExitOK)
		p.expectStdout("shoes", "vault", "get", file)

		p.expectExit(program.ExitOK, "an earlier version will replace it", "vault", "undelete", file)
		p.expectStdout("boots", "vault", "get", file)

		// Restoring a deleted file overwrites nothing, so there is no prompt.
		p.mustRun("vault", "rm", file)
		p.typeAtTerminal("", "vault", "undelete", file).expect(program.ExitOK)
		p.expectStdout("boots", "vault", "get", file)
	})
}

func TestDownloadWithTrustFileWorksDuringRegistryOutage(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))

		var down atomic.Bool
		line := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if down.Load() {
				panic(http.ErrAbortHandler)
			}
			p.registryProxy.Config.Handler.ServeHTTP(w, r)
		}))
		defer line.Close()
		trust := p.writeFile("trust.txt", p.mustRun("trust")+"\n")
		p.env = []string{"DCANN_REGISTRY=" + line.URL, "DCANN_TRUST=" + trust}
		time.Sleep(time.Minute)
		p.mustRun("passport", "check") // saves the proof that the wallet uses while offline
		p.expectStdout("shoes", "vault", "get", "--trust", trust, "purchases/2026.json")

		elsewhere, _ := devNode(t)
		foreign := p.writeFile("foreign.txt", newPerson(t, elsewhere).mustRun("trust", "--retry", "1m")+"\n")
		p.expectExit(program.ExitRefused, "does not match", "vault", "get", "--trust", foreign, "purchases/2026.json")

		down.Store(true)
		p.expectStdout("shoes", "vault", "get", "--trust", trust, "purchases/2026.json")
	})
}

// A gate keeps no trace of an erased customer, so the wallet cannot tell erasure from data loss. Its error must name erasure as a
// possible cause.
func TestErrorForUnknownCustomerMentionsErasure(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, id := d.addHolder(v)
		_, err := v.gate.Load().CustomerManager().Erase(t.Context(), registry.ID(id))
		d.check(err)

		p.expectExit(program.ExitRefused, "may have erased your account", "vault", "get", "purchases/2026.json")
	})
}

func TestStrandListShowsPrivateVisibility(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		alice, _ := d.addHolder(d.addVault("First"))
		alice.expectStdoutMatches(`\npurchases .* private$`, "strand", "list")
	})
}
