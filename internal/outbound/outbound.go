// Package outbound configures all outgoing HTTP connections (docs/reference/servers.md): trusted CAs, proxy, timeouts, and dead
// peer detection. It also keeps URL credentials out of messages.
//
// Its transports do not follow redirects, and do not retry a request that got a response. Callers decide on both, and set a
// deadline for each request. Package federation/fetch adds the guard for URLs that untrusted parties have chosen.
package outbound

import (
	"crypto/tls"
	"net"
	"net/http"
	"time"
)

const (
	connectTimeout = 10 * time.Second // applies separately to TCP and to TLS
	lookupTimeout  = 20 * time.Second // the system resolver waits 5 s for each dead DNS server

	// A firewall can drop a connection without closing it. HTTP/2 sends many requests over one connection, and keeps that
	// connection even after a request times out. The transport therefore pings a connection that has received no data for
	// pingAfter, and closes it if the ping times out.
	pingAfter   = 5 * time.Second
	pingTimeout = 10 * time.Second
)

// NewTransport returns a transport for URLs that the user has configured. It takes its proxy from HTTPS_PROXY, HTTP_PROXY and
// NO_PROXY. If config is nil, it trusts the system's CAs.
func NewTransport(config *tls.Config) *http.Transport {
	if config == nil {
		config = new(tls.Config)
	}
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment, OnProxyConnectResponse: CheckProxyResponse, DialContext: NewDialContextFunc(NewDialer()),
		TLSClientConfig: config.Clone(), TLSHandshakeTimeout: connectTimeout,
		ForceAttemptHTTP2: true, HTTP2: &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout},
		MaxIdleConns: 1024, MaxIdleConnsPerHost: 128, IdleConnTimeout: time.Minute,
		ExpectContinueTimeout: time.Second, MaxResponseHeaderBytes: 64 << 10,
	}
}

// NewFailoverTransport returns WrapWithFailover(NewTransport(config)), for callers that do not customise the transport.
func NewFailoverTransport(config *tls.Config) http.RoundTripper {
	return WrapWithFailover(NewTransport(config))
}

// NewDialer returns the dialer that NewTransport uses. Its TCP keep-alive probes detect dead peers on HTTP/1.1, which has no
// ping.
func NewDialer() *net.Dialer {
	return &net.Dialer{Timeout: connectTimeout,
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 10 * time.Second, Interval: 5 * time.Second, Count: 4}}
}
