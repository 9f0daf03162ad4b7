package fetch

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"github.com/dcann/dcann/internal/outbound"
)

// tunnelTimeout limits the setup of a tunnel through the proxy.
const tunnelTimeout = 20 * time.Second

// A route connects to public addresses, directly or through a proxy. It refuses private addresses, because a third party has
// chosen the URL. That party must not be able to reach the network of this machine or of the proxy.
type route struct {
	direct   *net.Dialer                           // its Control function refuses private addresses
	config   *tls.Config                           // for a proxy that uses HTTPS; may be nil
	proxyFor func(*http.Request) (*url.URL, error) // returns the proxy for a request, or nil
	proxied  bool                                  // the user has chosen to use the proxy
	// If byName is set, the proxy must resolve names and block private addresses. The field applies only if "proxied" is set too.
	byName bool
}

// dial is the DialContext of the transport.
func (r route) dial(ctx context.Context, network, address string) (net.Conn, error) {
	proxy, err := r.proxyFor(&http.Request{URL: &url.URL{Scheme: "https", Host: address}})
	switch {
	case r.proxied && err != nil:
		return nil, fmt.Errorf("HTTPS_PROXY: %s", outbound.RedactURLsInText(err.Error()))
	case r.proxied && proxy != nil:
		return r.dialThrough(ctx, proxy, address)
	}

	conn, err := outbound.NewDialContextFunc(r.direct)(ctx, network, address)
	// A proxy is configured, but this connection did not use it. That may be why the dial failed.
	if err != nil && proxy != nil {
		return nil, fmt.Errorf("%w (HTTPS_PROXY is used for this address only with --proxy-all or --proxy-by-name)", err)
	}
	return conn, err
}

// dialThrough connects to address through the proxy.
//
// It resolves the host name itself, checks the IP address, and gives the proxy only that address. A proxy that resolved the name
// could get a different answer, and then connect to its own private network. If byName is set, the user has chosen to leave the
// check to the proxy.
func (r route) dialThrough(ctx context.Context, proxy *url.URL, address string) (net.Conn, error) {
	done := outbound.SetTimeoutCause(ctx, outbound.ErrProxyTimeout)
	defer done()

	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}

	_, parseErr := netip.ParseAddr(host)
	isName := parseErr != nil
	if r.byName && isName {
		conn, err := r.tunnel(ctx, proxy, address)
		if err != nil {
			return nil, outbound.ProxyError{Err: fmt.Errorf("the proxy %s: %w", proxy.Host, err)}
		}
		return conn, nil
	}

	all, err := outbound.LookupHostWithTimeout(ctx, r.direct.Resolver, host, port)
	if err != nil {
		return nil, fmt.Errorf("%w (with --proxy-all, this machine resolves the host name to check its address; "+
			"use --proxy-by-name to let the proxy resolve it)", err)
	}

	return outbound.DialAny(ctx, all, func(ctx context.Context, target string) (net.Conn, error) {
		remote, err := netip.ParseAddrPort(target)
		if err != nil {
			return nil, err
		}
		if err := r.direct.Control(networkOf(remote.Addr()), target, nil); err != nil { // the same check as for a direct connection
			return nil, err
		}

		conn, err := r.tunnel(ctx, proxy, target)
		if err != nil {
			return nil, outbound.ProxyError{Err: fmt.Errorf("the proxy %s: %w", proxy.Host, err)}
		}
		return tunnelConn{conn, net.TCPAddrFromAddrPort(remote)}, nil
	})
}

// tunnelConn reports the tunnel's target as its RemoteAddr, so that outbound.WrapWithFailover attributes failures to the target
// instead of the proxy.
type tunnelConn struct {
	net.Conn
	remote net.Addr
}

func (c tunnelConn) RemoteAddr() net.Addr { return c.remote }

// networkOf returns the name of the network that a dialer would use for ip.
func networkOf(ip netip.Addr) string {
	if ip.Unmap().Is4() {
		return "tcp4"
	}
	return "tcp6"
}

// The method tunnel returns a connection to the target through the proxy. The proxy itself may have a private address.
func (r route) tunnel(ctx context.Context, proxy *url.URL, target string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, tunnelTimeout)
	defer cancel()

	port := "80"
	switch proxy.Scheme {
	case "http":
	case "https":
		port = "443"
	default:
		return nil, fmt.Errorf("the proxy's scheme is %s: expected http or https", proxy.Scheme)
	}

	dial := outbound.NewDialContextFunc(outbound.NewDialer())
	conn, err := dial(ctx, "tcp", net.JoinHostPort(proxy.Hostname(), cmp.Or(proxy.Port(), port)))
	if err != nil {
		return nil, err
	}
	if proxy.Scheme == "https" {
		config := cmp.Or(r.config, new(tls.Config)).Clone()
		config.ServerName = cmp.Or(config.ServerName, proxy.Hostname())
		conn = tls.Client(conn, config)
	}

	// Closing the connection interrupts the CONNECT request when ctx ends.
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	err = connect(ctx, conn, proxy.User, target)
	if interrupted := !stop(); interrupted {
		err = ctx.Err()
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// connect sends a CONNECT request (RFC 9110, 9.3.6) with the given proxy credentials, which may be nil, and reads the response.
func connect(ctx context.Context, conn net.Conn, user *url.Userinfo, target string) error {
	// SetBasicAuthFromURL turns the URL's credentials into an Authorization header, but a proxy expects them in
	// Proxy-Authorization.
	req := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: target, User: user}, Host: target, Header: http.Header{}}
	outbound.SetBasicAuthFromURL(req)
	req.Header = http.Header{"Proxy-Authorization": req.Header["Authorization"]}
	if err := req.Write(conn); err != nil {
		return err
	}

	// The buffered reader cannot read past the response into tunnelled data, because a TLS server sends nothing before the client
	// does.
	const maxResponseBytes = 64 << 10
	res, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxResponseBytes)), req)
	if err != nil {
		return err
	}
	return outbound.CheckProxyResponse(ctx, nil, req, res)
}
