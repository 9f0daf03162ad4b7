package holder

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Revoke ends a grant for good.
func (h *Holder) Revoke(ctx context.Context, g *Grant) error {
	s, err := h.session(ctx, g.Provider)
	var r *grant.Receipt
	if err == nil {
		r, err = s.Revoke(ctx, g.Name)
	}
	if vault.Temporary(err) {
		return fmt.Errorf("%w. The grant is NOT revoked. If the vault stays silent, take the strand out of your passport, "+
			"which an honest vault obeys: dcann strand remove --id %s", err, g.Strands[0])
	}
	if err != nil {
		return err
	}
	h.say("revoked: grant %s to %s", g.Name, g.Company)
	return h.answered(ctx, g, string(r.Event), r)
}

// Renew gives a grant a successor from now on, if she agrees. A life of 0 is the one that she gave at first.
func (h *Holder) Renew(ctx context.Context, old *Grant, life registry.Days) (*Grant, error) {
	if old.Status == string(grant.Revoked) || old.Status == string(grant.Replaced) {
		return nil, registry.Errorf(registry.Conflict, "grant %s is %s, which is final: see dcann grant list", old.Name,
			old.Status)
	}
	s, err := h.activeSession(ctx, old.Provider)
	if err != nil {
		return nil, err
	}
	c := old.grant.Successor(s.Gate.Now())
	longest := h.firstLife(old)
	if life > longest { // the company may not have asked for more
		return nil, invalid("grant %s was given for %d days: its successor can have fewer, not %d", old.Name, longest, life)
	}
	c.Exp = c.Iat + int64(cmp.Or(life, longest))*day
	if err := h.agree(inWords("A new grant to "+old.Company, old.Strands, old.Vault, c.Words()),
		"Do you grant this?"); err != nil {
		return nil, err
	}
	return h.replace(ctx, old, c)
}

// firstLife returns the life of the earliest known grant that g goes back to. A move shortens that of a successor.
func (h *Holder) firstLife(g *Grant) registry.Days {
	kept, _ := h.keptGrants() // g was found among them
	for {
		at := slices.IndexFunc(kept, func(k *Grant) bool { return k.Name == g.Replaces })
		if at < 0 {
			return registry.Days(max(1, (g.grant.Exp-g.grant.Iat)/day))
		}
		g = kept[at]
	}
}

// succeed gives a grant a successor that ends at exp, for these paths at a provider.
func (h *Holder) succeed(ctx context.Context, old *Grant, provider registry.ID, paths []string, exp int64) (*Grant, error) {
	s, err := h.session(ctx, provider)
	if err != nil {
		return nil, err
	}
	c := old.grant.Successor(s.Gate.Now())
	c.Aud, c.Paths, c.Exp = provider, paths, min(c.Exp, exp)
	return h.replace(ctx, old, c)
}

// replace deposits a successor, and then ends the old grant, so that the company is never without one.
func (h *Holder) replace(ctx context.Context, old *Grant, successor grant.Content) (*Grant, error) {
	g, err := h.deposit(ctx, successor)
	if err != nil {
		return nil, err
	}
	s, err := h.session(ctx, old.Provider)
	if err != nil {
		return nil, err
	}
	r, err := s.Replace(ctx, old.Name, g.grant)
	if err != nil {
		return nil, err
	}
	h.say("grant %s to %s has a successor, %s", old.Name, old.Company, g.Name)
	return g, h.answered(ctx, old, string(r.Event), r)
}
