package holder

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

const samePassport = "They learn your passport's identifier. " +
	"All companies see the same one, so they can tell that you are one person."

// The method "covering" returns the best live grant that covers a sign-in request, if any. It prefers a grant that needs no new
// decision (see GrantIssuer.decided). Among equals, it takes the grant that expires last. It fails if the only candidates are at
// unreachable vaults, because a new grant could then be a duplicate.
func (cs *GrantIssuer) covering(ctx context.Context, r *grant.Request, company grant.Party) (_ *Grant, found bool, _ error) {
	if !r.SignIn || r.SignInAlone() {
		return nil, false, nil
	}

	all, unreached := cs.grants.List(ctx)
	var best *Grant
	var unknown error
	better := func(g *Grant) bool {
		if decided := cs.decided(g, r.Ask); decided != cs.decided(best, r.Ask) {
			return decided
		}
		return g.Expires.After(best.Expires)
	}

	for _, g := range all {
		switch {
		case g.grant.Grantee != grant.Grantee{ID: r.Company, Epoch: company.Epoch} || g.HasEnded() || !cs.covers(ctx, g, r.Ask):
		case g.Status == lifecycle.Unknown || g.revoking:
			unknown = unreached
		case g.Status == vault.Live && (best == nil || better(g)):
			best = g
		}
	}

	if best == nil {
		return nil, false, unknown
	}
	return best, true, nil
}

// The method "covers" reports whether g covers a sign-in request, by the wallet's rules in FORMAT.md, "Sign-in". The caller
// checks the company and the status.
func (cs *GrantIssuer) covers(ctx context.Context, g *Grant, ask grant.Ask) bool {
	now := cs.device.now()
	asked := func(class string) bool { return slices.Contains(ask.Class, class) }
	gives := func(d registry.Disclosure) bool {
		return g.names(d.Strand) && slices.ContainsFunc(d.Strand.Class, asked)
	}
	if g.unreadable || ask.CoveredBy(&g.grant.Content) != nil || g.grant.NearItsEnd(now) {
		return false
	}
	if !ask.LinksAlone() && !slices.ContainsFunc(cs.record.strands(), gives) {
		return false
	}

	links, _ := ask.LinksIn(&g.grant.Content) // cannot fail, because CoveredBy has succeeded
	return !slices.ContainsFunc(links, func(a *grant.Attestation) bool {
		attestor, err := cs.parties.party(ctx, a.Iss)
		return err != nil || a.Verify(attestor, g.grant.Iss, now) != nil
	})
}

// emptyStrand returns a new, empty strand for a sign-in when the holder has none of the requested data. It does not add
// the strand to the passport.
func (cs *GrantIssuer) emptyStrand(ask grant.Ask) registry.Strand {
	s := registry.Strand{Provider: cs.record.providers()[0], Visibility: registry.Granted, Class: ask.Class[:1]}
	name := strings.ToLower(strings.TrimPrefix(s.Class[0], dpv.PersonalDataPrefix))
	// The names of past strands count as taken too, because their files may remain.
	taken := func(d registry.Disclosure) bool { return d.Strand.ID == s.ID }
	s.ID = name
	for n := 2; slices.ContainsFunc(cs.record.known, taken); n++ {
		s.ID = fmt.Sprintf("%s-%d", name, n)
	}
	return s
}

// confirmSignIn prompts the holder, and signs in without a new grant. g is the grant that covers the request, or nil if
// the request asks for no data.
func (cs *GrantIssuer) confirmSignIn(r *grant.Request, company string, g *Grant) (ConsentResponse, error) {
	lines := []string{company + " asks you to sign in.", samePassport}
	if g == nil {
		lines = append(lines, "They get none of your files by this.")
	} else {
		lines = append(lines, fmt.Sprintf("You have granted what they ask for: grant %s, until %s. It stays as it is.",
			g.Name, g.Expires.Format("2 January 2006")))
	}
	if yes, err := cs.device.Confirm(lines, "Do you sign in?"); err != nil || !yes {
		return ConsentResponse{Link: r.Denied()}, err
	}
	return cs.signIn(r, g)
}

// signIn returns the response that signs the holder in. g is the grant that covers the request, or nil.
func (cs *GrantIssuer) signIn(r *grant.Request, g *Grant) (ConsentResponse, error) {
	by, err := cs.record.signer(cs.record.keys.grant, registry.UseGrant)
	if err != nil {
		return ConsentResponse{}, err
	}
	var named *grant.Grant
	if g != nil {
		named = g.grant
	}
	link, err := r.SignedIn(by, named, cs.device.now())
	return ConsentResponse{Link: link, Grant: g, SignedIn: true}, err
}

// checkKept returns an error if the holder chose fewer strands, days or months than g allows. A sign-in reuses g unchanged.
func (g *Grant) checkKept(names []string, life registry.Days, since string) error {
	more := names != nil && slices.ContainsFunc(g.Strands, func(name string) bool { return !slices.Contains(names, name) })
	longer := life != 0 && int64(life)*day < g.grant.Exp-g.grant.Iat
	if more || since > g.Since || longer {
		return registry.Errorf(registry.Conflict,
			"you have granted this already, with more strands, earlier records or a longer duration than you chose now: "+
				"to grant less, revoke grant %s first", g.Name)
	}
	return nil
}
