package main

import (
	"errors"
	"strings"

	"github.com/dcann/dcann/registry/vault"
)

// The registry enforces these acts, so no fault of a gate may stop them. The output names what the gate has not confirmed.

func removesStrand(w *proxied) act {
	c := w.newCustomer()
	name, _ := c.grants()
	a := c.act("strand", "remove", "--id", "purchases").saying(func(_, stderr string) bool {
		if strings.Contains(stderr, name+" to Corner Shop may still be in force") {
			c.must("grant", "list") // finishes the revocation
		}
		return c.hasEnded(name)() && !strings.Contains(c.must("strand", "list", c.id), "purchases")
	})
	a.needsNoGate = true
	return a
}

func recovers(w *proxied) act {
	c, device := w.newCustomer(), newPerson(w.t, w.address)
	name, _ := c.grants()
	a := device.act("wallet", "recover", "--yes", "--undo", "none", "-o", "json", c.file("sheet")).
		saying(func(stdout, stderr string) bool {
			if strings.Contains(stdout, `"incomplete": true`) && strings.Contains(stderr, w.first.url) &&
				strings.Contains(stderr, "may accept the removed keys") {
				stdout = device.must("grant", "list", "-o", "json")
			}
			_, err := c.at(w.first).Token(w.t.Context()) // with the removed key
			return strings.Contains(stdout, name) && (vault.Refused(err) || errors.Is(err, vault.Unauthorised))
		})
	a.needsNoGate = true
	return a
}
