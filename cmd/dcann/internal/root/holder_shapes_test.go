package root

import (
	"testing"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
)

// A shape is a type of record, such as purchase. A legacy gate cannot limit a grant to shapes, so the wallet must
// neither deposit such a grant there nor move one there.
func TestGrantWithShapesIsRefusedAtLegacyGate(t *testing.T) {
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

		// The approval fails at a legacy gate, which is one of an earlier release, and works at a current one.
		old.legacy.Store(true)
		p.expectExit(program.ExitRefused, "Old Vault cannot limit a grant", "grant", "approve", "--yes", link)

		old.legacy.Store(false)
		p.upload("purchases/later/current.ndjson", "{}")
		p.expectExit(program.ExitOK, "1 file of later, a shape that this wallet does not know", "grant", "approve", "--yes", link)

		// The same holds for a move.
		move := []string{"strand", "move", "purchases", "--to", next.id, "--yes"}
		next.legacy.Store(true)
		p.expectExit(program.ExitRefused, "Next Vault cannot limit a grant", move...)
		p.expectGrants("live")

		next.legacy.Store(false)
		p.mustRun(move...)
		p.expectGrants("live", "replaced")
	})
}

func TestSubscriptionIsRefusedAtLegacyGate(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		old := d.addVault("Old Vault")
		p, _ := d.addHolder(old)
		link := d.requestLink(func(a *grant.Ask, _ *grant.Signer) { a.Actions = []grant.Action{grant.Read, grant.Subscribe} })

		old.legacy.Store(true)
		p.expectExit(program.ExitRefused, "Old Vault cannot tell a company of changes", "grant", "approve", "--yes", link)

		old.legacy.Store(false)
		p.expectExit(program.ExitOK, "They are told whenever this data changes", "grant", "approve", "--yes", link)
	})
}
