package state

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// nextPolicy returns the next version of the policy, with the given accreditation keys and service keys.
func (fx *fixture) nextPolicy(accreditation []jws.Multikey, service ...jws.Multikey) registry.Policy {
	p := *fx.store.Policy()
	p.Version++
	p.Accreditation = accreditation
	p.Service = service
	return p
}

func TestRestrictedAccreditationKeyCanOnlyApproveAndSuspend(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	safe := fx.accreditationKey
	daily := testkit.Key()
	both := []jws.Multikey{safe.Public().Multikey(), daily.Public().Multikey()}
	fx.mustSucceed(fx.submitPolicy(fx.nextPolicy(both, both[1]), safe))
	o := fx.createOrganisation("Vault")

	for _, step := range []struct {
		key     jws.PrivateKey
		status  registry.OrgStatus
		epoch   uint64
		refused bool
	}{
		{daily, registry.OrgActive, 2, true},
		{daily, registry.OrgActive, 1, false},
		{daily, registry.OrgSuspended, 2, true},
		{daily, registry.OrgRevoked, 1, true},
		{safe, registry.OrgActive, 2, false},
		{daily, registry.OrgSuspended, 2, false},
		{daily, registry.OrgActive, 2, false},
	} {
		fx.accreditationKey = step.key
		_, err := fx.submitStatus(o.id, o.head, step.status, step.epoch)
		if step.refused {
			fx.wantRefused(registry.Forbidden, err)
		} else {
			must(t, err)
		}
	}

	// Propose the revocation unchecked, as a leader of an older release would. All nodes must apply it, and a retry gets the
	// original result.
	content := registry.StatusContent{Sub: o.id, Head: o.head, Status: registry.OrgRevoked, Epoch: 2, Iat: fx.now.Unix()}
	revocation, err := content.Sign(daily)
	must(t, err)
	st, err := registry.ParseStatus([]byte(revocation.Compact()))
	must(t, err)
	must(t, fx.propose(Command{Type: StatusCommand, Bytes: st.Bytes()})[0].Err)
	fx.mustSucceed(fx.submit(fx.store.ValidateAndBuildProposal(st, fx.now)))
}

func TestCurrentPolicyDecidesWhetherKeyIsRestricted(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	daily := testkit.Key()
	both := []jws.Multikey{fx.accreditationKey.Public().Multikey(), daily.Public().Multikey()}

	// Service keys are restricted only if some accreditation key is not a service key. In the first policy both keys are service
	// keys, so the daily key may sign the next policy, which restricts it. Resubmitting that policy still succeeds.
	fx.mustSucceed(fx.submitPolicy(fx.nextPolicy(both, both...), fx.accreditationKey))
	restricting := fx.nextPolicy(both, both[1])
	fx.mustSucceed(fx.submitPolicy(restricting, daily))
	fx.mustSucceed(fx.submitPolicy(restricting, daily))

	promoting := fx.nextPolicy(both)
	_, err := fx.submitPolicy(promoting, daily)
	fx.wantRefused(registry.Forbidden, err)

	// The rejected policy must still be applied if a leader of an older release proposes it.
	signed, err := promoting.Sign(daily)
	must(t, err)
	must(t, fx.propose(Command{Type: PolicyCommand, Bytes: []byte(signed.Compact())})[0].Err)
}
