package outbound

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// avoidFor is how long new connections prefer a host's other addresses after one address fails.
	avoidFor = time.Minute

	// If an address that has already failed fails again, the host's pool is replaced only if the pool is at least reconnectAfter
	// old. Without this delay, an overloaded server would get a new TLS handshake for each 503.
	reconnectAfter = 5 * time.Second

	// Untrusted parties choose some of the hosts, so the failure history is bounded.
	maxFailedHosts     = 256
	maxFailedAddresses = 8
)

// WrapWithFailover returns a failover transport, which moves away from a failing address. A plain http.Transport keeps its
// connections after a 503, so it would never try a host's other addresses, or notice a DNS change. t must dial with
// NewDialContextFunc or DialAny.
//
// A host gets a new connection pool after a 502, 503 or 504, after a request without a response, and after a call to
// MarkResponseFromWrongServer. Only later requests use the new pool: requests in progress are not disturbed, and none is retried.
// If the host is an IP address, there is no other machine to try. Its pool is then replaced only after a request without a
// response, because a NAT may have dropped the connection.
//
// A pool spreads the requests to a distant host over several connections: see spread.go.
func WrapWithFailover(t *http.Transport) http.RoundTripper {
	return &failoverTransport{shared: &pool{transport: newSpreader(t)}, proxy: t.Proxy, pools: map[string]*pool{}, spares: map[string]*pool{}}
}

type failoverTransport struct {
	shared *pool                                 // for the hosts that have not failed
	proxy  func(*http.Request) (*url.URL, error) // may be nil

	mu     sync.Mutex
	pools  map[string]*pool // by URL.Host
	spares map[string]*pool // by URL.Host: see hedge.go
}

// pool is a connection pool, with the addresses that failed before it was created. Its fields are immutable.
type pool struct {
	transport *spreadingTransport
	created   time.Time
	failed    []string // IP:PORT addresses, with the most recent failure last
}

// avoided returns the addresses that a new connection should avoid.
func (p *pool) avoided() []string {
	if time.Since(p.created) > avoidFor {
		return nil
	}
	return p.failed
}

// trip is the state of one round trip. It is stored in the request's context, where the dialer and MarkResponseFromWrongServer find it.
type trip struct {
	failover *failoverTransport
	host     string
	pool     *pool
	began    time.Time
	avoided  []string // see pool.avoided

	dialled   atomic.Pointer[string] // the address of a new connection, set even if its TLS handshake fails
	connected atomic.Pointer[string] // the address of the connection that carries the request
	awaiting  atomic.Pointer[error]  // see SetTimeoutCause
	tunnelled atomic.Bool            // the proxy has responded to CONNECT
}

type tripKey struct{}

func (f *failoverTransport) newTrip(host string, p *pool) *trip {
	return &trip{failover: f, host: host, pool: p, began: time.Now(), avoided: p.avoided()}
}

// tripOf returns the trip in ctx, or an empty trip if the request does not use a failover transport.
func tripOf(ctx context.Context) *trip {
	if t, ok := ctx.Value(tripKey{}).(*trip); ok {
		return t
	}
	return new(trip)
}

// address returns the IP:PORT that the trip has reached, or "".
func (t *trip) address() string { return *cmp.Or(t.connected.Load(), t.dialled.Load(), new("")) }

func (f *failoverTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	t, original := f.begin(r)
	ctx := context.WithValue(r.Context(), tripKey{}, t)
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(c httptrace.GotConnInfo) { t.connected.Store(new(c.Conn.RemoteAddr().String())) },
	})

	answer, err := t.pool.transport.RoundTrip(r.WithContext(ctx))
	if needsNewPool(r, answer, err) {
		t.replacePool()
	}
	if err != nil {
		return nil, t.explain(r, err)
	}

	if original != nil && IsSuccessfulAPIResponse(answer) && original.poolIsSilent() {
		f.install(t.host, original.pool, t.pool)
	}
	return answer, nil
}

