package offers

import (
	"context"
	"io"
	"net/http"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// FetchTimeout limits the time to fetch one company's offers, including the response body.
const FetchTimeout = 10 * time.Second

// FetchOffersFile downloads the offers file from a company's accredited domain. Pass the result to grant.CheckOffers. The company
// chooses the address, so the transport must guard against SSRF (see package fetch). The errors are the same as for DownloadFile.
func FetchOffersFile(ctx context.Context, transport http.RoundTripper, domain string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, FetchTimeout)
	defer cancel()
	return DownloadFile(ctx, transport, grant.OffersURL(domain), grant.MaxOfferFile)
}

// DownloadFile downloads a file of at most maxBytes bytes, without following redirects. The error's kind is NotFound, TooLarge,
// Invalid for a redirect, or Unavailable.
func DownloadFile(ctx context.Context, transport http.RoundTripper, url string, maxBytes int) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, registry.Errorf(registry.Invalid, "%v", err)
	}
	// Disable keep-alive, because the collector contacts thousands of domains, and each of them only rarely.
	request.Close = true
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

	body, err := io.ReadAll(io.LimitReader(answer.Body, int64(maxBytes)+1))
	switch {
	case err != nil:
		return nil, registry.Errorf(registry.Unavailable, "%s: %v", url, err)
	case len(body) > maxBytes:
		return nil, registry.Errorf(registry.TooLarge, "%s has more than %d KiB", url, maxBytes>>10)
	}
	return body, nil
}
