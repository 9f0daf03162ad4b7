package fetch

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/outbound"
)

// When a host has several addresses, the transport skips an address that hangs, and avoids one that has responded with 503. The
// second case relies on the first case's 503. The test replaces outbound.LookupHost, so it does not run in parallel.
func TestProxiedTransportAvoidsFailingAddresses(t *testing.T) {
	serve := func(status int) string {
		server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		t.Cleanup(server.Close)
		return server.Listener.Addr().String()
	}

	unresponsive := serve(http.StatusOK)
	unready := serve(http.StatusServiceUnavailable)
	healthy := serve(http.StatusOK)

	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host == unresponsive {
			<-r.Context().Done()
			return
		}

		back, err := net.Dial("tcp", r.Host)
		if err != nil {
			t.Errorf("the proxy cannot reach its server: %v", err)
			return
		}
		splice(w, back)
	}))
	defer proxy.Close()

	var addresses []string
	original := outbound.LookupHost
	defer func() { outbound.LookupHost = original }()
	outbound.LookupHost = func(context.Context, *net.Resolver, string, string) ([]string, error) { return addresses, nil }

	client := http.Client{Transport: newTransport(route{
		direct:   &net.Dialer{Control: func(string, string, syscall.RawConn) error { return nil }},
		config:   proxy.Client().Transport.(*http.Transport).TLSClientConfig,
		proxyFor: http.ProxyURL(&url.URL{Scheme: "https", Host: proxy.Listener.Addr().String()}),
		proxied:  true,
	})}
	defer client.CloseIdleConnections()

	cases := []struct {
		name      string
		addresses []string
		want      int
	}{
		{"the first address is switched off", []string{unresponsive, unready}, http.StatusServiceUnavailable},
		{"the first address has answered 503", []string{unready, healthy}, http.StatusOK},
	}

	for _, step := range cases {
		addresses = step.addresses
		answer, err := client.Get("https://example.com/") // httptest's certificate covers this name
		if err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		answer.Body.Close()
		if answer.StatusCode != step.want {
			t.Errorf("%s: status %d, want %d", step.name, answer.StatusCode, step.want)
		}
	}
}

// splice accepts a CONNECT request, and passes bytes in both directions until one side closes.
func splice(w http.ResponseWriter, back net.Conn) {
	front, _, _ := http.NewResponseController(w).Hijack()
	defer front.Close()
	_, _ = io.WriteString(front, "HTTP/1.1 200 OK\r\n\r\n")

	go func() {
		defer back.Close()
		_, _ = io.Copy(back, front)
	}()
	_, _ = io.Copy(front, back)
}
