package outbound

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"
)

// This file sends the hedges (extra copies) of a stalled request over different connections. Hedges use a spare pool, so the
// host's regular connections are left alone as long as they work. The spare pool replaces the regular pool only if a hedge
// succeeds, and no request in the regular pool has succeeded in the meantime.

type hedgesKey struct{}

// hedges records the round trips of one hedged request.
type hedges struct {
	mu    sync.Mutex
	trips []*trip
}

// WithHedging returns the context for a request that may be sent several times at once. With a failover transport, each hedge
// avoids the original request's connection and address.
func WithHedging(ctx context.Context) context.Context {
	return context.WithValue(ctx, hedgesKey{}, new(hedges))
}

// begin chooses a pool for r, and returns r's trip. If r is a hedge, "original" is the first attempt's trip.
func (f *failoverTransport) begin(r *http.Request) (t, original *trip) {
	host := r.URL.Host
	c, ok := r.Context().Value(hedgesKey{}).(*hedges)
	if !ok {
		return f.newTrip(host, f.current(host)), nil
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	earlier := slices.DeleteFunc(slices.Clone(c.trips), func(t *trip) bool { return t.host != host })
	if len(earlier) == 0 {
		t = f.newTrip(host, f.current(host))
	} else {
		original = earlier[0]
		t = f.newTrip(host, f.poolForHedge(host, earlier))
	}
	c.trips = append(c.trips, t)
	return t, original
}

// poolForHedge returns the host's current pool if no earlier attempt has used it. Otherwise it returns a spare pool, and creates
// a new one if the existing spare is old or has stalled too.
func (f *failoverTransport) poolForHedge(host string, earlier []*trip) *pool {
	f.mu.Lock()
	defer f.mu.Unlock()

	current := f.poolOf(host)
	if !slices.ContainsFunc(earlier, func(t *trip) bool { return t.pool == current }) {
		return current
	}

	spare := f.spares[host]
	suspect := slices.ContainsFunc(earlier, func(t *trip) bool { return t.pool == spare && t.poolIsSilent() })
	if spare != nil && !suspect && time.Since(spare.created) <= avoidFor {
		return spare
	}

	// The connections of the dropped pools close at their idle timeout.
	if len(f.spares) >= maxFailedHosts {
		clear(f.spares)
	}
	var addresses []string
	for _, t := range earlier {
		addresses = append(addresses, t.address())
	}
	f.spares[host] = f.newPool(current, addresses...)
	return f.spares[host]
}

// poolIsSilent reports whether no request to the host has succeeded in the trip's pool since the trip began.
func (t *trip) poolIsSilent() bool { return !t.pool.transport.lastSuccess(t.host).After(t.began) }
