package company_test

import (
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/resolver/company"
)

// listing returns the content of an offer, which is a public request that any holder may accept with a grant.
func listing(id string) grant.Listing {
	return grant.Listing{Ask: defaultAsk(), ID: id, Title: "Coffee for less", Tags: []string{"coffee"}}
}

// servedOffer returns the one offer that p serves over HTTP.
func servedOffer(p *company.Offers) *grant.Offer {
	answer := httptest.NewRecorder()
	p.ServeHTTP(answer, nil)
	line := answer.Body.String()
	return rogue.Must(grant.ParseOffer(line[:len(line)-1]))
}

func TestAcceptOfferRequiresMatchingGrant(t *testing.T) {
	s := newScene(t)

	// The shop is accredited for grants of at most 100 days.
	beyond := listing("long")
	beyond.Life = 101
	s.wantReason(grant.UseNotAccredited, errOf(s.company.Offer(s.Context(), beyond, time.Hour)))

	// Alice accepts a published offer.
	published := rogue.Must(s.company.Publish(listing("coffee")))
	s.request = servedOffer(published).Request()
	g := s.alice.GiveGrant(s.vault, s.approval())
	answer := query(s.request.Approved(g))
	access, offer, err := published.Accept(s.Context(), answer)
	s.noError(err)
	if offer.ID != "coffee" || access.Grant().Name != g.Name {
		t.Fatalf("got the offer %s and the grant %s, want coffee and %s", offer.ID, access.Grant().Name, g.Name)
	}
	s.noError(read(access, access.Locations()[0]))

	accept := func(o *grant.Offer, g *grant.Grant) error {
		_, _, err := s.company.AcceptOffer(s.Context(), []*grant.Offer{o}, query(s.request.Approved(g)))
		return err
	}

	// The offer is no longer listed, or has expired.
	s.wantReason(company.OfferEnded, accept(rogue.Must(s.company.Offer(s.Context(), listing("tea"), time.Hour)), g))
	s.wantReason(company.OfferEnded, accept(rogue.Must(listing("coffee").Sign(s.shop.Signer, s.Now().Add(-3*time.Hour), time.Hour)), g))

	// The grant has another price, or the nonce of an ordinary request.
	greedy, asked := s.approval(), s.approval()
	greedy.Consideration = &grant.Consideration{Kind: "discount", Percent: 100}
	asked.Nonce = "of-a-session"
	s.wantReason(company.WrongAnswer, accept(offer, s.alice.GiveGrant(s.vault, greedy)))
	s.wantReason(company.WrongAnswer, accept(offer, s.alice.GiveGrant(s.vault, asked)))

	// A grant for an offer is not a valid response to an ordinary request.
	session := rogue.Must(s.company.Request(s.Context(), defaultAsk(), time.Hour))
	s.wantReason(company.WrongAnswer, errOf(s.company.Accept(s.Context(), session, query(session.Approved(g)))))
}

// An identity link is an attestor's signed statement about the holder. Here it confirms a mobile number. If an offer requests a
// link, the grant must carry that link.
func TestOfferWithIdentityLinkRequiresValidAttestation(t *testing.T) {
	s := newScene(t)
	telecom := s.NewAttestor("telecom.example")
	demanding := listing("coffee")
	demanding.Links = []grant.LinkAsk{{Kind: grant.LinkMobile}}
	published := rogue.Must(s.company.Publish(demanding))
	s.request = servedOffer(published).Request()
	if len(s.request.Links) != 1 {
		t.Fatalf("the offer asks for the links %v, want one", s.request.Links)
	}

	accept := func(links ...string) (*company.Access, error) {
		c := s.approval()
		c.Links = links
		access, _, err := published.Accept(s.Context(), query(s.request.Approved(s.alice.GiveGrant(s.vault, c))))
		return access, err
	}

	// Try no link, a link signed by the shop (which is not an attestor), and a valid link.
	s.wantReason(company.WrongAnswer, errOf(accept()))
	s.wantReason(grant.AttestorInactive, errOf(accept(s.shop.AttestMobileNumber(s.alice).Show())))
	access, err := accept(telecom.AttestMobileNumber(s.alice).Show())
	s.noError(err)
	if access.Link(grant.LinkMobile).Iss != telecom.ID {
		t.Errorf("mobile link: got %+v, want one of %s", access.Link(grant.LinkMobile), telecom.ID)
	}
}

// Publish rejects duplicate IDs, and keeps re-signing its offers so that none is served close to its expiry.
func TestPublishedOffersAreRenewed(t *testing.T) {
	by := grant.Signer{
		ID:    registry.NewID("xz", registry.OpID(jws.NameOf([]byte("shop")))),
		KeyID: "sign-1",
		Key:   testkit.Key(),
	}

	c := company.New(by, nil, company.Options{})
	if _, err := c.Publish(listing("coffee"), listing("coffee")); err == nil {
		t.Error("Publish accepted two offers with one ID, want an error")
	}

	synctest.Test(t, func(t *testing.T) {
		published := rogue.Must(c.Publish(listing("coffee")))
		time.Sleep(40 * 24 * time.Hour)
		if left := time.Until(servedOffer(published).Expires); left < 6*24*time.Hour {
			t.Errorf("after 40 days, the offer has %s left, want at least 6 days", left)
		}
	})
}
