package holder

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// CachedForCompany returns a company's grants that may still allow access, oldest first. It queries no vault. It uses the saved
// grants and the listings that this command has already fetched.
func (gr *Grants) CachedForCompany(ctx context.Context, company registry.ID) []*Grant {
	own := slices.DeleteFunc(slices.Clone(gr.store.list), func(g *Grant) bool { return g.Grantee != company || g.opaque() })
	return slices.DeleteFunc(gr.describe(ctx, own), func(g *Grant) bool { return !g.toRevoke() })
}

// ShortGrantIDLen is how many characters of a grant ID are shown. All grant IDs start with the same four characters.
const ShortGrantIDLen = 12

// maxSummaries is the maximum number of grants that SummarizeGrants lists.
const maxSummaries = 10

// SummarizeGrants returns an indented summary line for each of the newest grants, and a final line with the number of omitted
// grants.
func SummarizeGrants(grants []*Grant) (lines []string) {
	older := max(0, len(grants)-maxSummaries)
	for _, g := range grants[older:] {
		line := fmt.Sprintf("  %s: %s at %s, until %s", g.Name[:ShortGrantIDLen], strings.Join(g.Strands, ", "), g.Vault,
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

// existingGrantLines lists a company's existing grants, for the prompt about a new grant at this provider.
func (cs *GrantIssuer) existingGrantLines(ctx context.Context, company, provider registry.ID) []string {
	if !cs.grants.listed[provider] {
		_ = cs.grants.merge(ctx, provider) // if the vault is failing, the upload of the new grant reports it later
	}
	held := cs.grants.CachedForCompany(ctx, company)
	if len(held) == 0 {
		return nil
	}
	return append([]string{"They have these grants already, which stay until you revoke them:"}, SummarizeGrants(held)...)
}
