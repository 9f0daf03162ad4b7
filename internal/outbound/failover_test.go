package outbound

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit/memnet"
)

// replica is a test server at one of the addresses of example.com.
type replica struct {
	*httptest.Server
	unready     atomic.Bool
	hangs       atomic.Bool
	off         atomic.Bool // dials hang, as if the machine were switched off
	connections atomic.Int64
}

// startReplicas starts three servers in memory. LookupHost returns their addresses in order.
func startReplicas(t *testing.T, http2 bool) (all []*replica, config *tls.Config) {
	var addresses []string
	for range 3 {
		r := new(replica)
		r.Server = &httptest.Server{Listener: memnet.Listen(), EnableHTTP2: http2, Config: &http.Server{Handler: r}}
		r.StartTLS()
		t.Cleanup(r.Close)
		all = append(all, r)
		addresses = append(addresses, r.Listener.Addr().String())
	}

	originalDial := Dial
	originalLookup := LookupHost
	t.Cleanup(func() {
		Dial = originalDial
		LookupHost = originalLookup
	})

	LookupHost = func(context.Context, *net.Resolver, string, string) ([]string, error) { return addresses, nil }
	Dial = func(d *net.Dialer, ctx context.Context, network, address string) (net.Conn, error) {
		if d.Control != nil && d.Control(network, address, nil) != nil {
			return nil, errors.New("the address is not allowed")
		}
		r := all[slices.Index(addresses, address)]
		if r.off.Load() {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		r.connections.Add(1)
		return memnet.Dial(ctx, network, address)
	}

	config = &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AddCert(all[0].Certificate())
	return all, config
}

func (r *replica) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	switch {
	case r.hangs.Load():
		<-request.Context().Done()
	case r.unready.Load():
		w.WriteHeader(http.StatusServiceUnavailable)
	case request.URL.Path == "/stream":
		w.(http.Flusher).Flush()
		time.Sleep(time.Second)
		fmt.Fprint(w, "the end")
	}
}

func withoutProxy(config *tls.Config) *http.Transport {
	t := NewTransport(config)
	t.Proxy = nil
	return t
}

// expectStatuses sends one request for each of the statuses, and checks that the response has that status. A status of 0 means
// that the request must fail.
func expectStatuses(t *testing.T, c *http.Client, statuses ...int) {
	t.Helper()
	for i, want := range statuses {
		got := 0
		answer, err := c.Get("https://example.com/")
		if err == nil {
			got = answer.StatusCode
			answer.Body.Close()
		}
		if got != want {
			t.Errorf("request %d: got %d, %v, want %d", i, got, err, want)
		}
	}
}

// After a 503, the next request goes to the host's next address. A response that is under way is not cut off.
func TestFailoverMovesToNextAddressAfter503(t *testing.T) {
	for _, http2 := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			all, config := startReplicas(t, http2)
			c := &http.Client{Transport: WrapWithFailover(withoutProxy(config))}
			defer c.CloseIdleConnections()
			stream, err := c.Get("https://example.com/stream")
			if err != nil {
				t.Fatal(err)
			}
			defer stream.Body.Close()

			all[0].unready.Store(true)
			all[1].unready.Store(true)
			expectStatuses(t, c, 503, 503, 200, 200)
			if text, err := io.ReadAll(stream.Body); string(text) != "the end" {
				t.Errorf("the request under way got %q, %v, want its whole body", text, err)
			}

			// While all addresses are unready, the client does not reconnect for each request.
			all[2].unready.Store(true)
			expectStatuses(t, c, 503, 503)
			before := all[0].connections.Load()
			expectStatuses(t, c, 503, 503, 503, 503)
			if got := all[0].connections.Load(); got != before {
				t.Errorf("after four more 503s: got %d connections, want still %d", got, before)
			}

			// Once reconnectAfter has passed, one more 503 makes the client move to the address that has recovered.
			all[1].unready.Store(false)
			time.Sleep(reconnectAfter)
			expectStatuses(t, c, 503, 200)
		})
	}
}

func TestFailoverSkipsUnresponsiveAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, config := startReplicas(t, false)
		transport := withoutProxy(config)
		transport.DisableKeepAlives = true
		c := &http.Client{Transport: WrapWithFailover(transport), Timeout: 2 * time.Second}

		all[0].off.Store(true)
		all[1].off.Store(true)
		expectStatuses(t, c, 200, 200)

		// The only reachable address must stay in use even after it has returned a 503.
		all[2].unready.Store(true)
		expectStatuses(t, c, 503)
		all[2].unready.Store(false)
		expectStatuses(t, c, 200)

		all[2].off.Store(true)
		all[0].off.Store(false)
		expectStatuses(t, c, 200)
	})
}

// The first address takes 5 s to connect, and the others refuse. DialAny tries the others in the meantime, alternating IPv6 and
// IPv4, without abandoning the first.
func TestDialAnyTriesOtherAddressesWhileFirstIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tried []string
		addresses := []string{"[::1]:1", "[::1]:2", "[::1]:3", "127.0.0.1:4"}
		_, err := DialAny(t.Context(), addresses, func(ctx context.Context, address string) (net.Conn, error) {
			if address != addresses[0] {
				tried = append(tried, address)
				return nil, syscall.ECONNREFUSED
			}
			time.Sleep(5 * time.Second)
			conn, _ := net.Pipe()
			return conn, ctx.Err()
		})

		want := []string{"127.0.0.1:4", "[::1]:2", "[::1]:3"}
		if err != nil || !slices.Equal(tried, want) {
			t.Errorf("got %v after trying %v, want the slow connection, after %v", err, tried, want)
		}
	})
}

// The dialer allows only the first address. The client must keep getting 503 from that address, although the other two are ready.
func TestFailoverSkipsAddressesThatDialerRejects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, config := startReplicas(t, false)
		transport := withoutProxy(config)
		transport.DialContext = NewDialContextFunc(&net.Dialer{Control: func(_, address string, _ syscall.RawConn) error {
			if address != all[0].Listener.Addr().String() {
				return errors.New("private")
			}
			return nil
		}})

		c := &http.Client{Transport: WrapWithFailover(transport)}
		defer c.CloseIdleConnections()

		all[0].unready.Store(true)
		expectStatuses(t, c, 503, 503)
	})
}

func TestTransportReloadsChangedRootCAs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, trusting := startReplicas(t, true)
		config := trusting
		build := func(c *tls.Config) http.RoundTripper { return withoutProxy(c) }
		c := &http.Client{Transport: NewReloadingTransport(func() *tls.Config { return config }, build)}
		defer c.CloseIdleConnections()
		expectStatuses(t, c, 200)

		// With no trusted CA the request must fail, instead of reusing the open connection.
		config = &tls.Config{RootCAs: x509.NewCertPool()}
		expectStatuses(t, c, 0)

		config = trusting
		expectStatuses(t, c, 200)
	})
}
