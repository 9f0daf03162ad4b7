// Package outbound is the one set-up of outgoing HTTP connections (docs/reference/servers.md): authorities, proxy, time-outs,
// and the detection of silent peers. It also keeps the credentials of URLs out of messages.
//
// A transport follows no redirect and repeats no request that was answered. Its callers decide on both, and give
// each request a deadline. Package federation/fetch adds the guard for addresses that others have chosen.
package outbound

import (
	"crypto/tls"
	"net"
	"net/http"
	"time"
)

const (
	connectTimeout = 10 * time.Second // for TCP, and again for TLS
	lookupTimeout  = 20 * time.Second // the system waits 5 s for each dead DNS server before it asks the next

	// A firewall can forget a connection without closing it. HTTP/2 sends many requests over one connection,
	// and keeps it after a request has timed out. So a silent one gets a ping, and is closed if that has no answer.
	pingAfter   = 5 * time.Second
	pingTimeout = 10 * time.Second
)

// New returns a transport for addresses that the user has chosen. It takes its proxy from HTTPS_PROXY, HTTP_PROXY
// and NO_PROXY. If config is nil, it trusts the system's authorities.
func New(config *tls.Config) *http.Transport {
	if config == nil {
		config = new(tls.Config)
	}
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment, OnProxyConnectResponse: CheckConnect, DialContext: Using(NewDialer()),
		TLSClientConfig: config.Clone(), TLSHandshakeTimeout: connectTimeout,
		ForceAttemptHTTP2: true, HTTP2: &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout},
		MaxIdleConns: 1024, MaxIdleConnsPerHost: 128, IdleConnTimeout: time.Minute,
		ExpectContinueTimeout: time.Second, MaxResponseHeaderBytes: 64 << 10,
	}
}

// NewFailover is New with Failover, for a caller that changes no setting.
func NewFailover(config *tls.Config) http.RoundTripper { return Failover(New(config)) }

// NewDialer returns the dialer of New. Its keep-alive probes find the silent peers of HTTP/1.1, which has no ping.
func NewDialer() *net.Dialer {
	return &net.Dialer{Timeout: connectTimeout,
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 10 * time.Second, Interval: 5 * time.Second, Count: 4}}
}
