// Package fetch reaches addresses that others have chosen (DESIGN 14). Whoever controls such a name must not
// get a request into the private network of the machine that fetches. The callers follow no redirect, and
// bound the size and the time of each answer.
package fetch

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"time"

	"code.dny.dev/ssrf"
)

// NewTransport returns a transport that speaks only HTTPS, uses no proxy, and connects only to public
// addresses. It checks each address as it dials, so a name that changes its answer gains nothing. config can
// be nil.
func NewTransport(config *tls.Config) http.RoundTripper {
	return httpsOnly{&http.Transport{
		DialContext: newDialer().DialContext, TLSClientConfig: config.Clone(), ForceAttemptHTTP2: true,
		TLSHandshakeTimeout: 5 * time.Second, MaxResponseHeaderBytes: 64 << 10,
		MaxIdleConns: 1024, MaxIdleConnsPerHost: 32, IdleConnTimeout: time.Minute,
	}}
}

func newDialer() *net.Dialer {
	return &net.Dialer{Timeout: 5 * time.Second, Control: ssrf.New(ssrf.WithAnyPort()).Safe}
}

type httpsOnly struct{ *http.Transport }

func (t httpsOnly) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme == "https" {
		return t.Transport.RoundTrip(r)
	}
	if r.Body != nil {
		r.Body.Close()
	}
	return nil, errors.New("expected an https address")
}
