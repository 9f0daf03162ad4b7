package state

import (
	"testing"

	"github.com/dcann/dcann/registry"
)

func TestRevokedOrganisationCannotRenameItself(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createOrganisation("Vault")

	// A suspended organisation may still correct its name.
	fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgSuspended, 1))
	o.name = "Second"
	renamed := fx.signOp(&o.person, registry.Update, secondKey, noUndo, o.orgRecord())
	fx.mustApply(&o.person, renamed)
	fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgRevoked, 1))

	o.name = "Third"
	update := fx.signOp(&o.person, registry.Update, firstKey, noUndo, o.orgRecord())
	fx.wantRefused(registry.Forbidden, errorOf(fx.submitOp(update)))
	recovery := fx.signOp(&o.person, registry.Recover, firstKey, renamed.Name, o.orgRecord())
	fx.wantRefused(registry.Forbidden, errorOf(fx.submitOp(recovery)))

	o.name = "Vault"
	fx.mustRecover(&o.person, firstKey, renamed.Name, o.orgRecord())
	o.url = "https://moved.example/"
	fx.mustUpdate(&o.person, firstKey, o.orgRecord())
	fx.mustDeactivate(&o.person)
}

// A leader that runs an earlier release may propose renaming a revoked organisation. Every node must apply the rename, or the
// nodes' states would diverge.
func TestCommittedRenameIsAppliedDespiteRevocation(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	o := fx.createOrganisation("Vault")
	o.name = "Second"
	proposal, known, err := fx.store.ValidateAndBuildProposal(fx.signOp(&o.person, registry.Update, firstKey, noUndo, o.orgRecord()), fx.now)

	fx.mustSucceed(fx.submitStatus(o.id, o.head, registry.OrgRevoked, 1))
	fx.mustSucceed(fx.submit(proposal, known, err))
	if got := fx.record(o.id).Organisation.Record.Name; got != o.name {
		t.Errorf("got the name %q, want %q", got, o.name)
	}
}
