package outbound

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit/memnet"
)

const roundTrip = 300 * time.Millisecond

// remoteHost is an HTTP/2 server at an IP address. Each response has a header that names the connection which carried the
// request.
type remoteHost struct {
	*httptest.Server
	t      *testing.T
	client *http.Client

	mu     sync.Mutex
	open   map[net.Conn]string
	opened int
	dead   string // requests on this connection get no response
}

type connectionKey struct{}

// startRemoteHost starts a host that delays each response by delay.
func startRemoteHost(t *testing.T, delay time.Duration) *remoteHost {
	h := &remoteHost{t: t, open: map[net.Conn]string{}}
	server := &http.Server{ConnContext: h.accept, ConnState: h.track}
	server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		connection := r.Context().Value(connectionKey{}).(string)
		h.mu.Lock()
		dead := connection == h.dead
		h.mu.Unlock()
		if dead {
			<-r.Context().Done()
		}

		time.Sleep(delay)
		w.Header().Set("Connection-Name", connection)
		if r.URL.Path == "/unready" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	h.Server = &httptest.Server{Listener: memnet.Listen(), EnableHTTP2: true, Config: server}
	h.StartTLS()
	t.Cleanup(h.Close)

	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "example.com"}
	config.RootCAs.AddCert(h.Certificate())
	transport := withoutProxy(config)
	transport.DialContext = memnet.Dial
	h.client = &http.Client{Transport: WrapWithFailover(transport)}
	t.Cleanup(h.client.CloseIdleConnections)
	return h
}

func (h *remoteHost) accept(ctx context.Context, c net.Conn) context.Context {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.opened++
	h.open[c] = string(rune('A' + h.opened))
	return context.WithValue(ctx, connectionKey{}, h.open[c])
}

func (h *remoteHost) track(c net.Conn, state http.ConnState) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if state == http.StateClosed {
		delete(h.open, c)
	}
}

// get sends a request, and returns the name of the connection that carried it, or "" if it failed.
func (h *remoteHost) get(ctx context.Context, path string) string {
	request, _ := http.NewRequestWithContext(ctx, http.MethodGet, h.URL+path, nil)
	answer, err := h.client.Do(request)
	if err != nil {
		return ""
	}
	defer answer.Body.Close()
	return answer.Header.Get("Connection-Name")
}

// wantConnections sends n concurrent requests, and checks how many connections are open afterwards.
func (h *remoteHost) wantConnections(n, want int) {
	h.t.Helper()
	var requests sync.WaitGroup
	for range n {
		requests.Go(func() { h.get(h.t.Context(), "/") })
		synctest.Wait()
	}
	requests.Wait()
	synctest.Wait()

	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.open) != want {
		h.t.Errorf("after %d requests at a time: got %d open connections, want %d", n, len(h.open), want)
	}
}

func TestDistantHostGetsMoreConnectionsUnderLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := startRemoteHost(t, roundTrip)
		h.wantConnections(spreadLoad, 1)
		h.wantConnections(spreadLoad+3, 4)
		h.wantConnections(4*laneLoad, 4)
		h.wantConnections(3*maxLanes, maxLanes)

		// A trickle of requests keeps only one connection alive.
		for range 100 {
			h.get(t.Context(), "/")
			time.Sleep(time.Second)
		}
		h.wantConnections(spreadLoad, 1)

		time.Sleep(2 * time.Minute)
		h.wantConnections(0, 0)
	})
}

func TestNearbyHostGetsOneConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := startRemoteHost(t, time.Millisecond)
		h.wantConnections(1, 1)
		h.wantConnections(maxLanes, 1)
	})
}

func TestSmallRequestDoesNotShareConnectionWithBulkRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := startRemoteHost(t, roundTrip)
		large := make(chan string)
		go func() { large <- h.get(WithLargeResponseHint(t.Context(), LargeResponseHint{Weight: 64}), "/") }()
		synctest.Wait()

		if small := h.get(t.Context(), "/"); small == <-large {
			t.Errorf("both requests have used the connection %q", small)
		}
	})
}

// On a link that large responses have saturated, opening a new connection would take seconds.
func TestLargeResponsesLeaveOneConnectionForSmallOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := startRemoteHost(t, roundTrip)
		smallBeside := func(large int) string {
			var requests sync.WaitGroup
			defer requests.Wait()
			for range large {
				requests.Go(func() { h.get(WithLargeResponseHint(t.Context(), LargeResponseHint{Weight: 64, Spread: true}), "/") })
				synctest.Wait()
			}
			return h.get(t.Context(), "/")
		}

		first := smallBeside(1)
		if second := smallBeside(4); second == "" || second != first {
			t.Errorf("got the connection %q, want still %q", second, first)
		}
	})
}

// A timeout may mean that a NAT has dropped the connection, so the client reconnects. A 503 does not make it reconnect.
func TestClientReconnectsAfterTimeoutButNotAfter503(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := startRemoteHost(t, roundTrip)
		first := h.get(t.Context(), "/unready")
		if second := h.get(t.Context(), "/"); second != first {
			t.Errorf("after a 503: got the connection %q, want still %q", second, first)
		}

		h.mu.Lock()
		h.dead = first
		h.mu.Unlock()
		for i, wantAnswer := range []bool{false, true} {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			if got := h.get(ctx, "/"); (got != "") != wantAnswer {
				t.Errorf("request %d: got the connection %q, want an answer: %t", i, got, wantAnswer)
			}
			cancel()
		}
	})
}
