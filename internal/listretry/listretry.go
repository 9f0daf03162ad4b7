// Package listretry decides whether to retry a failed item of a list, so that processing the list survives a short outage. During
// an outage, all items on one server share a single retry window. A dead server therefore causes one delay, and not one per item.
package listretry

import (
	"maps"
	"sync"
	"time"
)

// An outage is forgotten once its latest failure is older than the length of the retry window plus forgetAfter.
const forgetAfter = time.Minute

// UnknownWait is a special value for the retryAfter argument of OutageTracker.RecordFailure. Pass it if the failure came from a
// resolver that may have cached the failure, and has not said for how long.
const UnknownWait time.Duration = -1

// OutageTracker tracks the outages of servers, and of single items on them. It is safe for concurrent use.
type OutageTracker struct {
	retry time.Duration

	mu      sync.Mutex
	servers map[string]outage
	// Each failing item also has its own retry window. The success of another item does not reset that window.
	items map[string]outage
}

// outage has the times of the first and the latest failure.
type outage struct{ first, latest time.Time }

// New returns an OutageTracker that allows retries for the given duration in each outage.
func New(retryFor time.Duration) *OutageTracker {
	return &OutageTracker{retry: retryFor, servers: map[string]outage{}, items: map[string]outage{}}
}

// RecordFailure records a failure, and reports whether the caller should retry. retryAfter is the delay that the server has requested.
func (w *OutageTracker) RecordFailure(server, item string, retryAfter time.Duration) (shouldRetry bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.hasExpired(w.servers[server]) {
		maps.DeleteFunc(w.items, func(_ string, o outage) bool { return w.hasExpired(o) })
	}
	w.servers[server] = w.prolonged(w.servers[server])
	if !w.allows(w.servers[server], retryAfter) {
		return false
	}

	w.items[item] = w.prolonged(w.items[item])
	return w.allows(w.items[item], retryAfter)
}

// RecordSuccess ends the outages of a server and of an item. Either may be empty.
func (w *OutageTracker) RecordSuccess(server, item string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.servers, server)
	delete(w.items, item)
}

// AbandonedServers returns the servers that were still failing at the end of their retry window.
func (w *OutageTracker) AbandonedServers() (servers []string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for server, o := range w.servers {
		if !w.hasExpired(o) && o.latest.Sub(o.first) >= w.retry {
			servers = append(servers, server)
		}
	}
	return servers
}

// allows reports whether the caller may try again during the outage o, after the given wait.
//
// The last attempt may come a little after the retry window has ended. A resolver caches a failure for up to a quarter of the
// outage's duration, in whole seconds. If the server recovers near the end of the window, every attempt inside the window might
// get that cached failure.
func (w *OutageTracker) allows(o outage, wait time.Duration) bool {
	left := w.retry - time.Since(o.first)
	grace := w.retry/4 + 2*time.Second
	if wait == UnknownWait {
		return w.retry > 0 && left > -grace
	}
	return left > 0 && wait-left <= grace
}

func (w *OutageTracker) prolonged(o outage) outage {
	now := time.Now()
	if w.hasExpired(o) {
		o.first = now
	}
	o.latest = now
	return o
}

// hasExpired reports whether an outage is old enough to be forgotten. The zero outage has expired.
func (w *OutageTracker) hasExpired(o outage) bool {
	return o.latest.IsZero() || time.Since(o.latest)-w.retry > forgetAfter
}
