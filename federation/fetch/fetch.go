// Package fetch provides HTTP transports for URLs that a third party has chosen. They prevent server-side
// request forgery (SSRF): the owner of such a URL must not be able to reach this machine's private network. Callers
// must not follow redirects, and must limit the size and the duration of each response.
package fetch

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"syscall"
	"time"

	"code.dny.dev/ssrf"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/outbound"
)

// NewTransport returns a transport that allows only HTTPS, uses no proxy, and connects only to public addresses. It
// checks each IP address when it dials, so DNS rebinding cannot bypass the check. config may be nil.
func NewTransport(config *tls.Config) http.RoundTripper {
	return newTransport(route{direct: newDialer(), config: config, proxyFor: http.ProxyFromEnvironment})
}

// NewProxiedTransport is like NewTransport, but connects through the HTTP or HTTPS proxy named by HTTPS_PROXY, except to the
// hosts in NO_PROXY. It still resolves and checks each host name itself, and passes only the IP address to the proxy.
func NewProxiedTransport(config *tls.Config) http.RoundTripper {
	return newTransport(route{direct: newDialer(), config: config, proxyFor: http.ProxyFromEnvironment, proxied: true})
}

// NewProxiedByNameTransport is like NewProxiedTransport, for a machine without DNS or a proxy with an allowlist of
// names. It passes the host name to the proxy without resolving it, so the proxy must block names that resolve to
// private addresses. IP addresses in a URL, and hosts that bypass the proxy, are still checked here.
func NewProxiedByNameTransport(config *tls.Config) http.RoundTripper {
	return newTransport(route{direct: newDialer(), config: config, proxyFor: http.ProxyFromEnvironment, proxied: true, byName: true})
}

func newTransport(r route) http.RoundTripper {
	t := outbound.NewTransport(r.config)
	t.Proxy = nil // r.dial handles the proxy
	t.DialContext = r.dial
	t.MaxIdleConnsPerHost = 32
	return httpsOnlyTransport{outbound.WrapWithFailover(t)}
}

// newDialer returns a dialer that refuses addresses that are not public.
func newDialer() *net.Dialer {
	d := outbound.NewDialer()
	d.Timeout = 5 * time.Second

	guard := ssrf.New(ssrf.WithAnyPort())
	d.Control = func(network, address string, socket syscall.RawConn) error {
		err := guard.Safe(network, address, socket)
		if errors.Is(err, ssrf.ErrProhibitedIP) {
			return cause.AddressNotPublic.Attach(err)
		}
		return err
	}
	return d
}

// ErrNotHTTPS is returned by this package's transports for a URL whose scheme is not https.
var ErrNotHTTPS = errors.New("the address must begin with https://")

// httpsOnlyTransport is a transport that rejects all schemes but https.
type httpsOnlyTransport struct{ next http.RoundTripper }

// CloseIdleConnections lets http.Client.CloseIdleConnections reach the wrapped transport.
func (t httpsOnlyTransport) CloseIdleConnections() { outbound.CloseIdleConnections(t.next) }

func (t httpsOnlyTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme == "https" {
		return t.next.RoundTrip(r)
	}
	if r.Body != nil {
		r.Body.Close() // a RoundTripper must close the body even on an error
	}
	return nil, ErrNotHTTPS
}
