package grant

import (
	"encoding/json/jsontext"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry/jws"
)

// The authorization_details types that request identity links.
const (
	LinkDetailType    = "urn:dcann:link"
	purposeDetailType = "urn:dcann:purpose" // replaces DetailType in a links-only request
)

// LinkAsk is a company's request for one identity link. Without claims, the company learns only that an attestor has confirmed
// the holder's identity. The company's accredited use must include the data class of each claim.
type LinkAsk struct {
	Kind      LinkKind  `json:"kind"`
	Claims    []string  `json:"claims,omitempty"`   // claims that the holder must disclose
	Optional  []string  `json:"optional,omitempty"` // claims that the holder may withhold
	Assurance Assurance `json:"assurance,omitzero"` // the minimum level; if empty, any level is accepted
}

type linkDetail struct {
	Type      string    `json:"type"`
	VCT       string    `json:"vct"`
	Claims    []string  `json:"claims,omitempty"`
	Optional  []string  `json:"optional,omitempty"`
	Assurance Assurance `json:"assurance,omitzero"`
}

func (l LinkAsk) detail() linkDetail {
	return linkDetail{LinkDetailType, l.Kind.VCT(), l.Claims, l.Optional, l.Assurance}
}

func readLinkDetail(text jsontext.Value) (LinkAsk, error) {
	var d linkDetail
	switch err := jws.DecodeJSON(text, &d); {
	case err != nil:
		return LinkAsk{}, err
	case d.Type != LinkDetailType:
		return LinkAsk{}, invalid("the identity link request has the type %.40q: expected %s", d.Type, LinkDetailType)
	case empty(d.Claims) || empty(d.Optional):
		return LinkAsk{}, invalid("the field 'claims' or 'optional' is empty: leave it out")
	}
	kind, err := kindOf(d.VCT)
	return LinkAsk{kind, d.Claims, d.Optional, d.Assurance}, err
}

// The function empty reports whether a JSON field is present but holds an empty array.
func empty[T any](s []T) bool { return s != nil && len(s) == 0 }

func checkLinkAsks(links []LinkAsk) error {
	for i, l := range links {
		if slices.ContainsFunc(links[:i], func(o LinkAsk) bool { return o.Kind == l.Kind }) {
			return invalid("the identity link of the kind %s is asked for twice", l.Kind)
		}
		if _, err := ParseAssurance(string(l.Assurance)); err != nil && l.Assurance != "" {
			return err
		}

		all := l.all()
		for j, claim := range all {
			if err := l.Kind.checkName(claim); err != nil {
				return err
			}
			if slices.Contains(all[:j], claim) {
				return invalid("the claim %s is asked for twice", claim)
			}
		}
	}
	return nil
}

func (l LinkAsk) all() []string { return slices.Concat(l.Claims, l.Optional) }

// Fits checks that an attestation has the required kind, assurance level and claims. It does not verify the
// attestation. The error's kind is Invalid.
func (l LinkAsk) Fits(attestation *Attestation) error {
	switch {
	case attestation.Kind != l.Kind:
		return invalid("the identity link is of the kind %s: expected %s", attestation.Kind, l.Kind)
	case attestation.Assurance.rank() < l.Assurance.rank():
		return invalid("the %s identity link has too low an assurance level, %s: expected at least %s",
			attestation.Kind, attestation.Assurance, l.Assurance)
	}
	for _, claim := range l.Claims {
		if _, ok := attestation.Claims[claim]; !ok {
			return invalid("the %s link lacks the claim %s", attestation.Kind, claim)
		}
	}
	return nil
}

// LinksAlone reports whether the company requests only identity links, and no access to strands.
func (a Ask) LinksAlone() bool { return len(a.Links) > 0 && len(a.Actions) == 0 }

// LinksAlone reports whether the grant carries only identity links, and gives no access to strands.
func (c *Content) LinksAlone() bool { return len(c.Links) > 0 && len(c.Paths) == 0 }

// Classes returns the data classes that an accredited use must include for this request: those in Class, plus those of the
// requested claims.
func (a Ask) Classes() []string { return slices.Clone(a.needs().Class) }

// The method needs returns the Permission that the company's accredited use must cover, including the classes of the requested
// claims.
func (a Ask) needs() Permission {
	p := a.Permission
	for _, l := range a.Links {
		p = p.withClasses(l.all())
	}
	return p
}

func (c *Content) needs() Permission {
	p := c.Permission
	for _, a := range c.Shown() {
		p = p.withClasses(a.claimNames())
	}
	return p
}

// Shown returns the attestations in c.Links. They may be forged, so check them with Attestation.Verify. Shown skips malformed
// attestations, which occur only if Parse has not checked c.
func (c *Content) Shown() (all []*Attestation) {
	for _, text := range c.Links {
		if a, err := ParseAttestation(text); err == nil {
			all = append(all, a)
		}
	}
	return all
}

func (c *Content) checkLinks() error {
	switch {
	case empty(c.Links) || c.Links != nil && empty(c.Paths):
		return invalid("the grant's field 'links' or 'paths' is empty: leave it out")
	case c.Links != nil && c.Open():
		return invalid("an open grant must not include identity links")
	}

	var kinds []LinkKind
	for i, text := range c.Links {
		switch a, err := ParseAttestation(text); {
		case err != nil:
			return invalid("links[%d]: %v", i, err)
		case a.Sub != c.Iss:
			return invalid("the grant's links[%d] is about another passport, %s: expected an attestation of %s", i, a.Sub, c.Iss)
		case slices.Contains(kinds, a.Kind):
			return invalid("links[%d]: expected at most one link of the kind %s", i, a.Kind)
		default:
			kinds = append(kinds, a.Kind)
		}
	}
	return nil
}

// Answers checks that the grant carries exactly the requested identity links, and discloses only claims that were requested. It
// does not verify the links. The error's kind is Invalid.
func (c *Content) Answers(requestedLinks []LinkAsk) error {
	shown, err := Ask{Links: requestedLinks}.LinksIn(c)
	if err != nil {
		return err
	}
	for i, l := range requestedLinks {
		if !subset(shown[i].claimNames(), l.all()) {
			return invalid("the %s identity link reveals a claim that was not asked for", l.Kind)
		}
	}
	if len(c.Links) != len(requestedLinks) {
		return invalid("the grant includes an identity link that was not asked for")
	}
	return nil
}

// sentence returns the text that tells the holder which details of an identity link the company will see.
func (l LinkAsk) sentence() string {
	labels := func(claims []string) string {
		var all []string
		for _, claim := range claims {
			all = append(all, linkClaims[claim].label)
		}
		return strings.Join(all, ", ")
	}

	s := "They see who has confirmed your " + linkKinds[l.Kind].label + ", and "
	if len(l.Claims) == 0 {
		s += "none of its details"
	} else {
		s += "of its details only: " + labels(l.Claims)
	}
	if len(l.Optional) > 0 {
		s += "; if you agree, also: " + labels(l.Optional)
	}
	return s + "."
}
