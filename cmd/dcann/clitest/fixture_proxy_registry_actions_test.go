package clitest

import (
	"errors"
	"strings"

	"github.com/dcann/dcann/registry/vault"
)

// The two actions in this file take effect at the registry, so they must succeed despite any fault at a gate. After such a fault,
// their output must warn about the steps that the gate has not confirmed. The tests in program_proxy_faults_test.go run these
// actions.

// removeStrandAction prepares "dcann strand remove". The command must remove the strand. The strand's grant must be revoked
// either by this command or by the next one.
func removeStrandAction(f *proxyFixture) action {
	c := f.newCustomer()
	name, _ := c.grantToShop()

	a := c.action("strand", "remove", "--yes", "--id", "purchases").verifiedByOutput(func(_, stderr string) bool {
		if strings.Contains(stderr, name+" to Corner Shop may still be in force") {
			c.mustRun("grant", "list") // finishes the revocation
		}
		return c.hasEnded(name)() && !strings.Contains(c.mustRun("strand", "list", c.id), "purchases")
	})
	a.needsNoGate = true
	return a
}

// recoverWalletAction prepares "dcann wallet recover". The command must list the holder's grant on the new device, and the gate
// must then reject the old device's key.
func recoverWalletAction(f *proxyFixture) action {
	c := f.newCustomer()
	device := newPerson(f.t, f.address)
	name, _ := c.grantToShop()

	a := device.action("wallet", "recover", "--yes", "--undo", "none", "-o", "json", c.file("sheet")).
		verifiedByOutput(func(stdout, stderr string) bool {
			warned := strings.Contains(stderr, f.first.url) && strings.Contains(stderr, "may accept the removed keys")
			if warned && strings.Contains(stdout, `"incomplete": true`) {
				stdout = device.mustRun("grant", "list", "-o", "json")
			}

			_, err := c.sessionAt(f.first).Token(f.t.Context()) // this session uses the removed key
			return strings.Contains(stdout, name) && (vault.Refused(err) || errors.Is(err, vault.Unauthorised))
		})
	a.needsNoGate = true
	return a
}
