package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// GrantRevoker revokes grants permanently.
type GrantRevoker struct {
	device *Device
	record *record
	gates  *gates
	store  *grantStore
	grants *Grants

	// awaitsVault makes a revocation fail if the gate seems to have lost the holder's data (see checkVaultKnowsHolder). It is
	// false when the strand is being removed from the passport, because the removal ends the grant's access anyway.
	awaitsVault bool
}

// awaitingVault returns a copy of rv with awaitsVault set. Use it for a revocation that leaves the strand in the passport.
func (rv *GrantRevoker) awaitingVault() *GrantRevoker {
	other := *rv
	other.awaitsVault = true
	return &other
}

// Revoke permanently ends a grant and all its successors. It also ends any predecessor that an interrupted renewal or
// move has left in force. It returns the grants that have ended.
func (rv *GrantRevoker) Revoke(ctx context.Context, g *Grant) (ended []*Grant, errs error) {
	rv = rv.awaitingVault()
	ended, errs = rv.revokeChain(ctx, g)
	for old := rv.store.byName[g.Replaces]; old != nil; old = rv.store.byName[old.Replaces] {
		if !old.atGate() && !rv.store.renewing(old) {
			continue
		}
		err := rv.revokeOne(ctx, rv.grants.describe(ctx, []*Grant{old})[0])
		errs = errors.Join(errs, err)
		if err == nil {
			ended = append(ended, old)
		}
	}
	return ended, errs
}

// revokeStrays revokes the grants in list that replace old, except the successor named in old's ending receipt.
func (rv *GrantRevoker) revokeStrays(ctx context.Context, old *Grant, list []*Grant) (failed error) {
	byName, successors := old.successorsIn(list)
	for _, name := range lifecycle.SuccessorsToRevoke(old.ending(), successors) {
		_, err := rv.revokeChain(ctx, byName[name])
		failed = errors.Join(failed, err)
	}
	return failed
}

// revokeChain ends a grant and its whole chain of successors.
func (rv *GrantRevoker) revokeChain(ctx context.Context, g *Grant) (ended []*Grant, failed error) {
	for line := []*Grant{g}; len(line) > 0; line = line[1:] {
		err := rv.end(ctx, line[0]) // renewals in flight are found by rv.successors below
		if err == nil {
			ended = append(ended, line[0])
		}
		next, unfound := rv.successors(ctx, line[0])
		line = append(line, next...)
		failed = errors.Join(failed, err, unfound)
	}
	return ended, failed
}

// successors returns the grants that replace g, including renewals in flight. If needed, it also queries the vault of g's
// successor. Another device may have issued that successor at a vault that the holder has since left.
func (rv *GrantRevoker) successors(ctx context.Context, g *Grant) ([]*Grant, error) {
	err := rv.store.open()
	end := g.end()
	if err == nil && end != nil { // an interrupted renewal may have left a successor that only g's vault knows
		if err = rv.grants.mergeOnce(ctx, g.Provider); err != nil {
			err = fmt.Errorf("grant %s has ended, but a renewal of it may be in force, "+
				"and that could not be checked at its vault: %w", g.Name, err)
		}
	}

	found := func() bool {
		return slices.ContainsFunc(rv.store.successors[g.Name], func(k *Grant) bool { return k.Name == end.Successor })
	}
	replaced := end != nil && end.Event == grant.EventReplaced
	if err == nil && replaced && !found() {
		err = rv.grants.merge(ctx, end.Provider)
		rv.store.linkOpaque(g)
		if !found() {
			err = fmt.Errorf("grant %s has a successor, %s at %s, which is NOT revoked: %w", g.Name, end.Successor, end.Provider,
				cmp.Or(err, advice.NoGrant.Wrap(registry.Errorf(registry.NotFound, "that vault does not list the grant"))))
		}
	}

	rv.store.cancelRenewals(g)
	return rv.grants.describe(ctx, slices.Clone(rv.store.successors[g.Name])), err
}

