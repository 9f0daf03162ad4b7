// Package retrywindow decides whether a failed row of a list is retried. The retry time counts once for each server and outage, so a
// list survives a short outage, and a dead server delays it only once.
package retrywindow

import (
	"sync"
	"time"
)

// forgetAfter is how long an outage is remembered, beyond the retry time, if nothing confirms it.
const forgetAfter = time.Minute

// Windows tracks the outages of servers, which keys of type K name. It is safe for concurrent use.
type Windows[K comparable] struct {
	retry time.Duration

	mu      sync.Mutex
	outages map[K]outage
}

// outage has the times of the first and the latest failure.
type outage struct{ first, latest time.Time }

// New returns Windows in which each outage is retried for this long.
func New[K comparable](retry time.Duration) *Windows[K] {
	return &Windows[K]{retry: retry, outages: map[K]outage{}}
}

// Failed records a failure, and reports whether to try again after the wait that the server has asked for.
//
// The last try may come after the retry time. A resolver repeats a failure for up to a quarter of the outage's duration, in whole
// seconds, so only such a try shows whether the outage has ended in time.
func (w *Windows[K]) Failed(key K, wait time.Duration) (again bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	now := time.Now()
	o, ok := w.current(key)
	if !ok {
		o.first = now
	}
	o.latest = now
	w.outages[key] = o

	left := w.retry - now.Sub(o.first)
	return left > 0 && wait-left <= w.retry/4+2*time.Second
}

// Succeeded ends the outage of a server.
func (w *Windows[K]) Succeeded(key K) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.outages, key)
}

// Exhausted reports whether a server has still failed after its retry time.
func (w *Windows[K]) Exhausted(key K) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	o, ok := w.current(key)
	return ok && o.latest.Sub(o.first) >= w.retry
}

// current returns the outage of a server. The caller holds w.mu.
func (w *Windows[K]) current(key K) (_ outage, ok bool) {
	o, ok := w.outages[key]
	return o, ok && time.Since(o.latest)-w.retry <= forgetAfter
}
