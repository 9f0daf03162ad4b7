package fetch

import (
	"fmt"
	"net/http"
	"net/netip"
	"syscall"

	"github.com/dcann/dcann/internal/plumbing/outbound"
)

// WithLocalhost returns a transport that reaches http://localhost:PORT itself, and leaves all other addresses to
// next. Use it only for addresses from a test country, which alone has such addresses (DESIGN 5).
func WithLocalhost(next http.RoundTripper) http.RoundTripper {
	dialer := outbound.NewDialer()
	dialer.Control = onlyLoopback

	local := outbound.New(nil)
	local.Proxy = nil
	local.DialContext = outbound.Using(dialer)
	return withLocalhost{next, local}
}

// onlyLoopback refuses other addresses, which a name server can give for localhost.
func onlyLoopback(_, address string, _ syscall.RawConn) error {
	if to, err := netip.ParseAddrPort(address); err != nil || !to.Addr().IsLoopback() {
		return fmt.Errorf("localhost resolves to %s on this machine: expected a loopback address", address)
	}
	return nil
}

type withLocalhost struct {
	next  http.RoundTripper
	local *http.Transport
}

func (t withLocalhost) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme == "http" && r.URL.Hostname() == "localhost" && r.URL.Port() != "" {
		return t.local.RoundTrip(r)
	}
	return t.next.RoundTrip(r)
}

// CloseIdleConnections is called by the method of http.Client with this name.
func (t withLocalhost) CloseIdleConnections() {
	t.local.CloseIdleConnections()
	(&http.Client{Transport: t.next}).CloseIdleConnections()
}