// revokeOne ends a grant and its renewals in flight. It does not revoke successors that a vault has confirmed.
func (rv *GrantRevoker) revokeOne(ctx context.Context, g *Grant) error {
	renewals := rv.store.cancelRenewals(g)
	return endEach(append([]*Grant{g}, renewals...), func(next *Grant) error {
		if next != g {
			next = rv.grants.describe(ctx, []*Grant{next})[0]
		}
		return rv.end(ctx, next)
	})
}

// endEach calls end() for each grant, and stops at the first error. It continues after a missing receipt (see
// IsRevokedWithoutReceipt), since the other grants must end too. Missing receipts are reported only if there is no other error.
func endEach(grants []*Grant, end func(*Grant) error) (missing error) {
	for _, g := range grants {
		err := end(g)
		if err != nil && !IsRevokedWithoutReceipt(err) {
			return err
		}
		missing = errors.Join(missing, err)
	}
	return missing
}

// The end method revokes a single grant, for revokeOne and revokeChain. If the gate does not respond, the revocation is completed
// when the vault's grants are next listed.
func (rv *GrantRevoker) end(ctx context.Context, g *Grant) error {
	var err error
	if g.end() == nil && !g.dropped || g.atGate() {
		g.revoking = true
		_ = rv.store.write(g) // a full disk must not block a revocation
		err = rv.endAtGate(ctx, g, func(s *vault.Session) (*grant.Receipt, error) { return s.Revoke(ctx, g.Name) })
	}

	if vault.Temporary(err) && rv.grants.former.behind(g) {
		if IsRevokedWithoutReceipt(err) {
			rv.device.say("WARNING: %v", missingReceipt(g, err))
		} else {
			rv.device.say("WARNING: %s does not answer, so there is no receipt for revoking grant %s. "+
				"The grant no longer gives access to any strand there, and this wallet keeps trying to revoke it", g.Vault, g.Name)
		}
		g.dropped = true
		g.Status = lifecycle.Dropped
		return rv.store.write(g)
	}
	if IsRevokedWithoutReceipt(err) {
		return missingReceipt(g, err)
	}
	if vault.Temporary(err) {
		err = fmt.Errorf("%w. Grant %s is NOT revoked until its vault confirms that", err, g.Name)
		if len(g.Strands) == 0 { // an unreadable grant may have no known strands
			return err
		}
		return advice.NotRevoked.Wrap(err, g.Strands[0])
	}
	if err == nil {
		rv.device.say("%s: grant %s to %s", g.Status, g.Name, g.Company)
	}
	return err
}

// IsRevokedWithoutReceipt reports whether err means that the gate has ended the grant, but cannot issue the receipt yet.
func IsRevokedWithoutReceipt(err error) bool {
	refusal, ok := errors.AsType[*grant.Error](err)
	return ok && refusal.Ended
}

// missingReceipt rewords an error for the holder. The error must satisfy IsRevokedWithoutReceipt.
func missingReceipt(g *Grant, refusal error) error {
	detail := fmt.Sprintf("the vault says that it has ended grant %s, and only its receipt is still missing: "+
		"try again later to get the receipt", g.Name)
	return &grant.Error{Reason: grant.ReasonOf(refusal), Detail: detail, Ended: true}
}

// endAtGate asks a gate to end a grant, and saves the receipt. If the gate has lost the grant, endAtGate first uploads the grant
// again. If the gate rejects that upload, the wallet drops the grant. The dropped grant cannot come back, because only the holder
// can upload a grant.
func (rv *GrantRevoker) endAtGate(ctx context.Context, g *Grant, end func(*vault.Session) (*grant.Receipt, error)) error {
	s, err := rv.gates.session(ctx, g.Provider)
	if err != nil {
		return err
	}

	r, err := end(s)
	if errors.Is(err, vault.NotFound) {
		if g.HasEnded() {
			return nil
		}
		if g.unreadable {
			if err := rv.checkVaultKnowsHolder(ctx, g); err != nil {
				return err
			}
			rv.device.say("%s says that it does not have grant %s, so there is no receipt for its revocation", g.Vault, g.Name)
			return rv.grants.markDropped(g)
		}

		err = rv.grants.send(ctx, g)
		switch {
		case err == nil:
			r, err = end(s)
		case errors.Is(err, grant.Revoked), errors.Is(err, grant.Replaced): // the gate knows how the grant has ended
			return rv.grants.drop(ctx, g, err)
		case vault.Refused(err):
			if err := rv.checkVaultKnowsHolder(ctx, g); err != nil {
				return err
			}
			return rv.grants.drop(ctx, g, err)
		}
	}
	if err != nil {
		return err
	}
	return rv.grants.recordReceipt(ctx, g, string(r.Event), r)
}