// IsSuccessfulAPIResponse reports whether a response looks like a successful API response. It returns false for an HTML page,
// which shows that some other server has answered.
func IsSuccessfulAPIResponse(response *http.Response) bool {
	isPage := strings.HasPrefix(response.Header.Get("Content-Type"), "text/html")
	return response.StatusCode < http.StatusMultipleChoices && !isPage
}

// MarkResponseFromWrongServer records that a response came from the wrong server, for example from a host's former IP address.
// With a failover transport, later requests resolve the host name again, and prefer the host's other addresses.
func MarkResponseFromWrongServer(response *http.Response) {
	if r := response.Request; r != nil && !isOneMachine(r.URL.Hostname()) {
		tripOf(r.Context()).replacePool()
	}
}

// needsNewPool reports whether a round trip's result suggests that new connections would do better.
func needsNewPool(r *http.Request, answer *http.Response, err error) bool {
	if err != nil {
		return timedOut(r) || !errors.Is(err, context.Canceled)
	}

	unavailable := answer.StatusCode >= http.StatusBadGateway && answer.StatusCode <= http.StatusGatewayTimeout
	return unavailable && !isOneMachine(r.URL.Hostname())
}

// timedOut reports whether r's deadline has expired. It checks the context, because HTTP/2 does not report the cause of a
// cancellation.
func timedOut(r *http.Request) bool {
	return errors.Is(context.Cause(r.Context()), context.DeadlineExceeded)
}

func (f *failoverTransport) current(host string) *pool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.poolOf(host)
}

// poolOf returns the current pool of a host. The caller holds f.mu.
func (f *failoverTransport) poolOf(host string) *pool { return cmp.Or(f.pools[host], f.shared) }

// replacePool gives the host a new pool, because the trip's address has failed.
func (t *trip) replacePool() {
	address := t.address()
	if address == "" {
		return
	}

	failedJustNow := slices.Contains(t.pool.failed, address) && time.Since(t.pool.created) < reconnectAfter
	if !failedJustNow {
		t.failover.install(t.host, t.pool, t.failover.newPool(t.pool, address))
	}
}

// newPool returns a pool that avoids the given addresses, in addition to the addresses that the old pool avoids.
func (f *failoverTransport) newPool(old *pool, addresses ...string) *pool {
	failed := slices.Clone(old.avoided())
	for _, address := range addresses {
		failed = slices.DeleteFunc(failed, func(other string) bool { return other == address })
		failed = append(failed, address)
	}

	failed = failed[max(0, len(failed)-maxFailedAddresses):]
	return &pool{transport: f.shared.transport.clone(), created: time.Now(), failed: failed}
}

// install calls swap, and closes the idle connections of the pool that this makes obsolete.
func (f *failoverTransport) install(host string, old, next *pool) {
	if unused := f.swap(host, old, next); unused != nil {
		unused.transport.CloseIdleConnections() // busy connections close later, at their idle timeout
	}
}

// swap replaces the host's pool "old" with "next", unless another request has already replaced "old". It returns the pool that
// was displaced or evicted, or nil.
func (f *failoverTransport) swap(host string, old, next *pool) (unused *pool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.poolOf(host) != old {
		return nil
	}

	unused = f.pools[host]
	if unused == nil && len(f.pools) >= maxFailedHosts {
		for other := range f.pools { // evict an arbitrary host
			unused = f.pools[other]
			delete(f.pools, other)
			break
		}
	}
	f.pools[host] = next
	if f.spares[host] == next {
		delete(f.spares, host)
	}
	return unused
}

// CloseIdleConnections lets http.Client.CloseIdleConnections reach every pool.
func (f *failoverTransport) CloseIdleConnections() {
	f.mu.Lock()
	pools := slices.Collect(maps.Values(f.pools))
	pools = slices.AppendSeq(pools, maps.Values(f.spares))
	f.mu.Unlock()

	for _, p := range append(pools, f.shared) {
		p.transport.CloseIdleConnections()
	}
}
