package clitest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// In the twoDevices fixture, a holder with a laptop and a phone has "shoes" in purchases/2026.json at d.oldVault. Corner Shop may
// read that file under d.grant. The tests use these helpers:
//   - addHolder creates a holder with the same file.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.
//   - expectGrants takes the statuses of all grants, in alphabetical order.

// The wallet remembers a revocation that the gate has not confirmed, and the next command finishes it.
func TestUnansweredRevocationIsRetriedByNextCommand(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)

		// The revocation never reaches the gate.
		d.oldVault.injectFault("404", isDelete)
		d.laptop.expectExit(program.ExitUnavailable, "NOT revoked", "grant", "revoke", "Corner Shop")
		d.laptop.expectExit(program.ExitOK, "is finished now", "grant", "list")
		d.expectShopReads(d.grant, "revoked")

		// The revocation takes effect, but its response is lost.
		link := d.requestLink()
		d.phone.mustRun("grant", "approve", "--yes", link)
		d.laptop.expectExit(program.ExitOK, "stays until you revoke it", "grant", "deny", link)
		d.oldVault.injectFault("lost", isDelete)
		d.laptop.expectExit(program.ExitUnavailable, "NOT revoked", "grant", "revoke", "Corner Shop")
		d.laptop.mustRun("grant", "revoke", "Corner Shop")

		// A renewal's response is lost. Then, when the wallet requests the grant list, a proxy returns an HTML page. The
		// revocation must still end the successor.
		renewed := string(d.approve(d.laptop).name)
		d.oldVault.injectFault("lost", isDeposit)
		d.laptop.expectExit(program.ExitUnavailable, "may be in force", "grant", "renew", "--yes", renewed)
		d.oldVault.injectFault("page", func(r *http.Request) bool { return r.URL.Path == "/"+vault.PathHolder })
		d.laptop.mustRun("grant", "revoke", renewed)

		// Each of the three cases left one grant. The fourth grant is the renewal's successor.
		d.phone.expectGrants("revoked", "revoked", "revoked", "revoked")
	})
}

// If the gate has revoked a grant but cannot sign the receipt, the wallet must report that the grant has ended. It must not print
// the advice meant for a grant that is still live.
func TestRevocationSucceedsIfGateCannotSignReceipt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		var down atomic.Bool
		key := v.config.Key
		v.config.Key = jws.ExternalKey(key.Public(), func(input []byte) ([]byte, error) {
			if down.Load() {
				return nil, io.EOF
			}
			return key.Sign(input)
		})
		v.gate.Load().Close()
		d.start(v)
		p, _ := d.addHolder(v)
		g := d.approve(p)

		down.Store(true)
		code, _, said := p.run(t.Context(), "grant", "revoke", "Corner Shop")
		if code != program.ExitUnavailable || !strings.Contains(said, "has ended grant "+string(g.name)+", and only its receipt") {
			t.Errorf("got the exit code %d and %q, want an outage in which only the receipt is missing", code, said)
		}
		if strings.Contains(said, "NOT revoked") || strings.Contains(said, "strand remove") {
			t.Errorf("got %q, which takes the grant for live", said)
		}
		d.expectShopReads(g, "revoked")

		down.Store(false)
		p.mustRun("grant", "revoke", "Corner Shop")
		p.expectGrants("revoked")
	})
}

// A proxy may strip vault.HeaderGate from some routes only. Here, only the gate's metadata response keeps the header.
func TestWalletWorksIfProxyStripsGateHeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		v.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			answer := httptest.NewRecorder()
			backend.ServeHTTP(answer, r)
			if r.URL.Path != vault.WellKnown {
				answer.Header().Del(vault.HeaderGate)
			}
			sendWithBody(w, answer, answer.Body.Bytes())
		})

		p, _ := d.addHolder(v)
		p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
		p.expectExit(program.ExitRefused, "not-found", "vault", "get", "purchases/none")
	})
}

// The wallet normally takes a provider's 404 to mean "no gate, so no grants". If there is any sign that the provider once had a
// gate, the grant list might be incomplete, so the command must fail.
func TestGrantListIgnores404OnlyIfProviderNeverHadGate(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		plain := d.addVault("Plain Host")
		p, id := d.addHolder(v)
		p.mustRun("strand", "add", "--id", "blog", "--provider", plain.id, "--path", "alice/blog", "--class", "Interest", id)

		plain.injectFault("404", nil)
		p.expectExit(program.ExitOK, "Plain Host runs no gate", "grant", "list")
		p.mustRun("grant", "list") // without the fault, the wallet finds the provider's gate and remembers it

		plain.injectFault("404", nil)
		p.expectExit(program.ExitUnavailable, "404", "grant", "list")

		// The holder's real vault is not skipped, even if the wallet has no record of its gate.
		d.check(os.Remove(p.file("wallet/gates.json"))) // a new device would not have this file
		v.injectFault("404", nil)
		p.expectExit(program.ExitUnavailable, "404", "grant", "list")
	})
}
