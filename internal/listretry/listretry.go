// Package listretry decides whether a failed row of a list is retried. The retry time counts once for each server and outage, so a
// list survives a short outage, and a dead server delays it only once.
package listretry

import (
	"maps"
	"sync"
	"time"
)

// forgetAfter is how long an outage is remembered, beyond the retry time, if nothing confirms it.
const forgetAfter = time.Minute

// UnknownWait is the wait of a failure that a resolver may repeat without saying for how long.
const UnknownWait time.Duration = -1

// Windows tracks the outages of servers, and of single items on them. It is safe for concurrent use.
type Windows struct {
	retry time.Duration

	mu      sync.Mutex
	servers map[string]outage
	items   map[string]outage // so that an item that always fails is not retried after each success of its server
}

// outage has the times of the first and the latest failure.
type outage struct{ first, latest time.Time }

// New returns Windows in which each outage is retried for this long.
func New(retry time.Duration) *Windows {
	return &Windows{retry: retry, servers: map[string]outage{}, items: map[string]outage{}}
}

// Failed records a failure, and reports whether to try again after the wait that the server has asked for.
func (w *Windows) Failed(server, item string, wait time.Duration) (again bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.hasExpired(w.servers[server]) {
		maps.DeleteFunc(w.items, func(_ string, o outage) bool { return w.hasExpired(o) })
	}
	w.servers[server] = w.prolonged(w.servers[server])
	if !w.allows(w.servers[server], wait) {
		return false
	}

	w.items[item] = w.prolonged(w.items[item])
	return w.allows(w.items[item], wait)
}

// Succeeded ends the outages of a server and of an item. Either may be empty.
func (w *Windows) Succeeded(server, item string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.servers, server)
	delete(w.items, item)
}

// Exhausted returns the servers that have still failed after their retry time.
func (w *Windows) Exhausted() (servers []string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for server, o := range w.servers {
		if !w.hasExpired(o) && o.latest.Sub(o.first) >= w.retry {
			servers = append(servers, server)
		}
	}
	return servers
}

// allows reports whether an outage has time left for another try.
//
// The last try may come after the retry time. A resolver repeats a failure for up to a quarter of the outage's duration, in whole
// seconds, so only such a try shows whether the outage has ended in time.
func (w *Windows) allows(o outage, wait time.Duration) bool {
	left := w.retry - time.Since(o.first)
	grace := w.retry/4 + 2*time.Second
	if wait == UnknownWait {
		return w.retry > 0 && left > -grace
	}
	return left > 0 && wait-left <= grace
}

func (w *Windows) prolonged(o outage) outage {
	now := time.Now()
	if w.hasExpired(o) {
		o.first = now
	}
	o.latest = now
	return o
}

// hasExpired is also true for the zero outage.
func (w *Windows) hasExpired(o outage) bool {
	return o.latest.IsZero() || time.Since(o.latest)-w.retry > forgetAfter
}
