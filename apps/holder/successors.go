package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// GrantReplacer replaces grants, for a renewal, a move or a recovery.
type GrantReplacer struct {
	device      *Device
	parties     *parties
	gates       *gates
	store       *grantStore
	grants      *Grants
	revocations *GrantRevoker
	links       *IdentityLinks
	consent     *GrantIssuer
}

// Renew replaces a grant with a successor that starts now, if the holder confirms. A lifetime of 0 means the original
// grant's lifetime.
func (su *GrantReplacer) Renew(ctx context.Context, oldGrant *Grant, lifetime registry.Days) (*Grant, error) {
	if oldGrant.end() != nil || oldGrant.Status == lifecycle.Dropped {
		return nil, advice.NoGrant.Wrap(registry.Errorf(registry.Conflict, "grant %s is %s, which is final, so it cannot be renewed",
			oldGrant.Name, oldGrant.Status))
	}
	if err := oldGrant.checkReissuable(); err != nil {
		return nil, err
	}

	s, err := su.gates.active(ctx, oldGrant.Provider)
	if err != nil {
		return nil, err
	}
	c := oldGrant.grant.Successor(s.Gate.Now())
	if c.Iat >= oldGrant.grant.Exp { // an expired grant cannot be renewed, except to finish an interrupted renewal
		there, err := su.grants.successorsAt(ctx, oldGrant.Provider, oldGrant)
		if err != nil || len(there) == 0 {
			return nil, cmp.Or(err, expiredError(oldGrant))
		}
	}

	longest := su.firstLife(oldGrant)
	if lifetime > longest { // a longer lifetime could exceed what the company requested
		return nil, invalid("grant %s was given for %d days, and the grant that replaces it cannot be given for longer: "+
			"you asked for %d days",
			oldGrant.Name, longest, lifetime)
	}
	c.Exp, _ = lifecycle.SuccessorExpiry(&oldGrant.grant.Content, c.Iat, int64(cmp.Or(lifetime, longest))*day)
	if c.Links, err = su.links.currentLinks(ctx, oldGrant); err != nil {
		return nil, err
	}

	lines := inWords("A new grant to "+oldGrant.Company, oldGrant.Strands, oldGrant.Vault, c.Words(), c.LinksAlone())
	lines = append(lines, su.parties.shownLines(&c)...)
	if err := su.device.agree(lines, "Do you grant this?"); err != nil {
		return nil, err
	}
	return su.replace(ctx, oldGrant, c)
}

// expiredError is the error for reissuing an expired grant. The company would never learn of such a successor.
func expiredError(old *Grant) error {
	return grant.Errorf(grant.Expired, "grant %s to %s has expired, which is final, so it cannot be renewed: "+
		"to share again, start at the company's site", old.Name, old.Company)
}

// firstLife returns the lifetime that the holder originally approved: that of g's earliest known predecessor, or of g itself. A
// later grant in the chain may be shorter, because a move keeps the old expiry.
func (su *GrantReplacer) firstLife(g *Grant) registry.Days {
	for su.store.byName[g.Replaces] != nil {
		g = su.store.byName[g.Replaces]
	}
	return registry.Days(max(1, (g.grant.Exp-g.grant.Iat)/day))
}

// errOvertaken means that a grant was not replaced, because another device has already ended the grant or its successor.
var errOvertaken = registry.Errorf(registry.Conflict, "the grant was revoked or renewed elsewhere in the meantime, "+
	"so this wallet has not replaced it")

// succeed replaces a grant with a successor for these paths at a provider. The successor has the same expiry.
func (su *GrantReplacer) succeed(ctx context.Context, old *Grant, provider registry.ID, paths []string) (*Grant, error) {
	c, err := su.moved(ctx, old, provider, paths)
	if err != nil {
		return nil, err
	}
	return su.replace(ctx, old, c)
}

