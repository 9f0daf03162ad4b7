package outbound

import (
	"context"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

// reachedBy sends a request, and returns the response and the address that it came from. The response is nil after an error.
func reachedBy(ctx context.Context, transport http.RoundTripper) (_ *http.Response, address string) {
	r, _ := http.NewRequestWithContext(ctx, http.MethodGet, "https://example.com/", nil)
	response, err := transport.RoundTrip(r)
	if err != nil {
		return nil, ""
	}
	response.Body.Close()
	return response, tripOf(response.Request.Context()).address()
}

func TestConnectionPoolIsReplacedOnlyIfStalled(t *testing.T) {
	for _, othersSucceed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			all, config := startReplicas(t, true)
			transport := WrapWithFailover(withoutProxy(config))
			defer CloseIdleConnections(transport)
			_, first := reachedBy(t.Context(), transport)

			ctx, cancel := context.WithCancel(WithHedging(t.Context()))
			all[0].hangs.Store(true)
			go reachedBy(ctx, transport)
			time.Sleep(time.Second)
			all[0].hangs.Store(false)
			if othersSucceed {
				reachedBy(t.Context(), transport)
			}

			if response, address := reachedBy(ctx, transport); response == nil || address == first {
				t.Errorf("the hedge has reached %q, want another address than the original", address)
			}
			cancel()
			synctest.Wait()

			_, later := reachedBy(t.Context(), transport)
			if stayed := later == first; stayed != othersSucceed {
				t.Errorf("other requests succeed: %t, but later ones stay at the first address: %t", othersSucceed, stayed)
			}
			if n := all[0].connections.Load() + all[1].connections.Load(); n != 2 {
				t.Errorf("got %d connections, want one for the original, and one for the hedge", n)
			}
		})
	}
}

func TestFailoverLeavesAddressMarkedAsWrongServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, config := startReplicas(t, true)
		transport := WrapWithFailover(withoutProxy(config))
		defer CloseIdleConnections(transport)

		response, first := reachedBy(t.Context(), transport)
		MarkResponseFromWrongServer(response)
		if response, next := reachedBy(t.Context(), transport); response == nil || next == first {
			t.Errorf("the next request has reached %q, want another address than %s", next, first)
		}
	})
}

// If the first DNS server is dead, the system resolver waits 5 s. The dial timeout for untrusted URLs is also 5 s, so it must not
// include the DNS lookup.
func TestSlowDNSDoesNotUseUpDialTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		startReplicas(t, true)
		quick := LookupHost
		LookupHost = func(ctx context.Context, r *net.Resolver, host, port string) ([]string, error) {
			if !timeutil.Sleep(ctx, 5100*time.Millisecond) {
				return nil, ctx.Err()
			}
			return quick(ctx, r, host, port)
		}

		conn, err := NewDialContextFunc(&net.Dialer{Timeout: 5 * time.Second})(t.Context(), "tcp", "example.com:443")
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
	})
}
