package clitest

import (
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// A shape is a type of record, such as purchase. If a gate cannot limit a grant to shapes, the wallet must
// neither deposit such a grant there nor move one there.
func TestGrantWithShapesIsRefusedAtGateWithoutFeature(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		old := d.addVault("Old Vault")
		next := d.addVault("Next Vault")
		p, _ := d.addHolder(old)

		// "later" stands for a shape of a future release.
		link := d.requestLink(func(a *grant.Ask, _ *grant.Signer) {
			a.Shapes = []string{"purchase", "later"}
			a.Since = "2026-01"
		})

		old.hideFeature(vault.FeatureShapes)
		p.expectExit(program.ExitRefused, "Old Vault cannot limit a grant", "grant", "approve", "--yes", link)

		old.hideFeature("")
		p.upload("purchases/later/current.ndjson", "{}")
		p.expectExit(program.ExitOK, "1 file of later, a shape that this wallet does not know", "grant", "approve", "--yes", link)

		// The same holds for a move.
		move := []string{"strand", "move", "purchases", "--to", next.id, "--yes"}
		next.hideFeature(vault.FeatureShapes)
		p.expectExit(program.ExitRefused, "Next Vault cannot limit a grant", move...)
		p.expectGrants("live")

		next.hideFeature("")
		p.mustRun(move...)
		p.expectGrants("live", "replaced")
	})
}

func TestSubscriptionIsRefusedAtGateWithoutFeature(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		old := d.addVault("Old Vault")
		p, _ := d.addHolder(old)
		link := d.requestLink(func(a *grant.Ask, _ *grant.Signer) { a.Actions = []grant.Action{grant.Read, grant.Subscribe} })

		old.hideFeature(vault.FeatureSubscribe)
		p.expectExit(program.ExitRefused, "Old Vault cannot tell a company of changes", "grant", "approve", "--yes", link)

		old.hideFeature("")
		p.expectExit(program.ExitOK, "They are told whenever this data changes", "grant", "approve", "--yes", link)
	})
}
