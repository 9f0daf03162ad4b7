package fetch

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"syscall"
	"testing"

	"code.dny.dev/ssrf"
)

// newProxy starts a CONNECT proxy that requires the login anna:s3cr3t. It sends each requested host to the channel, and always
// connects to the given server.
func newProxy(t *testing.T, server *httptest.Server, asked chan<- string) *url.URL {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked <- r.Host
		if r.Header.Get("Proxy-Authorization") != "Basic YW5uYTpzM2NyM3Q=" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}

		back, err := net.Dial("tcp", server.Listener.Addr().String())
		if err != nil {
			t.Errorf("the proxy cannot reach its server: %v", err)
			return
		}
		splice(w, back)
	}))
	t.Cleanup(proxy.Close)
	return &url.URL{Scheme: "http", Host: proxy.Listener.Addr().String()}
}

// The transport uses a proxy only if route.proxied is set. It resolves the name itself, and asks the proxy only for a public
// address. In each test case, example.com resolves to the "address" field. wantConnect is the target of CONNECT, or "" for none.
func TestProxyIsAskedOnlyForPublicAddresses(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	config := &tls.Config{RootCAs: server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs}

	const public = "93.184.215.14" // never dialled; only sent to the test proxy
	cases := map[string]struct {
		proxied                                 bool
		address, password, wantConnect, wantErr string
	}{
		"a public address":  {proxied: true, address: public, password: "s3cr3t", wantConnect: public + ":443"},
		"a private address": {proxied: true, address: "10.0.0.1", password: "s3cr3t", wantErr: ssrf.ErrProhibitedIP.Error()},
		"loopback":          {proxied: true, address: "127.0.0.1", password: "s3cr3t", wantErr: ssrf.ErrProhibitedIP.Error()},
		"a wrong password": {
			proxied:     true,
			address:     public,
			password:    "s3cr3t2",
			wantConnect: public + ":443",
			wantErr:     "status 407",
		},
		"no choice": {proxied: false, address: public, password: "s3cr3t", wantErr: "only with --proxy-all"},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			asked := make(chan string, 8)
			proxy := newProxy(t, server, asked)
			proxy.User = url.UserPassword("anna", c.password)
			d := newDialer()
			guard := d.Control

			d.Control = func(network, address string, socket syscall.RawConn) error {
				if socket != nil {
					return errors.New("the test makes no direct connection")
				}
				return guard(network, address, nil)
			}

			d.Resolver = &net.Resolver{
				PreferGo: true,
				Dial: func(context.Context, string, string) (net.Conn, error) {
					ours, theirs := net.Pipe()
					go serveDNSAnswer(theirs, netip.MustParseAddr(c.address))
					return ours, nil
				},
			}

			client := http.Client{Transport: newTransport(route{
				direct:   d,
				config:   config,
				proxyFor: http.ProxyURL(proxy),
				proxied:  c.proxied,
			})}
			defer client.CloseIdleConnections()

			res, err := client.Get("https://example.com/") // httptest's certificate covers this name
			if err == nil {
				res.Body.Close()
			}
			if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("got error %v, want %q", err, c.wantErr)
			}
			if err != nil && strings.Contains(err.Error(), "s3cr3t") {
				t.Errorf("the error shows the password: %v", err)
			}

			got := ""
			if len(asked) > 0 {
				got = <-asked
			}
			if got != c.wantConnect {
				t.Errorf("the proxy was asked for %q, want %q", got, c.wantConnect)
			}
		})
	}
}

// With byName, the proxy gets the host's name, so no local DNS is needed. Literal private addresses and plain HTTP are still
// refused. wantConnect is the target of CONNECT, or "" for none.
func TestProxyResolvesHostNamesOnlyIfConfigured(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	config := &tls.Config{RootCAs: server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs}

	cases := map[string]struct {
		byName, direct            bool
		url, wantConnect, wantErr string
	}{
		"by name":            {byName: true, direct: false, url: "https://example.com/", wantConnect: "example.com:443"},
		"by address":         {byName: false, direct: false, url: "https://example.com/", wantErr: "--proxy-by-name"},
		"a private address":  {byName: true, direct: false, url: server.URL, wantErr: ssrf.ErrProhibitedIP.Error()},
		"a host in NO_PROXY": {byName: true, direct: true, url: server.URL, wantErr: ssrf.ErrProhibitedIP.Error()},
		"plain http":         {byName: true, direct: false, url: "http://example.com/", wantErr: ErrNotHTTPS.Error()},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			asked := make(chan string, 8)
			proxy := newProxy(t, server, asked)
			d := newDialer()
			proxy.User = url.UserPassword("anna", "s3cr3t")
			if c.direct {
				proxy = nil
			}

			d.Resolver = &net.Resolver{
				PreferGo: true,
				Dial: func(context.Context, string, string) (net.Conn, error) {
					return nil, errors.New("this machine has no DNS")
				},
			}

			transport := newTransport(route{
				direct:   d,
				config:   config,
				proxyFor: http.ProxyURL(proxy),
				proxied:  true,
				byName:   c.byName,
			})

			client := http.Client{Transport: transport}
			defer client.CloseIdleConnections()
			res, err := client.Get(c.url)
			if err == nil {
				res.Body.Close()
			}
			if (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("got %v, want %q", err, c.wantErr)
			}

			close(asked)
			if got := <-asked; got != c.wantConnect {
				t.Errorf("the proxy was asked for %q, want %q", got, c.wantConnect)
			}
		})
	}
}
