package main

import (
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/grant"
)

func TestGrantWithShapesIsRefusedAtLegacyGate(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		old, next := m.vault("Old Vault"), m.vault("Next Vault")
		p, _ := m.alice(old)
		link := m.request(func(a *grant.Ask, _ *grant.Signer) { a.Shapes, a.Since = []string{"purchase", "later"}, "2026-01" })
		old.earlier.Store(true)
		p.fails(cli.ExitRefused, "Old Vault cannot limit a grant", "grant", "approve", "--yes", link)
		old.earlier.Store(false)
		p.put("purchases/later/current.ndjson", "{}")
		p.fails(cli.ExitOK, "1 file of later, a shape that this wallet does not know", "grant", "approve", "--yes", link)

		move := []string{"strand", "move", "purchases", "--to", next.id, "--yes"}
		next.earlier.Store(true)
		p.fails(cli.ExitRefused, "Next Vault cannot limit a grant", move...)
		p.hasGrants("live")
		next.earlier.Store(false)
		p.must(move...)
		p.hasGrants("live", "replaced")
	})
}

func TestSubscriptionIsRefusedAtLegacyGate(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		old := m.vault("Old Vault")
		p, _ := m.alice(old)
		link := m.request(func(a *grant.Ask, _ *grant.Signer) { a.Actions = []grant.Action{grant.Read, grant.Subscribe} })
		old.earlier.Store(true)
		p.fails(cli.ExitRefused, "Old Vault cannot tell a company of changes", "grant", "approve", "--yes", link)
		old.earlier.Store(false)
		p.fails(cli.ExitOK, "They are told whenever this data changes", "grant", "approve", "--yes", link)
	})
}
