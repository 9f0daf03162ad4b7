package signing

import (
	"context"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
)

// IdentityChangeAdvice tells an organisation how to change its identity without an outage.
const IdentityChangeAdvice = "prepare the update with --unsigned, sign it with dcann sign --send-at for a time that you have agreed with " +
	"the registry's operator, and hand the signed file to the operator"

// ChangesOrgIdentity reports whether the operation changes an organisation's name, LEI, jurisdiction, roles or domain.
func ChangesOrgIdentity(history *registry.Replay, operation registry.Content) bool {
	if operation.Act != registry.Update || history.Lineage().Kind != registry.Organisation {
		return false
	}
	return !history.InForce().SameIdentity(operation.Record)
}

// IsAccredited reports whether an organisation is currently accredited. Only then does an identity change cause an outage.
func IsAccredited(ctx context.Context, c *client.Client, id registry.ID) (bool, error) {
	shown, err := c.Record(ctx, id)
	if err != nil {
		return false, err
	}
	return shown.Organisation != nil && shown.Organisation.Status == registry.OrgActive, nil
}

// WarnIfAccreditationWouldLapse calls WarnOfRisk if the next operation would return an accredited organisation to pending status,
// and reports whether it warned. outageAdvice says how to avoid the resulting outage.
func (p *Prompt) WarnIfAccreditationWouldLapse(ctx context.Context, c *client.Client, history *registry.Replay,
	nextOperation registry.Content, outageAdvice string) (bool, error) {
	if !ChangesOrgIdentity(history, nextOperation) {
		return false, nil
	}
	if active, err := IsAccredited(ctx, c, history.Lineage().ID); err != nil || !active {
		return false, err
	}

	p.WarnOfRisk("this ends the organisation's accreditation until the registry's operator approves the new details. "+
		"Meanwhile its customers' vaults cannot be found, and its grants and attestations do not count",
		"to avoid that outage, "+outageAdvice)
	return true, nil
}
