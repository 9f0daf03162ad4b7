package holder

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/apps/holder/copyfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// oldGrants returns the grants on the old folders, from both the copy and the wallet directory. It also fetches the new
// vault's grants, which may include successors from an earlier attempt.
func (rs *StrandRescuer) oldGrants(ctx context.Context, from *copyfile.Reader, moves []*move, o RescueOptions) ([]*Grant, error) {
	if err := rs.grants.merge(ctx, o.To); err != nil {
		return nil, err
	}

	elsewhere := func(g *Grant) bool { return !slices.ContainsFunc(moves, func(m *move) bool { return g.names(m.from) }) }
	var gaps error
	for _, name := range from.Grants {
		entry, err := from.Grant(name)
		var g *Grant
		if err == nil {
			g, err = rs.store.parse(entry.Grant)
		}
		if err == nil && !elsewhere(g) {
			err = rs.take(ctx, g, entry.Receipts)
		}
		if err != nil {
			gaps = errors.Join(gaps, fmt.Errorf("grant %.60q of the copy is damaged: %v", name, err))
		}
	}

	return rs.grants.describe(ctx, slices.DeleteFunc(slices.Clone(rs.store.list), elsewhere)), rs.tolerate(gaps, o)
}

// take adds a grant from the copy to the in-memory store, with its valid receipts. It returns the first receipt error.
func (rs *StrandRescuer) take(ctx context.Context, g *Grant, receipts []string) (void error) {
	if _, err := rs.parties.party(ctx, g.Provider); err != nil {
		return err
	}

	rs.store.index(g)
	g = rs.store.byName[g.Name]
	for _, text := range receipts {
		r, err := grant.ParseReceipt(text)
		if err == nil && r.Grant != g.Name {
			err = errors.New("the grant's entry in the exported copy has a receipt for another grant")
		} else if err == nil {
			_, err = rs.receipts.add(g, r)
		}
		if void == nil {
			void = err
		}
	}
	return void
}

// choose returns the grants to reissue: those that the holder selects, and those that already have a successor at the
// new vault.
func (rs *StrandRescuer) choose(ctx context.Context, old []*Grant, moves []*move, o RescueOptions) (along []*Grant, _ error) {
	carried := func(g *Grant) bool { return rs.successorAt(ctx, g, o.To) != nil }
	named, err := find(old, nil, o.Grants, func(g *Grant) bool { return !g.HasEnded() || carried(g) })
	if err != nil {
		return nil, err
	}

	for _, g := range old {
		yes := slices.Contains(named, g)
		why := rs.obstacle(g, moves)
		switch {
		case carried(g):
			yes = true
		case yes && why != "":
			return nil, registry.Errorf(registry.Conflict, "grant %s to %s cannot be transferred: %s", g.Name, g.Company, why)
		case why == "" && o.Ask && len(o.Grants) == 0:
			yes, err = rs.device.Confirm(g.DescriptionLines(),
				"You may have revoked this grant after the copy. Should it continue at the new vault?")
		}
		if err != nil {
			return nil, err
		}

		if yes {
			along = append(along, g)
		}
	}
	return along, nil
}

// successorAt returns the grant's active successor at a provider, or nil.
func (rs *StrandRescuer) successorAt(ctx context.Context, g *Grant, provider registry.ID) *Grant {
	for _, next := range rs.grants.describe(ctx, onlyAt(provider, rs.store.successors[g.Name])) {
		if !next.HasEnded() {
			return next
		}
	}
	return nil
}

// obstacle returns the reason why a grant cannot be reissued, or "".
func (rs *StrandRescuer) obstacle(g *Grant, moves []*move) string {
	switch before := rs.store.byName[g.Replaces]; {
	case g.HasEnded(), g.unreadable:
		return "it is " + g.Status
	case len(rs.store.successors[g.Name]) > 0:
		return "it has had a successor already"
	case !slices.ContainsFunc(rs.record.current.Keys, func(k registry.Key) bool { return k.Key == g.key }):
		return "the key that has signed it is no longer in your passport, so a thief may have signed it"
	case before != nil && before.end() != nil && before.end().Successor != g.Name:
		return "it succeeds a grant that had ended at your earlier vault"
	case len(newPaths(g, moves)) != len(g.grant.Paths):
		return fmt.Sprintf("it is for %s, and a grant has one vault: move these with one command", someOf(g.Strands))
	}
	return ""
}

// The carry method issues successors for grants at the new provider, and returns the successors. It continues after a failure.
func (rs *StrandRescuer) carry(ctx context.Context, grants []*Grant, moves []*move,
	to registry.ID) (successors []*Grant, failed error) {
	for _, old := range grants {
		if next := rs.successorAt(ctx, old, to); next != nil {
			successors = append(successors, next)
			continue
		}

		next, err := rs.successors.deposit(ctx, old, to, newPaths(old, moves))
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("grant %s to %s has not been reissued at the new vault yet: %w",
				old.Name, old.Company, err))
			continue
		}
		successors = append(successors, next)
	}

	if failed != nil {
		failed = advice.GrantsNotMovedFromCopy.Wrap(failed)
	}
	return successors, failed
}

// endOld makes one attempt to end the grants at the old vaults. A company learns of its new grant only when the old one ends. So
// endOld returns the new grants whose old grants have not ended, and prints a warning for each.
func (rs *StrandRescuer) endOld(ctx context.Context, moves []*move, successors []*Grant) (untold []*Grant) {
	var providers []registry.ID
	for _, m := range moves {
		providers = append(providers, m.from.Provider)
	}
	rs.grants.mergeLeft(ctx, unique(providers))
	rs.grants.endLeft(ctx)

	for _, next := range successors {
		if old := rs.store.byName[next.Replaces]; old.end() == nil && !next.revoked() {
			untold = append(untold, next)
			rs.device.say("WARNING: %v", advice.SuccessorUndiscoverable.Wrap(fmt.Errorf("the company %s cannot discover its new grant while "+
				"your old vault, %s, is unreachable. Tell the company to use grant %s at provider %s",
				old.Company, old.Vault, next.Name, next.Provider),
				next.Name, next.Provider))
		}
	}

	for _, m := range moves {
		if rs.grants.listed[m.from.Provider] {
			rs.device.say("WARNING: %v", advice.MoveLeftOldFolder.Wrap(fmt.Errorf("your old vault %s is reachable, "+
				"and may have newer files of %s than the exported copy has",
				rs.parties.nameOf(ctx, m.from.Provider), m.to.ID), m.to.ID, m.to.Provider))
		}
	}
	return untold
}
