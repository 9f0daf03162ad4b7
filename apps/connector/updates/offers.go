package updates

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

// Offer is an offer that the connector publishes. A holder who accepts it becomes a customer of the application. The
// browser is then sent to RedirectURI, without any information about the holder.
type Offer struct {
	grant.Listing
	Application string
}

// pathAccepted is the path of an offer's redirect URI, relative to the connector's address. The offer's ID is appended.
const pathAccepted = "/accepted/"

type offers struct {
	config    Config
	notices   *notices
	byID      map[string]Offer
	published *company.Offers
	path      string // the path part of the connector's URL
}

func newOffers(c Config, n *notices) (*offers, error) {
	base := strings.TrimSuffix(c.URL, "/")
	address, err := url.Parse(base)
	if err != nil {
		return nil, fmt.Errorf("cannot use the connector's address: %w", err)
	}

	o := &offers{config: c, notices: n, byID: map[string]Offer{}, path: address.EscapedPath()}
	var listings []grant.Listing
	for _, offer := range c.Offers {
		if !slices.ContainsFunc(c.Store.Applications(), func(a customers.Application) bool { return a.ID == offer.Application }) {
			return nil, fmt.Errorf("offer %s: there is no application %.40q", offer.ID, offer.Application)
		}
		u, err := url.Parse(offer.RedirectURI)
		web := err == nil && (u.Scheme == "https" || u.Scheme == "http")
		if !web || u.Host == "" {
			return nil, fmt.Errorf("offer %s has no valid redirect URI: "+
				"expected the URL of the page that the customer sees after accepting the offer", offer.ID)
		}
		o.byID[offer.ID] = offer
		offer.RedirectURI = base + pathAccepted + offer.ID
		listings = append(listings, offer.Listing)
	}

	if o.published, err = cmp.Or(c.Admissions, c.Company).Publish(listings...); err != nil {
		return nil, fmt.Errorf("offers: %w", err)
	}
	return o, nil
}

func (o *offers) mount(mux *http.ServeMux) {
	if len(o.byID) > 0 {
		mux.Handle("GET "+grant.PathOffers, o.published)
		mux.HandleFunc("GET "+o.path+pathAccepted+"{id}", o.returned)
	}
}

// The method "returned" handles the browser's redirect back from the wallet. Not every gate sends notices, so the redirect also
// triggers a read of the provider's grant feed, as a notice would. None of the request's parameters are forwarded to the
// application, because anyone can craft this URL and send it to another person.
func (o *offers) returned(w http.ResponseWriter, r *http.Request) {
	offer, ok := o.byID[r.PathValue("id")]
	if !ok {
		http.Error(w, "This offer has ended.", http.StatusNotFound)
		return
	}
	if provider, err := registry.ParseID(r.URL.Query().Get("provider")); err == nil {
		if status, _ := o.notices.take(r, provider); status != http.StatusAccepted {
			http.Error(w, "Your vault cannot be looked up now. Please reload this page in a minute.", status)
			return
		}
	}
	w.Header().Set("Referrer-Policy", "no-referrer")
	http.Redirect(w, r, offer.RedirectURI, http.StatusSeeOther)
}

// accept adds the grant's holder as a customer, if the grant accepts one of the published offers.
func (o *offers) accept(ctx context.Context, g *grant.Grant) error {
	offer, ok := o.byID[g.OfferID()]
	if !ok {
		return nil
	}
	if _, _, err := o.published.Accept(ctx, url.Values{"provider": {string(g.Aud)}, "grant": {string(g.Name)}}); err != nil {
		return err
	}
	_, err := o.config.Store.AddCustomer(ctx, customers.AddCustomerParams{Application: offer.Application, Passport: g.Iss, Grant: g,
		Offer: offer.ID, Subscribe: offer.Allows(grant.Subscribe)})
	return err
}
