package main

import (
	"net/http"
	"os"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/registry/vault"
)

// meets puts a proxy in front of a vault. The first request that matches meets the fault.
func (v *testVault) meets(fault string, match func(*http.Request) bool) {
	p := new(faultproxy.Proxy)
	p.Set(faultproxy.Rule{Fault: faultproxy.Named(fault), Match: match})
	v.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) { p.Handler(pass).ServeHTTP(w, r) })
}

func isDelete(r *http.Request) bool { return r.Method == http.MethodDelete }

func TestUnansweredRevocationIsRetriedByNextCommand(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.old.meets("404", isDelete)
		d.laptop.fails(cli.ExitUnavailable, "NOT revoked", "grant", "revoke", "Corner Shop")
		d.laptop.fails(cli.ExitOK, "is finished now", "grant", "list")
		d.reads(d.grant, "revoked")

		link := d.request()
		d.phone.must("grant", "approve", "--yes", link)
		d.laptop.fails(cli.ExitOK, "stays until you revoke it", "grant", "deny", link)
		d.old.meets("lost", isDelete)
		d.laptop.fails(cli.ExitUnavailable, "NOT revoked", "grant", "revoke", "Corner Shop")
		d.laptop.must("grant", "revoke", "Corner Shop")

		renewed := string(d.approve(d.laptop).name)
		d.old.meets("lost", isDeposit)
		d.laptop.fails(cli.ExitUnavailable, "may be in force", "grant", "renew", "--yes", renewed)
		d.old.meets("page", func(r *http.Request) bool { return r.URL.Path == "/"+vault.PathHolder })
		d.laptop.must("grant", "revoke", renewed)
		d.phone.hasGrants("revoked", "revoked", "revoked", "revoked")
	})
}

func TestWalletAcceptsMixOfLegacyAndCurrentGates(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v := m.vault("Vault")
		v.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if r.URL.Path != vault.WellKnown {
				pass = asEarlierGate(pass)
			}
			pass.ServeHTTP(w, r)
		})
		p, _ := m.alice(v)
		p.prints("shoes", "vault", "get", "purchases/2026.json")
		p.fails(cli.ExitRefused, "not-found", "vault", "get", "purchases/none")
	})
}

func TestGrantListSkipsOnlyProvidersThatNeverHadGate(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v, plain := m.vault("Vault"), m.vault("Plain Host")
		p, id := m.alice(v)
		p.must("strand", "add", "--id", "blog", "--provider", plain.id, "--path", "alice/blog", "--class", "Interest", id)
		plain.meets("404", nil)
		p.fails(cli.ExitOK, "Plain Host runs no gate", "grant", "list")
		p.must("grant", "list") // now it has one
		plain.meets("404", nil)
		p.fails(cli.ExitUnavailable, "404", "grant", "list")
		m.check(os.Remove(p.file("wallet/gates.json"))) // as on a new device
		v.meets("404", nil)
		p.fails(cli.ExitUnavailable, "404", "grant", "list")
	})
}