// checkVaultKnowsHolder returns an error if the grant is still usable but its gate has none of the holder's folders. Such a gate
// may have started before its disk was mounted, and would honour the grant again once the disk is back.
func (rv *GrantRevoker) checkVaultKnowsHolder(ctx context.Context, g *Grant) error {
	listsStrand := slices.ContainsFunc(rv.record.strands(), func(d registry.Disclosure) bool { return g.names(d.Strand) })
	if !rv.awaitsVault || !listsStrand || g.Status == string(grant.KeyGone) || g.expired(rv.device.now()) {
		return nil
	}

	listed, err := rv.gates.holder(ctx, g.Provider)
	if err != nil || len(listed.Places) > 0 {
		return err
	}
	return grant.Errorf(vault.Unavailable, "%s has none of your folders now, but they may be restored there with their grants", g.Vault)
}

// RevokeStrandGrants revokes the grants on the first current strand that matchesStrand accepts, if any. Call it before removing the
// strand, because a recovery that restores the strand would otherwise reactivate its grants.
func (rv *GrantRevoker) RevokeStrandGrants(ctx context.Context, matchesStrand func(registry.Disclosure) bool) error {
	strands := rv.record.strands()
	at := slices.IndexFunc(strands, matchesStrand)
	if at < 0 {
		return nil
	}

	return rv.revokeOn(ctx, strands[at].Strand, func(*Grant) bool { return true })
}

// revokeOpenGrants revokes the open grants on a strand whose visibility is changing. An open grant has no effect while its strand
// is private. But as soon as the strand became public again, the grant would expose the private files to everybody.
func (rv *GrantRevoker) revokeOpenGrants(ctx context.Context, s registry.Strand) error {
	return rv.awaitingVault().revokeOn(ctx, s, func(g *Grant) bool { return g.Grantee == grant.Anyone })
}

// revokeOn revokes each grant on a strand for which pick() returns true.
func (rv *GrantRevoker) revokeOn(ctx context.Context, s registry.Strand, pick func(*Grant) bool) error {
	grants, err := rv.grants.at(ctx, s.Provider)
	if err != nil && !rv.grants.runsNoGate(s.Provider, err) {
		return err
	}

	return endEach(grants, func(g *Grant) error {
		if g.opaque() && g.toRevoke() {
			rv.device.say("WARNING: another grant may give access to %s: %v", s.ID, g.checkReadable())
		}
		if g.names(s) && pick(g) && rv.store.toRevoke(g) {
			return rv.revokeOne(ctx, g)
		}
		return nil
	})
}

// QueueUnfinishedRevocations records the revocations that RevokeStrandGrants could not finish. The wallet completes them when it
// next lists the vault's grants. QueueUnfinishedRevocations returns the affected grants that this wallet knows of.
func (rv *GrantRevoker) QueueUnfinishedRevocations(ctx context.Context, matchesStrand func(registry.Disclosure) bool) (queued []*Grant) {
	strands := rv.record.strands()
	at := slices.IndexFunc(strands, matchesStrand)
	if at < 0 {
		return nil
	}

	for _, g := range rv.grants.all(ctx) {
		if g.names(strands[at].Strand) && (rv.store.toRevoke(g) || rv.grants.expiryUnconfirmed(g)) {
			g.revoking = true
			rv.store.keep(g)
			queued = append(queued, g)
			queued = append(queued, rv.grants.describe(ctx, rv.store.cancelRenewals(g))...)
		}
	}
	return queued
}
