// Package offers delivers companies' offers to holders. FetchOffersFile downloads one company's offers. A Collector gathers all
// companies' offers into a ListResponse, which the wallet host serves. Rank matches the listed offers against the holder's tags
// and wishes, on the holder's own machine. Start reading at list.go.
package offers

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wire"
)

// The URL path at which a wallet host serves the offer list, and the list's size limits.
const (
	Path = "/v1/offers"

	MaxListedOffers = 20_000   // number of offers
	MaxListBytes    = 32 << 20 // before compression
)

// ListResponse is the response body of GET /v1/offers.
type ListResponse struct {
	V         int       `json:"v"`
	Companies []Company `json:"companies"`        // sorted by ID
	Omitted   int       `json:"omitted,omitzero"` // number of valid offers dropped to fit the size limits
}

// Company holds one company's offers, and the company's record as verified by the wallet host. The record is included so that the
// wallet need not look it up. A lookup would reveal to the host which offers the holder views.
type Company struct {
	ID             registry.ID              `json:"id"`
	Record         jsontext.Value           `json:"record"` // the exact bytes that were signed
	Organisation   wire.AccreditationStatus `json:"organisation"`
	AccreditedUses []registry.Purpose       `json:"accreditedUses"`
	Offers         []string                 `json:"offers"` // in the order of the company's file
}

// ListedOffer is an offer from a ListResponse. Its signature is unverified until Verify is called.
type ListedOffer struct {
	*grant.Offer
	Party *grant.Party // the offering company, as reported by the wallet host
}

// Verify verifies the offer against the company record that came with the ListResponse.
func (l ListedOffer) Verify(now time.Time) error { return l.Offer.Check(*l.Party, now) }

// ParseListResponse returns the well-formed, unexpired offers in a ListResponse. It silently skips malformed offers, since they
// may use a later release's format. The error's kind is Invalid.
func ParseListResponse(body []byte, now time.Time) (offers []ListedOffer, _ error) {
	var list ListResponse
	if err := json.Unmarshal(body, &list); err != nil || list.V < 1 {
		return nil, registry.Errorf(registry.Invalid, "the answer is not a list of offers: "+
			"check that the URL is that of a server that hosts the browser wallet")
	}
	if list.V > 1 {
		return nil, registry.Errorf(registry.Invalid, "the list of offers has version %d, which only a newer release can read: "+
			"upgrade dcann", list.V)
	}

	for _, c := range list.Companies {
		record, err := registry.ReplayRecord(c.Record)
		if err != nil {
			continue
		}
		party := &grant.Party{Record: record, OrgStatus: c.Organisation.Status, Epoch: c.Organisation.Epoch, Uses: c.AccreditedUses}
		for _, text := range c.Offers[:min(len(c.Offers), grant.MaxOffers)] {
			if o, err := grant.ParseOffer(text); err == nil && o.Company == c.ID && now.Before(o.Expires) {
				offers = append(offers, ListedOffer{o, party})
			}
		}
	}
	return offers, nil
}
