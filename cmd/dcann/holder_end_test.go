package main

import (
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/vault"
)

// silentAt loses the requests with a method whose path begins with a route.
func silentAt(method, route string) disturbance {
	return func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if r.Method == method && strings.HasPrefix(r.URL.Path, "/"+route) {
			silent(w, r, pass)
			return
		}
		pass.ServeHTTP(w, r)
	}
}

func (p *person) secondDevice(m *market) *person {
	other := newPerson(p.t, m.address)
	other.must("wallet", "recover", "--keep-keys", "--undo", "none", p.file("sheet"))
	return other
}

func (p *person) shows(text string, args ...string) {
	p.t.Helper()
	if got := p.must(args...); !strings.Contains(got, text) {
		p.t.Errorf("dcann %.80s printed\n%s\nexpected %q", args, got, text)
	}
}

func TestRevokingEndsTheSuccessors(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		first, second := m.vault("First Vault"), m.vault("Second Vault")
		p, _ := m.alice(first)
		phone := p.secondDevice(m)
		renewed := m.approve(p)
		p.must("grant", "renew", "--yes", string(renewed.name))
		p.must("grant", "revoke", string(renewed.name))
		m.reads(renewed, "revoked")

		halfMoved := m.approve(p)
		first.disturb(silentAt(http.MethodDelete, vault.PathGrants))
		p.fails(cli.ExitUnavailable, "but the old grant may not have ended yet", "strand", "move", "purchases", "--to", second.id, "--yes")
		first.disturb(nil)
		p.must("grant", "revoke", string(halfMoved.name))
		p.hasGrants("replaced", "revoked", "revoked", "revoked")
		p.must("strand", "move", "purchases", "--to", second.id, "--yes")

		moved := m.approve(p)
		phone.must("grant", "list") // it never sees the successor
		p.must("strand", "move", "purchases", "--to", first.id, "--yes")
		first.disturb(silent)
		phone.fails(cli.ExitUnavailable, "NOT revoked", "grant", "revoke", string(moved.name))
		first.disturb(nil)
		phone.must("grant", "revoke", string(moved.name))
		m.reads(moved, "revoked")
	})
}

func TestGrantCountsAsEndedOnlyWithReceipt(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v := m.vault("Vault")
		p, _ := m.alice(v)
		g := m.approve(p)
		for _, lie := range []string{"revoked", "replaced", "expired", "gone"} {
			v.disturb(rewriting(vault.PathHolder, func(list string) string { return strings.ReplaceAll(list, `"live"`, `"`+lie+`"`) }))
			p.shows("unconfirmed", "grant", "list")
		}
		p.must("grant", "revoke", string(m.shop.ID))
		m.reads(g, "revoked")
		g = m.approve(p)
		p.must("strand", "remove", "--id", "purchases")
		m.reads(g, "revoked")
	})
}
