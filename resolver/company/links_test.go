package company_test

import (
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// An identity link is an attestor's signed statement about the holder. Here it confirms a mobile number. A grant can carry the
// link without its claims (Show), or with them (Text).
func TestIdentityLinksInGrantAreVerified(t *testing.T) {
	s := newScene(t)
	telecom := s.NewAttestor("telecom.example")
	bob := s.NewPassport()
	attestation := telecom.AttestMobileNumber(s.alice)
	asked := defaultAsk()
	asked.Links = []grant.LinkAsk{{Kind: grant.LinkMobile}}
	s.request = rogue.Must(s.company.Request(t.Context(), asked, time.Hour))

	showing := func(links ...string) grant.Content {
		c := s.approval()
		c.Links = links
		return c
	}
	accept := func(links ...string) error { return errOf(s.accept(s.alice.GiveGrant(s.vault, showing(links...)))) }

	// The grant carries a valid link, without its claims.
	access := rogue.Must(s.accept(s.alice.GiveGrant(s.vault, showing(attestation.Show()))))
	s.noError(read(access, access.Locations()[0]))
	if l := access.Link(grant.LinkMobile); l.Iss != telecom.ID || len(l.Claims) != 0 {
		t.Errorf("mobile link: got %+v, want one of %s without claims", l, telecom.ID)
	}
	if l := access.Link(grant.LinkBank); l != nil {
		t.Errorf("bank link: got %+v, want none", l)
	}

	// A link is rejected if it is missing, not signed by an attestor, forged or expired.
	s.wantReason(company.WrongAnswer, accept())
	s.wantReason(grant.AttestorInactive, accept(s.shop.AttestMobileNumber(s.alice).Show()))
	forger := telecom
	forger.Signer.Key = testkit.Key()
	s.wantReason(grant.FalseLink, accept(forger.AttestMobileNumber(s.alice).Show()))

	old := attestation.Attested
	old.Iat, old.Exp = old.Iat-60, old.Iat-30
	s.wantReason(grant.LinkExpired, accept(rogue.Must(old.Sign(telecom.Signer)).Show()))

	// The gate refuses a claim unless the company is accredited for its class of data.
	s.wantReason(grant.UseNotAccredited, errOf(s.alice.SessionAt(s.vault).Deposit(t.Context(), rogue.Must(showing(attestation.Text()).Sign(s.alice.Grant)))))
	s.shop.Uses[0].Class = append(s.shop.Uses[0].Class, dpv.PersonalDataPrefix+"TelephoneNumber")
	s.shop.PublishChanges()
	s.shop.PublishAccreditation(registry.OrgActive, 1)

	// A grant that contains only the link and its claim gives no access to files.
	asked.Permission = grant.Permission{Purpose: gatetest.Purpose}
	asked.Links[0].Claims = []string{"phone_number"}
	s.request = rogue.Must(s.company.Request(t.Context(), asked, time.Hour))
	alone := showing(telecom.AttestMobileNumber(bob).Text())
	alone.Paths = nil
	s.wantReason(grant.NotYours, errOf(bob.SessionAt(s.vault).Deposit(t.Context(), rogue.Must(alone.Sign(bob.Grant))))) // Bob has no folder

	alone.Links = []string{attestation.Text()}
	linkGrant := s.alice.GiveGrant(s.vault, alone)
	s.noError(errOf(s.alice.SessionAt(s.vault).Deposit(t.Context(), linkGrant)))
	access = rogue.Must(s.accept(linkGrant))

	// The test attestor always attests this number.
	if l := access.Link(grant.LinkMobile); l.Claims["phone_number"] != "+33612345678" || access.Locations() != nil {
		t.Errorf("got the link %+v, locations %q; want the phone number, and no locations", l, access.Locations())
	}
	under := s.vault.Client().As(s.shop.Signer, vault.ScopeOf(linkGrant.Name))
	s.wantReason(grant.OutsideGrant, errOf(under.Get(t.Context(), s.path, "a.txt")))

	// The attestor is suspended, and Alice removes her strands and revokes the grant.
	telecom.PublishAccreditation(registry.OrgSuspended, 1)
	s.alice.Strands = []registry.Digest{}
	s.alice.PublishChanges()
	s.ExpireCaches()
	s.wantReason(grant.AttestorInactive, errOf(s.company.VerifyLinks(t.Context(), linkGrant, asked.Links)))
	s.wantReason(grant.StrandGone, errOf(s.company.Resume(t.Context(), linkGrant)))
	rogue.Must(s.alice.SessionAt(s.vault).Revoke(t.Context(), linkGrant.Name))
	s.wantReason(grant.Revoked, errOf(s.company.Resume(t.Context(), linkGrant)))
}
