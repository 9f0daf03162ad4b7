package main

import (
	"errors"
	"strings"

	"github.com/dcann/dcann/registry/vault"
)

// The registry enforces these acts, so no fault of a gate may stop them. The output names what the gate has not confirmed.

func removeStrandAction(w *proxyFixture) action {
	c := w.newCustomer()
	name, _ := c.grantToShop()
	a := c.action("strand", "remove", "--id", "purchases").verifiedByOutput(func(_, stderr string) bool {
		if strings.Contains(stderr, name+" to Corner Shop may still be in force") {
			c.mustRun("grant", "list") // finishes the revocation
		}
		return c.hasEnded(name)() && !strings.Contains(c.mustRun("strand", "list", c.id), "purchases")
	})
	a.needsNoGate = true
	return a
}

func recoverWalletAction(w *proxyFixture) action {
	c, device := w.newCustomer(), newPerson(w.t, w.address)
	name, _ := c.grantToShop()
	a := device.action("wallet", "recover", "--yes", "--undo", "none", "-o", "json", c.file("sheet")).
		verifiedByOutput(func(stdout, stderr string) bool {
			if strings.Contains(stdout, `"incomplete": true`) && strings.Contains(stderr, w.first.url) &&
				strings.Contains(stderr, "may accept the removed keys") {
				stdout = device.mustRun("grant", "list", "-o", "json")
			}
			_, err := c.sessionAt(w.first).Token(w.t.Context()) // with the removed key
			return strings.Contains(stdout, name) && (vault.Refused(err) || errors.Is(err, vault.Unauthorised))
		})
	a.needsNoGate = true
	return a
}
