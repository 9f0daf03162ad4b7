package outbound

import (
	"crypto/tls"
	"net/http"
	"sync/atomic"
)

// NewReloadingTransport returns a transport that is rebuilt whenever currentConfig returns a different pointer, as after the CA
// file has changed. Later requests never reuse a connection that was verified with the old settings.
func NewReloadingTransport(currentConfig func() *tls.Config, buildTransport func(*tls.Config) http.RoundTripper) http.RoundTripper {
	t := &reloadingTransport{config: currentConfig, build: buildTransport}
	first := currentConfig()
	t.current.Store(&configured{buildTransport(first), first})
	return t
}

type reloadingTransport struct {
	config  func() *tls.Config
	build   func(*tls.Config) http.RoundTripper
	current atomic.Pointer[configured]
}

// configured pairs a transport with the TLS settings from which it was built.
type configured struct {
	transport http.RoundTripper
	config    *tls.Config
}

func (t *reloadingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	old := t.current.Load()
	if config := t.config(); config != old.config {
		t.current.CompareAndSwap(old, &configured{t.build(config), config})
		CloseIdleConnections(old.transport)
	}
	return t.current.Load().transport.RoundTrip(r)
}

// CloseIdleConnections lets http.Client.CloseIdleConnections reach the current transport.
func (t *reloadingTransport) CloseIdleConnections() { CloseIdleConnections(t.current.Load().transport) }

// CloseIdleConnections closes the idle connections of a transport, if it has any.
func CloseIdleConnections(t http.RoundTripper) { (&http.Client{Transport: t}).CloseIdleConnections() }
