package clitest

import (
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
)

// A shape is a type of data in a vault, such as "purchase". The shape "later" stands for one that only a future release knows.
func TestMoveKeepsSubscriptionsAndGrantsForUnknownDataTypes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		next := d.addVault("Next Vault")
		p, _ := d.addHolder(d.addVault("Old Vault"))
		p.upload("purchases/later/current.ndjson", "{}")

		shaped := d.requestLink(func(a *grant.Ask, _ *grant.Signer) {
			a.Shapes = []string{"purchase", "later"}
			a.Since = "2026-01"
		})
		p.expectExit(program.ExitOK, "1 file of later, a shape that this wallet does not know", "grant", "approve", "--yes", shaped)
		subscribed := d.requestLink(func(a *grant.Ask, _ *grant.Signer) { a.Actions = []grant.Action{grant.Read, grant.Subscribe} })
		p.expectExit(program.ExitOK, "They are told whenever this data changes", "grant", "approve", "--yes", subscribed)

		p.mustRun("strand", "move", "purchases", "--to", next.id, "--yes")
		p.expectGrants("live", "live", "replaced", "replaced")
	})
}
