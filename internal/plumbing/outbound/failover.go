package outbound

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/http/httptrace"
	"slices"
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
// After status 502, 503 or 504, or a connection that gave no answer, later requests to that host use a new pool of connections.
// An IP address leads to no other machine, so there only a missing answer counts: a NAT may have forgotten the connection.
// Requests under way are not disturbed, and none is repeated. t must dial with Using or DialAny.
//
// A pool spreads the requests to a distant host over several connections: see spread.go.
func Failover(t *http.Transport) http.RoundTripper {
	return &failover{shared: &pool{transport: newSpreader(t)}, pools: map[string]*pool{}}
}

type failover struct {
	shared *pool // for the hosts that have not failed

	mu    sync.Mutex
	pools map[string]*pool // by URL.Host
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

// dialState is what a request shares with DialAny, through its context.
type dialState struct {
	avoided []string               // see pool.avoided
	dialled atomic.Pointer[string] // the address of a new connection, also if its TLS handshake fails
}

type dialStateKey struct{}

func (f *failover) RoundTrip(r *http.Request) (*http.Response, error) {
	f.mu.Lock()
	used := f.poolOf(r.URL.Host)
	f.mu.Unlock()

	var connected atomic.Pointer[string]
	state := &dialState{avoided: used.avoided()}
	ctx := context.WithValue(r.Context(), dialStateKey{}, state)
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(c httptrace.GotConnInfo) { connected.Store(new(c.Conn.RemoteAddr().String())) },
	})

	answer, err := used.transport.RoundTrip(r.WithContext(ctx))
	address := cmp.Or(connected.Load(), state.dialled.Load())
	if address != nil && needsNewPool(r, answer, err) {
		f.replace(r.URL.Host, used, *address)
	}
	return answer, err
}

// needsNewPool reports whether new connections may do better than the one that has given this result.
func needsNewPool(r *http.Request, answer *http.Response, err error) bool {
	if err != nil {
		timedOut := errors.Is(context.Cause(r.Context()), context.DeadlineExceeded) // HTTP/2 does not report a cancellation's cause
		return timedOut || !errors.Is(err, context.Canceled)
	}

	unavailable := answer.StatusCode >= http.StatusBadGateway && answer.StatusCode <= http.StatusGatewayTimeout
	return unavailable && !isOneMachine(r.URL.Hostname())
}

// poolOf returns the current pool of a host. The caller holds f.mu.
func (f *failover) poolOf(host string) *pool { return cmp.Or(f.pools[host], f.shared) }

// replace gives a host a new pool, because address has failed in old.
func (f *failover) replace(host string, old *pool, address string) {
	if slices.Contains(old.failed, address) && time.Since(old.created) < reconnectAfter {
		return
	}

	failed := slices.DeleteFunc(slices.Clone(old.avoided()), func(other string) bool { return other == address })
	failed = append(failed, address)
	if len(failed) > maxFailedAddresses {
		failed = failed[1:]
	}

	next := &pool{transport: f.shared.transport.clone(), created: time.Now(), failed: failed}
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
	return unused
}

// CloseIdleConnections is called by the method of http.Client with that name.
func (f *failover) CloseIdleConnections() {
	f.mu.Lock()
	pools := slices.Collect(maps.Values(f.pools))
	f.mu.Unlock()

	for _, p := range append(pools, f.shared) {
		p.transport.CloseIdleConnections()
	}
}
