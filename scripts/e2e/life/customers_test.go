//go:build e2e && linux

package life

import (
	"fmt"
	"os"
	"strings"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

const customerFile = "purchases/2026.json"

// customer is a holder who stores a file in a real vault, using the wallet of a given release.
type customer struct {
	country *country
	name    string
	binary  string
	id      string
}

// startVault starts a provider's gate, and returns the provider's identifier.
func startVault(c *country) string {
	port := testkit.FreePort(c.t)
	id := c.accreditProvider("gate", "http://localhost:"+port+"/")
	c.site.WithEnv(clientEnv(c)...).StartServer("gate",
		"gate --provider %s --sign-key gate-sign.pem --data gate --http 127.0.0.1:%s --refresh 1s", id, port)
	return id
}

func clientEnv(c *country) []string {
	return []string{"DCANN_REGISTRY=" + registryFlag(c.VoterNodes()), "DCANN_TRUST=" + c.trustFile(), "DCANN_RETRY=1m", "DCANN_PROOF_WAIT=1m"}
}

// The method run retries a command until it succeeds, because a gate takes a moment to see a change. The first argument selects
// the command's state directory: "wallet" for the customer's, or "company" for a company's.
func (u *customer) run(wallet string, args ...string) (out string) {
	c := u.country
	device := c.site.WithEnv(clientEnv(c)...).WithEnv("DCANN_WALLET=" + c.site.Path(u.name+"."+wallet))
	c.must(c.await(func() (err error) {
		out, err = proc.ExecOutput(c.ctx, device.CommandForProgram(u.binary, args...))
		return err
	}))
	return strings.TrimSpace(out)
}

func (u *customer) content() string { return fmt.Sprintf(`{"customer":%q}`, u.name) }

// signUp makes the customer's passport, and stores a file.
func (u *customer) signUp(provider string) {
	u.id = u.run("wallet", "wallet", "init", "--sheet", u.name+".sheet")
	u.run("wallet", "vault", "add", "purchases", "--class", "PurchasesAndSpendingHabit", "--provider", provider)

	file := u.country.site.Path(u.name + ".json")
	u.country.must(os.WriteFile(file, []byte(u.content()), 0o600))
	u.run("wallet", "vault", "put", customerFile, file)
	u.checkAccess()
}

// checkAccess checks that the customer can read the file, and that a company can resolve the passport. Both clients keep their
// verified state between calls.
func (u *customer) checkAccess() {
	u.run("company", "resolve", u.id)
	u.run("wallet", "passport", "check")
	if got := u.run("wallet", "vault", "get", customerFile); got != u.content() {
		u.country.must(fmt.Errorf("the wallet of %s reads %q: expected %q", u.name, got, u.content()))
	}
	u.country.logf("the wallet and the resolver of %s prove her passport, and she reads her file", u.name)
}