// deposit issues a replacement grant like GrantReplacer.succeed, but does not end the old grant or contact its vault.
func (su *GrantReplacer) deposit(ctx context.Context, old *Grant, provider registry.ID, paths []string) (*Grant, error) {
	c, err := su.moved(ctx, old, provider, paths)
	if err != nil {
		return nil, err
	}
	g, err := su.consent.sign(c)
	if err == nil {
		err = su.grants.send(ctx, g)
	}
	if err != nil {
		return nil, err
	}
	su.device.say("grant %s to %s was replaced by the new grant %s", old.Name, old.Company, g.Name)
	return g, nil
}

// The method "moved" returns the content of a grant's successor at the given provider and paths.
func (su *GrantReplacer) moved(ctx context.Context, old *Grant, provider registry.ID, paths []string) (c grant.Content, _ error) {
	s, err := su.gates.session(ctx, provider)
	if err != nil {
		return c, err
	}
	c = old.grant.Successor(s.Gate.Now())
	left := false
	c.Aud = provider
	c.Paths = paths
	c.Exp, left = lifecycle.SuccessorExpiry(&old.grant.Content, c.Iat, 0)
	if !left {
		return c, grant.Errorf(grant.Expired, "grant %s to %s was not reissued: it has expired", old.Name, old.Company)
	}
	c.Links, err = su.links.currentLinks(ctx, old)
	return c, err
}

// The replace method issues a successor of the old grant, with the content "want" (see lifecycle.NextReplacementStep). If a step
// fails after the successor is live, the method returns both the successor and the error. If the error is errOvertaken, any
// uploaded successor has been revoked.
func (su *GrantReplacer) replace(ctx context.Context, old *Grant, want grant.Content) (*Grant, error) {
	there, err := su.grants.successorsAt(ctx, want.Aud, old)
	if err != nil {
		return nil, err
	}

	next := func() (lifecycle.ReplacementStep, *Grant) {
		byName, successors := old.successorsIn(there)
		step, name := lifecycle.NextReplacementStep(old.ending(), &want, successors)
		return step, byName[name]
	}
	step, g := next()
	if step == lifecycle.Deposit {
		if want.Iat >= old.grant.Exp {
			return nil, expiredError(old)
		}
		g, err = su.consent.sign(want)
		if err == nil {
			g, err = su.send(ctx, old, g)
		}
		if g != nil && vault.Temporary(err) {
			err = fmt.Errorf("%w. The replacement grant %s may be in force", err, g.Name)
		}
		if err != nil {
			return nil, err
		}
		step = lifecycle.Replace
		there = append(there, g)
	}

	if step == lifecycle.Replace {
		err := su.revocations.endAtGate(ctx, old,
			func(s *vault.Session) (*grant.Receipt, error) { return s.Replace(ctx, old.Name, g.grant) })
		if IsRevokedWithoutReceipt(err) {
			return g, fmt.Errorf("grant %s replaces the grant to %s: %w", g.Name, old.Company, missingReceipt(old, err))
		}
		if err != nil {
			return g, advice.GrantAndSuccessorLive.Wrap(fmt.Errorf("grant %s to %s was replaced by grant %s, "+
				"but the old grant may not have ended yet: %w",
				old.Name, old.Company, g.Name, err), old.Name)
		}
		if old.end() != nil { // there is no ending receipt if the vault has lost the old grant
			step, g = next()
		}
	}

	if step == lifecycle.Stop && old.end() == nil {
		err = su.revocations.revokeOne(ctx, old)
	}
	there = append(there, su.grants.describe(ctx, su.store.cancelRenewals(old))...)
	if err := errors.Join(err, su.revocations.revokeStrays(ctx, old, there)); err != nil {
		return g, err
	}

	if step == lifecycle.Stop {
		return nil, fmt.Errorf("grant %s to %s was not reissued: %w", old.Name, old.Company, errOvertaken)
	}
	su.device.say("grant %s to %s was replaced by the new grant %s", old.Name, old.Company, g.Name)
	return g, nil
}
