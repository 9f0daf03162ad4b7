package shop

import (
	"net/http"
	"time"

	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
)

// The purpose and data class of a request for a customer's mobile number. The shop must be accredited for this use.
const (
	NumberPurpose = "DeliveryOfGoods"
	NumberClass   = "TelephoneNumber"
)

const numberCookie = "corner-shop-number"

// askNumber requests only the customer's mobile number, as an identity link (an attestor's signed statement about the holder). It
// uses a separate cookie, so that a connected customer keeps the main session.
func (s *Shop) askNumber(w http.ResponseWriter, r *http.Request) error {
	request, err := s.Company.Request(r.Context(), grant.Ask{
		Links:      []grant.LinkAsk{{Kind: grant.LinkMobile, Claims: []string{"phone_number"}}},
		Permission: grant.Permission{Purpose: dpv.PurposePrefix + NumberPurpose, Retention: 30, Onward: grant.OnwardNone},
		Life:       1, RedirectURI: s.URL + "/confirmed",
	}, time.Hour)
	if err != nil {
		return err
	}

	s.sendToWallet(w, numberCookie, request)
	return nil
}

// showNumber handles the wallet's response. The call to Accept verifies the grant, and the identity link's attestor, key,
// validity period and holder.
func (s *Shop) showNumber(w http.ResponseWriter, r *http.Request) error {
	_, v := s.visitBy(numberCookie, r)
	if v.request == nil || v.request.Links == nil {
		return s.showWithoutNumber(w, r, errNoVisit)
	}
	access, err := s.Company.Accept(r.Context(), v.request, r.URL.Query())
	if err != nil {
		return s.showWithoutNumber(w, r, err)
	}

	link := access.Link(grant.LinkMobile)
	page := Page{Number: link.Claims["phone_number"].(string), Attestor: string(link.Iss)}
	if p := resolver.Party(s.Resolver.Find(r.Context(), string(link.Iss), resolver.Query{RecordOnly: true})); p.Record != nil {
		page.Attestor = p.Record.Name
	}
	s.Show(w, r, page)
	return nil
}

// showWithoutNumber shows why the mobile number was not shared. A connected customer still sees the purchases.
func (s *Shop) showWithoutNumber(w http.ResponseWriter, r *http.Request, cause error) error {
	var page Page
	if access := s.accessOf(r); access != nil {
		var err error
		if page, err = s.purchasesPage(r.Context(), access); err != nil {
			return err
		}
	}

	page.Err = cause
	page.Step = SharingNumber
	s.Show(w, r, page)
	return nil
}
