package webwallet

import (
	"context"
	"encoding/json/v2"
	"log/slog"
	"net/http"
	"time"

	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/federation/fetch"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// RunOfferCollector keeps the list at offers.Path up to date until ctx is done. The list is empty until RunOfferCollector is
// called. Call it only once. The given transport sends the requests to companies' domains, and must guard against SSRF (see
// package fetch).
func (h *Server) RunOfferCollector(ctx context.Context, transport http.RoundTripper, refreshInterval time.Duration, log *slog.Logger) {
	source := companies{h, transport, fetch.WithLocalhost(transport)}
	offers.NewCollector(source, refreshInterval, h.resolver.MetricsRegisterer(), log).Run(ctx, h.publishOffers)
}

func (h *Server) publishOffers(list offers.ListResponse) {
	text, _ := json.Marshal(list) // cannot fail: the list was decoded from JSON
	h.offers.Store(newFile(offers.Path, mediaTypes[".json"], text))
}

// listOffers serves the same list to every visitor. It rejects query strings, so that no client gets into the habit of sending
// search terms to the host.
func (h *Server) listOffers(w http.ResponseWriter, r *http.Request) error {
	if r.URL.RawQuery != "" {
		return registry.Errorf(registry.Invalid, "%s accepts no query: fetch the whole list, and filter it yourself", offers.Path)
	}
	h.offers.Load().serve(deadlineExtendingWriter{w}, r)
	return nil
}

// deadlineExtendingWriter extends the write deadline on each write. A long list takes minutes on a slow link.
type deadlineExtendingWriter struct{ http.ResponseWriter }

func (w deadlineExtendingWriter) Write(p []byte) (int, error) {
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(wire.WriteTimeout)) // fails only for test recorders
	return w.ResponseWriter.Write(p)
}

// The companies type implements offers.CompanySource.
type companies struct {
	host           *Server
	guarded, local http.RoundTripper
}

func (c companies) Countries(ctx context.Context) []registry.Country {
	return c.host.resolver.CountryCodes(ctx)
}

func (c companies) Companies(ctx context.Context, code registry.Country) ([]registry.ID, error) {
	for _, country := range c.host.resolver.Countries(ctx) {
		if country.Code == code {
			return c.host.resolver.ActiveCompanyIDs(ctx, country)
		}
	}
	return nil, nil
}

func (c companies) Prove(ctx context.Context, id registry.ID) (*resolver.Result, error) {
	return c.host.resolver.FindBypassingCache(ctx, id)
}

// Transport allows localhost only if all countries are test countries. Without this rule, a company in a test country could make
// a public wallet host connect to the host's own local ports.
func (c companies) Transport(ctx context.Context) http.RoundTripper {
	if _, only := c.host.testCountries(ctx); only {
		return c.local
	}
	return c.guarded
}
