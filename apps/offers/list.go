// Package offers brings the offers of companies to a holder. Fetch gets those of one company. A Collector
// gathers those of all into a List, which the wallet's host serves. Rank matches a List with her tags and wishes, on her
// own machine. Start reading at list.go.
package offers

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wire"
)

// The route of the list at a wallet's host, and the limits of the list.
const (
	Path = "/v1/offers"

	MaxListed    = 20_000   // offers
	MaxListBytes = 32 << 20 // not compressed
)

// List is the answer at Path.
type List struct {
	V         int       `json:"v"`
	Companies []Company `json:"companies"`        // by identifier
	Omitted   int       `json:"omitted,omitzero"` // good offers that the limits of the list have left out
}

// Company has the offers of one company, with its record as the host has proved it. So a wallet needs no look-up, which
// would tell the host what she looks at.
type Company struct {
	ID             registry.ID              `json:"id"`
	Record         jsontext.Value           `json:"record"` // as signed
	Organisation   wire.AccreditationStatus `json:"organisation"`
	AccreditedUses []registry.Purpose       `json:"accreditedUses"`
	Offers         []string                 `json:"offers"` // in the order of the company's file
}

// Listed is an offer of a List. It may still be forged: see Check.
type Listed struct {
	*grant.Offer
	Party *grant.Party // its company, by the host's word
}

// Check checks the offer with the record that the List has of its company.
func (l Listed) Check(now time.Time) error { return l.Offer.Check(*l.Party, now) }

// ParseList returns the offers of a List that have the right form and have not expired. It leaves the others out, since
// a later release may know them. The error's kind is Invalid.
func ParseList(body []byte, now time.Time) (all []Listed, _ error) {
	var list List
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
				all = append(all, Listed{o, party})
			}
		}
	}
	return all, nil
}
