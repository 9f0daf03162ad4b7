package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Revoke ends a grant for good, and all that have succeeded it. It returns those of them that have ended.
func (h *Holder) Revoke(ctx context.Context, g *Grant) (ended []*Grant, failed error) {
	for line := []*Grant{g}; len(line) > 0; line = line[1:] {
		err := h.revokeOne(ctx, line[0])
		if err == nil {
			ended = append(ended, line[0])
		}
		next, unfound := h.successors(ctx, line[0])
		line, failed = append(line, next...), errors.Join(failed, err, unfound)
	}
	return ended, failed
}

// successors returns the grants that replace g. Another device may have signed one, at a vault that she has left since.
func (h *Holder) successors(ctx context.Context, g *Grant) ([]*Grant, error) {
	all, err := h.keptGrants()
	end := g.end()
	named := func(k *Grant) bool { return k.Name == end.Successor && k.Replaces == g.Name }
	if err == nil && end != nil && end.Event == grant.EventReplaced && !slices.ContainsFunc(all, named) {
		if all, err = h.merge(ctx, all, end.Provider); !slices.ContainsFunc(all, named) {
			err = fmt.Errorf("grant %s has a successor, %s at %s, which is NOT revoked: %w", g.Name, end.Successor, end.Provider,
				cmp.Or(err, error(registry.Errorf(registry.NotFound, "that vault does not list it: see dcann grant list"))))
		}
	}
	return h.describe(ctx, slices.DeleteFunc(all, func(k *Grant) bool { return k.Replaces != g.Name })), err
}

// revokeOne ends a grant, and leaves its successors.
func (h *Holder) revokeOne(ctx context.Context, g *Grant) error {
	var err error
	if g.end() == nil && !g.dropped || g.atGate() {
		err = h.endAtGate(ctx, g, func(s *vault.Session) (*grant.Receipt, error) { return s.Revoke(ctx, g.Name) })
	}
	if vault.Temporary(err) {
		return fmt.Errorf("%w. Grant %s is NOT revoked. If the vault stays silent, take the strand out of your passport, "+
			"which an honest vault obeys: dcann strand remove --id %s", err, g.Name, g.Strands[0])
	}
	if err == nil {
		h.say("%s: grant %s to %s", g.Status, g.Name, g.Company)
	}
	return err
}

// endAtGate has a gate end a grant, and keeps the receipt. A gate that has lost the grant gets it again first. If it
// refuses that, the wallet drops the grant: only its holder can deposit it.
func (h *Holder) endAtGate(ctx context.Context, g *Grant, end func(*vault.Session) (*grant.Receipt, error)) error {
	s, err := h.session(ctx, g.Provider)
	if err != nil {
		return err
	}
	r, err := end(s)
	if errors.Is(err, vault.NotFound) {
		if g.Ended() {
			return nil
		}
		switch err = h.send(ctx, g); {
		case err == nil:
			r, err = end(s)
		case refusedForGood(err):
			h.say("%s says that it has lost grant %s, and does not take it again, so there is no receipt of its end: %v",
				g.Vault, g.Name, err)
			g.dropped, g.held, g.Status = true, Missing, Dropped
			return h.write(g)
		}
	}
	if err != nil {
		return err
	}
	return h.answered(ctx, g, string(r.Event), r)
}

// refusedForGood reports whether a gate has judged a grant, and said no.
func refusedForGood(err error) bool {
	reason := grant.ReasonOf(err)
	return reason != "" && reason != vault.Unauthorised && reason != vault.WrongGate && !vault.Temporary(err)
}

// Renew gives a grant a successor from now on, if she agrees. A life of 0 is the one that she gave at first.
func (h *Holder) Renew(ctx context.Context, old *Grant, life registry.Days) (*Grant, error) {
	if old.end() != nil || old.Status == Dropped {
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
	if c.Links, err = h.presentLinks(ctx, old); err != nil {
		return nil, err
	}
	if err := h.agree(append(inWords("A new grant to "+old.Company, old.Strands, old.Vault, c.Words(), c.LinksAlone()),
		h.shownLines(&c)...),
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
	if c.Links, err = h.presentLinks(ctx, old); err != nil {
		return nil, err
	}
	return h.replace(ctx, old, c)
}

// replace deposits a successor, and then ends the old grant, so that the company is never without one. If only
// the second step fails, it returns the successor with the error.
func (h *Holder) replace(ctx context.Context, old *Grant, successor grant.Content) (*Grant, error) {
	g, err := h.deposit(ctx, successor)
	if err != nil {
		return nil, err
	}
	err = h.endAtGate(ctx, old, func(s *vault.Session) (*grant.Receipt, error) { return s.Replace(ctx, old.Name, g.grant) })
	if err != nil {
		return g, fmt.Errorf("grant %s to %s has a live successor, %s, but may not have ended yet: %w. "+
			"To end both: dcann grant revoke %[1]s", old.Name, old.Company, g.Name, err)
	}
	h.say("grant %s to %s has a successor, %s", old.Name, old.Company, g.Name)
	return g, nil
}
