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
	avoidFor = time.Minute // how long after a failure new connections prefer the host's other addresses

	// An overloaded server must not get new TLS handshakes for each 503. So an address that fails again causes a new pool only
	// after this time.
	reconnectAfter = 5 * time.Second

	// Strangers choose some of the hosts, so the memory has limits.
	maxFailedHosts     = 256
	maxFailedAddresses = 8
)

// Failover returns a transport that moves away from a failing address. An http.Transport keeps its connections after a 503, so
// it would never try a name's other addresses, or see a new DNS answer.
//
// After status 502, 503 or 504, a connection that gave no answer, or Reject, later requests to that host use a new connection pool.
// An IP address leads to no other machine, so there only a missing answer counts: a NAT may have forgotten the connection.
// Requests under way are not disturbed, and none is repeated. t must dial with Using or DialAny.
//
// A pool spreads the requests to a distant host over several connections: see spread.go.
func Failover(t *http.Transport) http.RoundTripper {
	return &failover{shared: &pool{transport: newSpreader(t)}, proxy: t.Proxy, pools: map[string]*pool{}, spares: map[string]*pool{}}
}

type failover struct {
	shared *pool                                 // for the hosts that have not failed
	proxy  func(*http.Request) (*url.URL, error) // may be nil

	mu     sync.Mutex
	pools  map[string]*pool // by URL.Host
	spares map[string]*pool // by URL.Host: see hedge.go
}

// pool is a set of connections. Its fields do not change.
type pool struct {
	transport *spreader
	created   time.Time
	failed    []string // IP:PORT, the latest failure last
}

// avoided returns the addresses that a new connection should avoid.
func (p *pool) avoided() []string {
	if time.Since(p.created) > avoidFor {
		return nil
	}
	return p.failed
}

// trip is one round trip. It is in the request's context, where its dial and Reject find it.
type trip struct {
	failover *failover
	host     string
	pool     *pool
	began    time.Time
	avoided  []string // see pool.avoided

	dialled   atomic.Pointer[string] // the address of a new connection, also if its TLS handshake fails
	connected atomic.Pointer[string] // the address of the connection that carries the request
	awaiting  atomic.Pointer[error]  // see Awaiting
	tunnelled atomic.Bool            // the proxy has responded to CONNECT
}

type tripKey struct{}

func (f *failover) newTrip(host string, p *pool) *trip {
	return &trip{failover: f, host: host, pool: p, began: time.Now(), avoided: p.avoided()}
}

// tripOf returns an empty trip for a request that is not under Failover.
func tripOf(ctx context.Context) *trip {
	if t, ok := ctx.Value(tripKey{}).(*trip); ok {
		return t
	}
	return new(trip)
}

// address returns the IP:PORT that the trip has reached, or "".
func (t *trip) address() string { return *cmp.Or(t.connected.Load(), t.dialled.Load(), new("")) }

func (f *failover) RoundTrip(r *http.Request) (*http.Response, error) {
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

	if original != nil && Succeeded(answer) && original.poolIsSilent() {
		f.install(t.host, original.pool, t.pool)
	}
	return answer, nil
}

// Succeeded reports whether a response looks like the success of an API call. A web page comes from some other server.
func Succeeded(answer *http.Response) bool {
	isPage := strings.HasPrefix(answer.Header.Get("Content-Type"), "text/html")
	return answer.StatusCode < http.StatusMultipleChoices && !isPage
}

// Reject reports that a response has come from another server than the intended one, as from a name's former address. Under
// Failover, later requests resolve the name again, and prefer its other addresses.
func Reject(answer *http.Response) {
	if r := answer.Request; r != nil && !isOneMachine(r.URL.Hostname()) {
		tripOf(r.Context()).replacePool()
	}
}

// needsNewPool reports whether new connections may do better than the one that has given this result.
func needsNewPool(r *http.Request, answer *http.Response, err error) bool {
	if err != nil {
		return timedOut(r) || !errors.Is(err, context.Canceled)
	}

	unavailable := answer.StatusCode >= http.StatusBadGateway && answer.StatusCode <= http.StatusGatewayTimeout
	return unavailable && !isOneMachine(r.URL.Hostname())
}

// timedOut looks at the context, because HTTP/2 does not report the cause of a cancellation.
func timedOut(r *http.Request) bool {
	return errors.Is(context.Cause(r.Context()), context.DeadlineExceeded)
}

func (f *failover) current(host string) *pool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.poolOf(host)
}

// poolOf returns the current pool of a host. The caller holds f.mu.
func (f *failover) poolOf(host string) *pool { return cmp.Or(f.pools[host], f.shared) }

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

// newPool returns a pool that avoids these addresses, and those that old avoids.
func (f *failover) newPool(old *pool, addresses ...string) *pool {
	failed := slices.Clone(old.avoided())
	for _, address := range addresses {
		failed = slices.DeleteFunc(failed, func(other string) bool { return other == address })
		failed = append(failed, address)
	}

	failed = failed[max(0, len(failed)-maxFailedAddresses):]
	return &pool{transport: f.shared.transport.clone(), created: time.Now(), failed: failed}
}

// install makes next the pool of a host, in place of old.
func (f *failover) install(host string, old, next *pool) {
	if unused := f.swap(host, old, next); unused != nil {
		unused.transport.CloseIdleConnections() // the busy ones end with their idle timeout
	}
}

// swap installs next, unless another request has replaced old already. It returns the pool that has made room, or nil.
func (f *failover) swap(host string, old, next *pool) (unused *pool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.poolOf(host) != old {
		return nil
	}

	unused = f.pools[host]
	if unused == nil && len(f.pools) >= maxFailedHosts {
		for other := range f.pools { // any one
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

// CloseIdleConnections is called by the method of http.Client with that name.
func (f *failover) CloseIdleConnections() {
	f.mu.Lock()
	pools := slices.Collect(maps.Values(f.pools))
	pools = slices.AppendSeq(pools, maps.Values(f.spares))
	f.mu.Unlock()

	for _, p := range append(pools, f.shared) {
		p.transport.CloseIdleConnections()
	}
}
