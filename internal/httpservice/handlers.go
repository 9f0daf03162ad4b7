package httpservice

import (
	"net/http"
	"sync"
)

// HandlerTracker tracks running request handlers, so that shutdown can wait for them. http.Server.Close closes the connections
// but leaves the handlers running. If a handler read from the state database after the database was closed, the process would
// crash.
type HandlerTracker struct {
	running sync.RWMutex // each handler holds a read lock while it runs
	over    bool         // set by Shutdown; guarded by the "running" lock
}

// RunUnlessShutDown calls the "handle" callback and returns true. After Shutdown, it skips the callback and returns false.
func (h *HandlerTracker) RunUnlessShutDown(handle func()) bool {
	h.running.RLock()
	defer h.running.RUnlock()
	if h.over {
		return false
	}
	handle()
	return true
}

// Track wraps next so that each request goes through RunUnlessShutDown.
func (h *HandlerTracker) Track(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !h.RunUnlessShutDown(func() { next.ServeHTTP(w, r) }) {
			panic(http.ErrAbortHandler) // a plain return would send an empty 200 response
		}
	})
}

// Shutdown waits for running handlers, and rejects new ones. It needs no timeout, because a handler whose connection is closed
// waits at most wire.MaxWait for the cluster. A slow disk can also delay a handler, but a timeout would not help: closing the
// state database would be just as slow.
func (h *HandlerTracker) Shutdown() {
	h.running.Lock()
	defer h.running.Unlock()
	h.over = true
}

// HasRunningHandlers reports whether any handler is running.
func (h *HandlerTracker) HasRunningHandlers() bool {
	if !h.running.TryLock() {
		return true
	}
	h.running.Unlock()
	return false
}
