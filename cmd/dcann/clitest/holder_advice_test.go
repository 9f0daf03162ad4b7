package clitest

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// "vault add" must suggest repeating the command only if a retry could help.
func TestAddingVaultSuggestsRetryOnlyForTransientErrors(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)

		// Set up four broken vaults. The first has a private address and an untrusted certificate. The second serves plain HTTP
		// at an https URL. The third is down. The fourth's gate claims to belong to another provider.
		private := d.addVaultAt("Her Vault", "https://127.0.0.1:%d/", newTLSServer)
		noTLS := d.addVaultAt("Plain Vault", "https://127.0.0.1:%d/", newServer)
		away := d.addVault("Silent Vault")
		other := d.addVault("Other Vault")
		away.intercept(badGateway)
		other.intercept(rewriteResponses(vault.WellKnown[1:], func(text string) string {
			return strings.ReplaceAll(text, other.id, away.id)
		}))

		p := newPerson(t, d.address)
		p.mustRun("wallet", "init")

		for _, c := range []struct {
			flags    []string // the value of --provider, and further flags
			wantText string
			retry    bool
		}{
			{[]string{away.id}, "Bad Gateway", true},
			{[]string{private.id}, "add --allow-private", false},
			{[]string{private.id, "--allow-private"}, "with --ca FILE", false},
			{[]string{noTLS.id, "--allow-private"}, "does not look like a TLS handshake", false},
			{[]string{other.id}, "wrong-gate", false},
		} {
			code, _, stderr := p.run(t.Context(),
				append([]string{"vault", "add", "s", "--class", purchases, "--provider"}, c.flags...)...)
			if code != program.ExitUnavailable || !strings.Contains(stderr, c.wantText) ||
				strings.Contains(stderr, "safe to type") != c.retry {
				t.Errorf("%q: exit code %d, %s: expected %q, and advice to retry: %v", c.flags, code, stderr, c.wantText, c.retry)
			}
		}
	})
}

// If a provider's endpoint serves an HTML page, the error must say that the provider may not run a gate. Status 502 is reported
// as an ordinary outage.
func TestAddingVaultFailsIfProviderHasNoGate(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		plain := d.addVault("Plain Vault")
		p := newPerson(t, d.address)
		p.mustRun("wallet", "init")

		for status, mayHaveNoGate := range map[int]bool{
			http.StatusNotFound:     true,
			http.StatusUnauthorized: true,
			http.StatusFound:        true,
			http.StatusOK:           true,
			http.StatusBadGateway:   false,
		} {
			plain.intercept(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
				w.Header().Set("Content-Type", "text/html")
				w.WriteHeader(status)
			})
			code, _, stderr := p.run(t.Context(), "vault", "add", "s", "--class", purchases, "--provider", plain.id)
			if code != program.ExitUnavailable || strings.Contains(stderr, "may run no gate") != mayHaveNoGate {
				t.Errorf("status %d: exit code %d, %s: expected a word of the missing gate: %v", status, code, stderr, mayHaveNoGate)
			}
		}
	})
}

// If "dcann wallet init" fails after it has created the passport, it must say that the recovery sheet is still missing.
func TestFailedWalletInitWarnsOfMissingRecoverySheet(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address)

		// This registry accepts writes, but fails every read of a record.
		noProofs := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet && strings.Contains(r.URL.Path, "did:") {
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			p.registryProxy.Config.Handler.ServeHTTP(w, r)
		}))
		defer noProofs.Close()

		for range 2 {
			p.expectExit(program.ExitUnavailable, "no recovery sheet yet\nhint: Your dcann wallet init is not finished",
				"wallet", "init", "--sheet", p.file("sheet"), "--registry", noProofs.URL)
		}

		p.mustRun("wallet", "init", "--sheet", p.file("sheet"))
		if _, err := os.Stat(p.file("sheet")); err != nil {
			t.Errorf("after a successful repeat: %v: expected a recovery sheet", err)
		}
	})
}
