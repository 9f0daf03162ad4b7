package fetch

import (
	"fmt"
	"net/http"
	"net/netip"
	"syscall"

	"github.com/dcann/dcann/internal/outbound"
)

// WithLocalhost returns a transport that connects directly to http://localhost:PORT, and passes all other requests to the next
// transport. This is an exception to the package's rule that only public addresses are reached. Use it only for URLs from the
// registry of a test network, where developers may register a server on their own machine.
func WithLocalhost(next http.RoundTripper) http.RoundTripper {
	dialer := outbound.NewDialer()
	dialer.Control = onlyLoopback

	local := outbound.NewTransport(nil)
	local.Proxy = nil
	local.DialContext = outbound.NewDialContextFunc(dialer)
	return localhostTransport{next, local}
}

// onlyLoopback is a net.Dialer.Control that refuses all but loopback addresses. A DNS server can resolve localhost to
// any address.
func onlyLoopback(_, address string, _ syscall.RawConn) error {
	if to, err := netip.ParseAddrPort(address); err != nil || !to.Addr().IsLoopback() {
		return fmt.Errorf("localhost resolves to %s on this machine: expected a loopback address", address)
	}
	return nil
}

type localhostTransport struct {
	next  http.RoundTripper
	local *http.Transport
}

func (t localhostTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme == "http" && r.URL.Hostname() == "localhost" && r.URL.Port() != "" {
		return t.local.RoundTrip(r)
	}
	return t.next.RoundTrip(r)
}

// CloseIdleConnections closes the idle connections of both transports. http.Client.CloseIdleConnections calls it.
func (t localhostTransport) CloseIdleConnections() {
	t.local.CloseIdleConnections()
	(&http.Client{Transport: t.next}).CloseIdleConnections()
}
