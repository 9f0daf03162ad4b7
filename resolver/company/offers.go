package company

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// This file publishes offers, and verifies the grants that accept them. An offer is a signed request for data that any
// holder may accept in a wallet. A grant.Listing is an offer's unsigned content.

// OfferEnded is the error reason when a grant accepts an offer that was withdrawn or has expired.
const OfferEnded grant.Reason = "offer-ended"

const (
	offerGrace = time.Hour          // how long after an offer expires a grant for it may still arrive
	offerLife  = 7 * 24 * time.Hour // validity of an offer that Publish signs
	offerAge   = 24 * time.Hour     // age at which Offers re-signs an offer
)

// Offer signs an offer that anybody can accept. validFor is the offer's lifetime, at most grant.MaxOfferLife. Serve the offer's
// Text as one line at grant.PathOffers. Alternatively, use Publish, which signs and serves offers.
//
// Offer validates the offer against the company's verified record, as a wallet will. The errors are those of grant.Listing.Sign
// and grant.Offer.Check.
func (c *Company) Offer(ctx context.Context, l grant.Listing, validFor time.Duration) (*grant.Offer, error) {
	now := time.Now()
	o, err := l.Sign(c.by, now, validFor)
	if err != nil {
		return nil, err
	}
	if err := c.withParty(ctx, c.by.ID, func(self grant.Party) error { return o.Check(self, now) }); err != nil {
		return nil, err
	}
	return o, nil
}

// AcceptOffer handles a wallet's response to one of the given offers. redirectQuery is the query string that the browser sent to
// the offer's redirect URI. It has the parameters "provider" and "grant". AcceptOffer fetches the grant from its vault, verifies
// it, and returns the accepted offer.
//
// Do not attach the grant to the browser's session or account. Nothing proves that the grant belongs to this visitor, since an
// attacker can make a victim open the attacker's response URL. Store the grant under its passport's identifier, which is
// Grant().Iss. If you read data with the grant, do not show that data to the browser. A response can arrive twice, and a person
// can accept twice, so deduplicate rewards by passport and offer.
//
// The error's reason is WrongAnswer, OfferEnded, or a reason from Resume. With grant.Replaced, the error names the successor.
func (c *Company) AcceptOffer(ctx context.Context, offers []*grant.Offer, redirectQuery url.Values) (*Access, *grant.Offer, error) {
	// readAnswer needs a grant.Request, but an offer has none, so pass an empty one. readAnswer then rejects any response that
	// has a "state" parameter.
	provider, name, err := readAnswer(new(grant.Request), redirectQuery)
	if err != nil {
		return nil, nil, err
	}
	conn, err := c.connect(ctx, provider, name, nil, nil)
	if err != nil {
		return nil, nil, err
	}

	id := conn.grant.OfferID()
	if id == "" {
		return nil, nil, grant.Errorf(WrongAnswer, "the grant was issued for a request, not for an offer")
	}

	// Several offers may share this ID, and the grant may match any of them. If it matches none, the last error is returned.
	err = grant.Errorf(OfferEnded, "the offer %s was withdrawn, or has expired", id)
	for _, o := range offers {
		if o.ID != id || time.Since(o.Expires) > offerGrace {
			continue
		}
		err = o.AcceptedBy(&conn.grant.Content)
		if err == nil {
			access, err := c.accepted(ctx, conn, o.Links)
			return access, o, err
		}
		err = grant.Errorf(WrongAnswer, "%v", err)
	}
	return nil, nil, err
}

// Offers serves a company's offers, for as long as the program runs. Mount it at grant.PathOffers on the accredited
// domain. It is safe for concurrent use.
type Offers struct {
	company *Company

	mu     sync.Mutex
	signed []*grant.Offer
}

// Publish signs offers that are valid for a week, and re-signs them daily. It does no I/O, so it checks only their
// syntax. Use Offer for a full check. The error's kind is Invalid or TooLarge.
func (c *Company) Publish(listings ...grant.Listing) (*Offers, error) {
	if len(listings) > grant.MaxOffers {
		return nil, registry.Errorf(registry.TooLarge, "cannot publish %d offers: wallets read at most %d",
			len(listings), grant.MaxOffers)
	}

	p := &Offers{company: c}
	for _, l := range listings {
		if slices.ContainsFunc(p.signed, func(o *grant.Offer) bool { return o.ID == l.ID }) {
			return nil, registry.Errorf(registry.Invalid, "two offers have the id %s: give each its own", l.ID)
		}
		o, err := l.Sign(c.by, time.Now(), offerLife)
		if err != nil {
			return nil, err
		}
		p.signed = append(p.signed, o)
	}
	return p, nil
}

// current returns the offers, and first re-signs any that are older than offerAge. If signing fails, the offer keeps its old
// signature, which is valid for offerLife.
func (p *Offers) current() []*grant.Offer {
	p.mu.Lock()
	all := slices.Clone(p.signed)
	p.mu.Unlock()

	for i, o := range all {
		if time.Since(o.Issued).Abs() < offerAge {
			continue
		}
		if renewed, err := o.Sign(p.company.by, time.Now(), offerLife); err == nil {
			all[i] = renewed
			p.mu.Lock()
			p.signed[i] = renewed
			p.mu.Unlock()
		}
	}
	return all
}

// ServeHTTP writes the offers, one per line.
func (p *Offers) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Cache-Control", "max-age=60")
	for _, o := range p.current() {
		_, _ = io.WriteString(w, o.Text()+"\n") // an error means that the client has disconnected
	}
}

// Accept is Company.AcceptOffer for these offers. Read its warning about sessions.
func (p *Offers) Accept(ctx context.Context, redirectQuery url.Values) (*Access, *grant.Offer, error) {
	return p.company.AcceptOffer(ctx, p.current(), redirectQuery)
}
