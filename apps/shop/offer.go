package shop

import (
	"context"
	"log/slog"
	"net/http"
	"sync"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

// OfferID is the ID of the shop's offer. Anyone can accept it in a wallet without visiting the shop.
const OfferID = "beans"

// The survey type serves the shop's offer, and handles the grants of customers who accept the offer.
type survey struct {
	shop   *Shop
	offers *company.Offers

	mu sync.Mutex
	// members holds the passports that have accepted the offer. A real shop would store each member's signed grant.
	members map[registry.ID]bool
}

// The offer method publishes the shop's offer, and registers the offer's routes on mux.
func (s *Shop) offer(mux *http.ServeMux) {
	offers, err := s.Company.Publish(grant.Listing{
		ID: OfferID, Title: "Pick our coffee", Tags: []string{"coffee", "kaffee", "groceries"},
		Ask: grant.Ask{Life: 90, RedirectURI: s.URL + "/accepted", Permission: grant.Permission{
			Actions: []grant.Action{grant.Read}, Class: []string{dpv.PersonalDataPrefix + Class}, Purpose: dpv.PurposePrefix + Purpose,
			Frequency: registry.Frequency{N: 4, Per: 30}, Retention: 30, Onward: grant.OnwardNone,
			Consideration: &grant.Consideration{Kind: "money", Amount: "0.50", Currency: "EUR", Per: "access"},
		}}})
	if err != nil {
		slog.Warn("the shop has no offer", "error", err)
		return
	}

	v := &survey{shop: s, offers: offers, members: map[registry.ID]bool{}}
	mux.Handle("GET "+grant.PathOffers, offers)
	mux.HandleFunc("GET /accepted", v.accepted)
}

// The method "accepted" handles the wallet's response. Anyone can send the response's URL to another person, so the visitor may
// not be the holder. This handler therefore neither reads nor sets the cookie, and shows nothing from the vault.
func (v *survey) accepted(w http.ResponseWriter, r *http.Request) {
	access, offer, err := v.offers.Accept(r.Context(), r.URL.Query())
	if err == nil {
		err = v.readOnce(r.Context(), access)
	}
	if err != nil {
		v.shop.Show(w, r, Page{Err: err})
		return
	}
	v.shop.Show(w, r, Page{Accepted: offer})
}

// readOnce reads a customer's purchases only on the first call for that passport. Each read costs the shop money, and the URL of
// the wallet's response can be opened any number of times.
func (v *survey) readOnce(ctx context.Context, access *company.Access) error {
	passport := access.Grant().Iss
	v.mu.Lock()
	known := v.members[passport] || len(v.members) >= maxVisits
	v.mu.Unlock()
	if known {
		return nil
	}

	if _, err := readVault(ctx, access); err != nil {
		return err
	}

	v.mu.Lock()
	defer v.mu.Unlock()
	v.members[passport] = true
	return nil
}
