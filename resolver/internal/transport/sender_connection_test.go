package transport

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
)

type connectionKey struct{}

// With HTTP/2, a hedge would by default share the original request's dead connection.
func TestHedgeUsesAnotherConnection(t *testing.T) {
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		var once sync.Once
		var dead any
		server := &httptest.Server{Listener: memnet.Listen(), EnableHTTP2: true, Config: new(http.Server)}
		server.Config.Handler = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			once.Do(func() { dead = r.Context().Value(connectionKey{}) })
			if r.Context().Value(connectionKey{}) == dead {
				<-r.Context().Done()
			}
		})
		server.Config.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, connectionKey{}, c)
		}
		server.StartTLS()
		defer server.Close()

		config := server.Client().Transport.(*http.Transport).TLSClientConfig
		direct := outbound.NewTransport(config)
		direct.Proxy = nil
		direct.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return outbound.DialAny(ctx, []string{server.Listener.Addr().String()}, func(ctx context.Context, address string) (net.Conn, error) {
				return memnet.Dial(ctx, "tcp", address)
			})
		}
		next := outbound.WrapWithFailover(direct)
		defer outbound.CloseIdleConnections(next)

		ctx, cancel := context.WithTimeout(t.Context(), 2*shortestStall)
		defer cancel()
		r, _ := http.NewRequestWithContext(ctx, http.MethodGet, "https://example.com", nil)
		response, err := HedgingTransport{Node: NewCountryState(time.Now).Node("a"), Next: next, MaxBytes: 100}.RoundTrip(r)
		if err != nil {
			t.Fatalf("got %v, want the hedge's response", err)
		}
		response.Body.Close()
	})
}
