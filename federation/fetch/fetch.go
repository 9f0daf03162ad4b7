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

	"github.com/dcann/dcann/internal/plumbing/outbound"
)

// NewTransport returns a transport that speaks only HTTPS, uses no proxy, and connects only to public
// addresses. It checks each address as it dials, so a name that changes its answer gains nothing. config can
// be nil.
func NewTransport(config *tls.Config) http.RoundTripper {
	return newTransport(route{direct: newDialer(), config: config, proxyFor: http.ProxyFromEnvironment})
}

// NewProxiedTransport is NewTransport through the http or https proxy of HTTPS_PROXY, except for the hosts in
// NO_PROXY. It still looks up each name and checks the address. The proxy is asked for that address.
func NewProxiedTransport(config *tls.Config) http.RoundTripper {
	return newTransport(route{direct: newDialer(), config: config, proxyFor: http.ProxyFromEnvironment, proxied: true})
}

// NewProxiedByNameTransport is NewProxiedTransport for a machine without DNS, or a proxy that lists names. It asks the
// proxy for the name, and looks nothing up. So the proxy must refuse names that lead to private addresses. IP addresses in
// a URL, and hosts that are not reached through the proxy, are still checked here.
func NewProxiedByNameTransport(config *tls.Config) http.RoundTripper {
	return newTransport(route{direct: newDialer(), config: config, proxyFor: http.ProxyFromEnvironment, proxied: true, byName: true})
}

func newTransport(r route) http.RoundTripper {
	t := outbound.New(r.config)
	t.Proxy = nil
	t.DialContext = r.dial
	t.MaxIdleConnsPerHost = 32
	return httpsOnly{t}
}

func newDialer() *net.Dialer {
	d := outbound.NewDialer()
	d.Timeout = 5 * time.Second
	d.Control = ssrf.New(ssrf.WithAnyPort()).Safe
	return d
}

// ErrNotHTTPS is how a transport of this package refuses another scheme.
var ErrNotHTTPS = errors.New("the address must begin with https://")

type httpsOnly struct{ *http.Transport }

func (t httpsOnly) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme == "https" {
		return t.Transport.RoundTrip(r)
	}
	if r.Body != nil {
		r.Body.Close()
	}
	return nil, ErrNotHTTPS
}
