package holder

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// HeldBy returns a company's grants that may still allow something, oldest first. It asks no vault: it has what the wallet
// keeps, and what vaults have listed during this command.
func (gr *Grants) HeldBy(ctx context.Context, company registry.ID) []*Grant {
	own := slices.DeleteFunc(slices.Clone(gr.store.list), func(g *Grant) bool { return g.Grantee != company || g.opaque() })
	return slices.DeleteFunc(gr.describe(ctx, own), func(g *Grant) bool { return !g.toRevoke() })
}

// ShortName is how much of a grant's name is shown. The first four characters of all names are the same.
const ShortName = 12

// mostBriefs is how many grants Briefs names.
const mostBriefs = 10

// Briefs returns an indented line for each of the newest grants, and one that counts the others.
func Briefs(grants []*Grant) (lines []string) {
	older := max(0, len(grants)-mostBriefs)
	for _, g := range grants[older:] {
		line := fmt.Sprintf("  %s: %s at %s, until %s", g.Name[:ShortName], strings.Join(g.Strands, ", "), g.Vault,
			g.Expires.Format("2 January 2006"))
		if pay := g.grant.Consideration; pay != nil {
			line += ", for " + pay.String()
		}
		if g.Status != vault.Live {
			line += " (" + g.Status + ")"
		}
		lines = append(lines, line)
	}

	if older > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", older))
	}
	return lines
}

// hasAlready says what a company has, for the question of a new grant at this vault.
func (cs *Consent) hasAlready(ctx context.Context, company, provider registry.ID) []string {
	if !cs.grants.listed[provider] {
		_ = cs.grants.merge(ctx, provider) // the deposit reports a vault that fails
	}
	held := cs.grants.HeldBy(ctx, company)
	if len(held) == 0 {
		return nil
	}
	return append([]string{"They have these grants already, which stay until you revoke them:"}, Briefs(held)...)
}
