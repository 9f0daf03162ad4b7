package outbound

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/dcann/dcann/internal/cause"
)

// This file distinguishes DNS and proxy failures from failures of the remote server.

// ProxyError is a failure of the proxy through which this machine connects.
type ProxyError struct{ Err error }

func (e ProxyError) Error() string { return e.Err.Error() }
func (e ProxyError) Unwrap() error { return e.Err }

// errTunnel marks a failure whose cause may be beyond the proxy, such as a server that is down.
var errTunnel = cause.ProxyNoTunnel.Errorf("the proxy has not opened a tunnel")

// ErrProxyTimeout is the error for a proxy that neither opens nor refuses a tunnel.
var ErrProxyTimeout = fmt.Errorf("%w in time", errTunnel)

// The errors that ClassifyDNSOrProxyError returns.
var (
	errBlameTunnel = cause.ProxyFailed.Errorf("the connection through the proxy has failed")
	errBlameProxy  = cause.ProxyFailed.Errorf("the proxy has failed")
	errBlameDNS    = errors.New("DNS has failed")
)

// ClassifyDNSOrProxyError returns a short error, such as "DNS has failed", if err shows that DNS or the proxy kept a request from
// reaching its server. Otherwise it returns nil.
func ClassifyDNSOrProxyError(err error) error {
	if errors.Is(err, errTunnel) {
		return errBlameTunnel
	}

	_, refused := errors.AsType[ProxyError](err)
	dial, _ := errors.AsType[*net.OpError](err)
	if refused || dial != nil && dial.Op == "proxyconnect" {
		return errBlameProxy
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return errBlameDNS
	}
	return nil
}

// CheckProxyResponse returns an error if a proxy has refused a tunnel. It implements http.Transport.OnProxyConnectResponse.
func CheckProxyResponse(ctx context.Context, _ *url.URL, request *http.Request, response *http.Response) error {
	tripOf(ctx).tunnelled.Store(true)
	if response.StatusCode/100 == 2 {
		return nil
	}
	if response.StatusCode >= http.StatusInternalServerError {
		return fmt.Errorf("%w to %s, and reports status %d", errTunnel, request.Host, response.StatusCode)
	}
	return ProxyError{cause.ProxyRefuses.Errorf("the proxy refuses CONNECT %s with status %d", request.Host, response.StatusCode)}
}

// SetTimeoutCause names the step that a dial is waiting for, such as a DNS lookup. If the request times out before the caller
// calls "restore", the request's error wraps timeoutErr. This works only with a failover transport (see WrapWithFailover).
func SetTimeoutCause(ctx context.Context, timeoutErr error) (restore func()) {
	t := tripOf(ctx)
	outer := t.awaiting.Swap(&timeoutErr)
	return func() { t.awaiting.Store(outer) }
}

// explain wraps a timeout error to say whether the request was waiting for DNS or for the proxy. It returns other errors
// unchanged.
func (t *trip) explain(r *http.Request, err error) error {
	if !timedOut(r) || t.connected.Load() != nil || ClassifyDNSOrProxyError(err) != nil {
		return err
	}
	if awaited := t.awaiting.Load(); awaited != nil {
		return fmt.Errorf("%w (%w)", *awaited, err)
	}

	if t.failover.proxy == nil || t.tunnelled.Load() {
		return err
	}
	if proxy, _ := t.failover.proxy(r); proxy != nil && strings.HasPrefix(proxy.Scheme, "http") {
		return fmt.Errorf("%w (%w)", ErrProxyTimeout, err)
	}
	return err
}
