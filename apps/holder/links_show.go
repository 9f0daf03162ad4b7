package holder

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/dcann/dcann/apps/attestor/attest"
	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// IdentityLinkChoices holds the choices that the holder made in advance about the identity links that a company requests.
type IdentityLinkChoices struct {
	Links  []string // names of the links to use; default: for each kind, the link that expires last
	Claims []string // the optional claims that the holder agrees to disclose
	Ask    bool     // prompt for each remaining optional claim
}

// The show method returns the attestations that a request asks for. Each attestation discloses only the required claims and the
// optional claims that the holder agreed to.
func (ls *IdentityLinks) show(ctx context.Context, asked []grant.LinkAsk, showing IdentityLinkChoices) (texts []string, err error) {
	for _, claim := range showing.Claims {
		asks := func(l grant.LinkAsk) bool {
			return slices.Contains(l.Optional, claim) || slices.Contains(l.Claims, claim)
		}
		if !slices.ContainsFunc(asked, asks) {
			return nil, invalid("the request does not ask for the claim %.40q, so it cannot be shown", claim)
		}
	}
	if len(asked) == 0 {
		return nil, nil
	}

	kept, err := ls.List(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range showing.Links {
		if !slices.ContainsFunc(kept, func(l *IdentityLink) bool { return l.is(name) }) {
			return nil, errNoLink(name)
		}
	}

	for _, want := range asked {
		l, err := showing.choose(kept, want)
		if err != nil {
			return nil, err
		}
		ls.WarnIfExpiring(l)
		claims, err := ls.agreedClaims(l, want, showing)
		if err != nil {
			return nil, err
		}
		texts = append(texts, l.attestation.Show(claims...))
	}
	return texts, nil
}

func (showing IdentityLinkChoices) choose(kept []*IdentityLink, want grant.LinkAsk) (*IdentityLink, error) {
	kept = slices.DeleteFunc(slices.Clone(kept), func(l *IdentityLink) bool { return l.Kind != want.Kind })
	named := func(l *IdentityLink) bool { return slices.ContainsFunc(showing.Links, l.is) }

	why := ""
	for _, l := range kept {
		if !named(l) && slices.ContainsFunc(kept, named) {
			continue
		}

		mismatch := l.refusal
		if mismatch == nil {
			mismatch = want.Fits(l.attestation)
		}
		if mismatch == nil {
			return l, nil
		}
		why += fmt.Sprintf(". The link of %s does not fit: %v", l.By, mismatch)
	}
	return nil, advice.NoMatchingLink.Wrap(registry.Errorf(registry.NotFound,
		"the request asks for an identity link of the kind %s, and you have none that matches%s", want.Kind, why))
}

func (ls *IdentityLinks) agreedClaims(l *IdentityLink, want grant.LinkAsk, showing IdentityLinkChoices) (claims []string, err error) {
	claims = slices.Clone(want.Claims)
	for _, claim := range want.Optional {
		one := l.Attested
		one.Claims = maps.Clone(l.Claims)
		maps.DeleteFunc(one.Claims, func(name string, _ any) bool { return name != claim })

		yes := slices.Contains(showing.Claims, claim)
		if !yes && showing.Ask && len(one.Claims) > 0 {
			lines := []string{"They would like to see " + attest.FormatClaims(one) + ", and do not need it."}
			if yes, err = ls.device.Confirm(lines, "Do you show it?"); err != nil {
				return nil, err
			}
		}
		if yes {
			claims = append(claims, claim)
		}
	}
	return claims, nil
}

// currentLinks returns the identity links for the successor of the old grant. They are the holder's current links that have the
// same attestors and values as the old grant's links. currentLinks fails with Conflict if a link has expired or was removed. It
// also fails with Conflict if a link's values have changed, since the holder has not agreed to disclose the new values.
func (ls *IdentityLinks) currentLinks(ctx context.Context, old *Grant) (texts []string, err error) {
	if old.grant.Links == nil {
		return nil, nil
	}

	kept, err := ls.List(ctx)
	if err != nil {
		return nil, err
	}

	for _, shown := range old.grant.Shown() {
		l, why := currentLink(kept, shown)
		if l == nil {
			return nil, advice.LinkLapsed.Wrap(registry.Errorf(registry.Conflict,
				"grant %s to %s cannot be reissued: the %s link that it shows %s", old.Name, old.Company, shown.Kind, why),
				old.Name)
		}
		texts = append(texts, l.attestation.Show(slices.Collect(maps.Keys(shown.Claims))...))
	}
	return texts, nil
}

// currentLink returns a currently valid link with the same attestor and values as the given attestation, or the reason why there
// is none.
func currentLink(kept []*IdentityLink, shown *grant.Attestation) (_ *IdentityLink, why string) {
	why = "is removed"
	for _, l := range kept {
		same := l.Assurance == shown.Assurance
		for name, value := range shown.Claims {
			same = same && reflect.DeepEqual(l.Claims[name], value)
		}

		switch {
		case l.Iss != shown.Iss || l.Kind != shown.Kind:
		case l.refusal != nil:
			why = fmt.Sprintf("is no longer valid (%v)", l.refusal)
		case !same:
			why = "now has other details"
		default:
			return l, ""
		}
	}
	return nil, why
}
