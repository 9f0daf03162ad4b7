package company

import (
	"context"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// This file verifies identity links. A link is an attestor's statement that confirms an identity of a passport's holder. An
// attestor is an accredited organisation. A company can request links, and the holder then includes them in the grant.

// VerifyLinks checks that a grant contains the requested identity links (attestations), and that each is valid now. A valid link
// was issued for the grant's passport, and signed with a valid key of an active, accredited attestor. g must come from an Access.
// Accept already calls VerifyLinks. Call VerifyLinks yourself to re-check a stored grant or its successor. Any accredited
// attestor passes, so check each link's issuer (Iss) if you trust only some attestors.
//
// The error's reason is WrongAnswer, or a reason from grant.Attestation.Verify.
func (c *Company) VerifyLinks(ctx context.Context, g *grant.Grant, requestedLinks []grant.LinkAsk) ([]*grant.Attestation, error) {
	if err := g.Answers(requestedLinks); err != nil {
		return nil, grant.Errorf(WrongAnswer, "%v", err)
	}
	links := g.Shown()
	if err := c.verifyAttestations(ctx, g.Iss, links); err != nil {
		return nil, err
	}
	return links, nil
}

func (c *Company) verifyAttestations(ctx context.Context, passport registry.ID, links []*grant.Attestation) error {
	for _, a := range links {
		err := c.withParty(ctx, a.Iss, func(attestor grant.Party) error { return a.Verify(attestor, passport, time.Now()) })
		if err != nil {
			return err
		}
	}
	return nil
}

// The method accepted returns the Access for a new grant, after verifying the grant's identity links.
func (c *Company) accepted(ctx context.Context, conn *connection, asked []grant.LinkAsk) (*Access, error) {
	links, err := c.VerifyLinks(ctx, conn.grant, asked)
	if err != nil {
		return nil, err
	}
	a := newAccess(c, conn)
	a.links = &links
	return a, nil
}

// Link returns the identity link of the given kind, or nil if that kind was not requested. The link was verified when the grant
// was accepted. If the Access comes from Resume, Link always returns nil, so use VerifyLinks instead.
func (a *Access) Link(kind grant.LinkKind) *grant.Attestation {
	if a.links == nil {
		return nil
	}
	for _, l := range *a.links {
		if l.Kind == kind {
			return l
		}
	}
	return nil
}
