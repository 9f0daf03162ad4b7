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
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit/memnet"
)

// replica is one address of the name example.com.
type replica struct {
	*httptest.Server
	unready     atomic.Bool
	connections atomic.Int64
}

// startReplicas starts three servers in memory. Dial tries them in their order, as a net.Dialer does with a DNS answer.
func startReplicas(t *testing.T, http2 bool) (all []*replica, config *tls.Config) {
	for range 3 {
		r := new(replica)
		r.Server = &httptest.Server{Listener: memnet.Listen(), EnableHTTP2: http2, Config: &http.Server{Handler: r}}
		r.StartTLS()
		t.Cleanup(r.Close)
		all = append(all, r)
	}

	original := Dial
	t.Cleanup(func() { Dial = original })
	Dial = func(d *net.Dialer, ctx context.Context, network, _ string) (net.Conn, error) {
		for _, r := range all {
			address := r.Listener.Addr().String()
			if d.Control == nil || d.Control(network, address, nil) == nil {
				r.connections.Add(1)
				return memnet.Dial(ctx, network, address)
			}
		}
		return nil, errors.New("no address is allowed")
	}

	config = &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AddCert(all[0].Certificate())
	return all, config
}

func (r *replica) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	switch {
	case r.unready.Load():
		w.WriteHeader(http.StatusServiceUnavailable)
	case request.URL.Path == "/stream":
		w.(http.Flusher).Flush()
		time.Sleep(time.Second)
		fmt.Fprint(w, "the end")
	}
}

func withoutProxy(config *tls.Config) *http.Transport {
	t := New(config)
	t.Proxy = nil
	return t
}

// expectStatuses makes one request for each status. 0 stands for an error.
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
			t.Errorf("request %d: %d, %v: expected %d", i, got, err, want)
		}
	}
}

func TestFailoverFindsTheReadyAddress(t *testing.T) {
	for _, http2 := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			all, config := startReplicas(t, http2)
			c := &http.Client{Transport: Failover(withoutProxy(config))}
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
				t.Errorf("the request under way got %q, %v", text, err)
			}

			all[2].unready.Store(true)
			expectStatuses(t, c, 503, 503)
			before := all[0].connections.Load()
			expectStatuses(t, c, 503, 503, 503, 503)
			if all[0].connections.Load() != before {
				t.Error("each 503 makes a connection")
			}

			all[1].unready.Store(false)
			time.Sleep(reconnectAfter)
			expectStatuses(t, c, 503, 200)
		})
	}
}

func TestFailoverKeepsTheDialersGuard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, config := startReplicas(t, false)
		transport := withoutProxy(config)
		transport.DialContext = Using(&net.Dialer{Control: func(_, address string, _ syscall.RawConn) error {
			if address != all[0].Listener.Addr().String() {
				return errors.New("private")
			}
			return nil
		}})
		c := &http.Client{Transport: Failover(transport)}
		defer c.CloseIdleConnections()

		all[0].unready.Store(true)
		expectStatuses(t, c, 503, 503)
	})
}

func TestReloadingFollowsTheAuthorities(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, trusting := startReplicas(t, true)
		config := trusting
		build := func(c *tls.Config) http.RoundTripper { return withoutProxy(c) }
		c := &http.Client{Transport: Reloading(func() *tls.Config { return config }, build)}
		defer c.CloseIdleConnections()
		expectStatuses(t, c, 200)

		config = &tls.Config{RootCAs: x509.NewCertPool()}
		expectStatuses(t, c, 0)

		config = trusting
		expectStatuses(t, c, 200)
	})
}
