package offers

import (
	"context"
	"io"
	"net/http"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// FetchTakes is the longest that a company's domain may take for its whole answer.
const FetchTakes = 10 * time.Second

// Fetch returns the file of offers on a company's accredited domain, for grant.CheckOffers. The company has chosen the
// address, so transport must be guarded: see package fetch. The errors are those of Get.
func Fetch(ctx context.Context, transport http.RoundTripper, domain string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, FetchTakes)
	defer cancel()
	return Get(ctx, transport, grant.OffersURL(domain), grant.MaxOfferFile)
}

// Get returns a file of at most so many bytes. It follows no redirect. The error's kind is NotFound, TooLarge, Invalid
// for a redirect, or Unavailable.
func Get(ctx context.Context, transport http.RoundTripper, url string, most int) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, registry.Errorf(registry.Invalid, "%v", err)
	}
	request.Close = true // a host asks thousands of domains, each once in a long while
	answer, err := transport.RoundTrip(request)
	if err != nil {
		return nil, registry.Errorf(registry.Unavailable, "%s: %v", url, err)
	}
	defer answer.Body.Close()

	switch status := answer.StatusCode; {
	case status == http.StatusNotFound || status == http.StatusGone:
		return nil, registry.Errorf(registry.NotFound, "%s has no offers: it answers with status %d", url, status)
	case status/100 == 3:
		return nil, registry.Errorf(registry.Invalid, "%s redirects: the file must be served without a redirect", url)
	case status != http.StatusOK:
		return nil, registry.Errorf(registry.Unavailable, "%s answers %d", url, status)
	}

	body, err := io.ReadAll(io.LimitReader(answer.Body, int64(most)+1))
	switch {
	case err != nil:
		return nil, registry.Errorf(registry.Unavailable, "%s: %v", url, err)
	case len(body) > most:
		return nil, registry.Errorf(registry.TooLarge, "%s has more than %d KiB", url, most>>10)
	}
	return body, nil
}
