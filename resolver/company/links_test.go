package company_test

import (
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

func TestLinks(t *testing.T) {
	s := newScene(t)
	telecom, bob := s.Attestor("telecom.example"), s.Passport()
	hers := telecom.Attest(s.alice)
	asked := ask()
	asked.Links = []grant.LinkAsk{{Kind: grant.LinkMobile}}
	s.request = rogue.Must(s.company.Request(t.Context(), asked, time.Hour))
	showing := func(links ...string) grant.Content { c := s.yes(); c.Links = links; return c }
	accept := func(links ...string) error { return second(s.accept(s.alice.Give(s.vault, showing(links...)))) }

	access := rogue.Must(s.accept(s.alice.Give(s.vault, showing(hers.Show()))))
	s.is("", read(access, access.Locations()[0]))
	if l := access.Link(grant.LinkMobile); l.Iss != telecom.ID || len(l.Claims) != 0 || access.Link(grant.LinkBank) != nil {
		t.Errorf("the company has %+v", l)
	}
	s.is(company.WrongAnswer, accept())
	s.is(grant.AttestorInactive, accept(s.shop.Attest(s.alice).Show()))
	forger := telecom
	forger.Signer.Key = testkit.Key()
	s.is(grant.FalseLink, accept(forger.Attest(s.alice).Show()))
	old := hers.Attested
	old.Iat, old.Exp = old.Iat-60, old.Iat-30
	s.is(grant.LinkExpired, accept(rogue.Must(old.Sign(telecom.Signer)).Show()))

	// The gate lets no claim through whose class the company is not accredited for.
	s.is(grant.UseNotAccredited, second(s.alice.At(s.vault).Deposit(t.Context(), rogue.Must(showing(hers.Text()).Sign(s.alice.Grant)))))
	s.shop.Uses[0].Class = append(s.shop.Uses[0].Class, dpv.PersonalDataPrefix+"TelephoneNumber")
	s.shop.Update()
	s.shop.Accredit(registry.OrgActive, 1)

	asked.Permission, asked.Links[0].Claims = grant.Permission{Purpose: gatetest.Purpose}, []string{"phone_number"}
	s.request = rogue.Must(s.company.Request(t.Context(), asked, time.Hour))
	alone := showing(telecom.Attest(bob).Text())
	alone.Paths = nil
	s.is(grant.NotYours, second(bob.At(s.vault).Deposit(t.Context(), rogue.Must(alone.Sign(bob.Grant))))) // he has no place
	alone.Links = []string{hers.Text()}
	given := s.alice.Give(s.vault, alone)
	s.is("", second(s.alice.At(s.vault).Deposit(t.Context(), given)))
	access = rogue.Must(s.accept(given))
	if l := access.Link(grant.LinkMobile); l.Claims["phone_number"] != "+33612345678" || access.Locations() != nil {
		t.Errorf("the company has %+v, and %q", l, access.Locations())
	}
	under := s.vault.Client().As(s.shop.Signer, vault.ScopeOf(given.Name))
	s.is(grant.OutsideGrant, second(under.Get(t.Context(), s.path, "a.txt")))

	telecom.Accredit(registry.OrgSuspended, 1)
	s.alice.Strands = []registry.Digest{}
	s.alice.Update()
	s.Refresh()
	s.is(grant.AttestorInactive, second(s.company.VerifyLinks(t.Context(), given, asked.Links)))
	s.is(grant.StrandGone, second(s.company.Resume(t.Context(), given)))
	rogue.Must(s.alice.At(s.vault).Revoke(t.Context(), given.Name))
	s.is(grant.Revoked, second(s.company.Resume(t.Context(), given)))
}
