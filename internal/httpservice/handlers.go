package httpservice

import (
	"net/http"
	"sync"
)

// Handlers tracks running request handlers, so that shutdown can wait for them. http.Server.Close closes the connections but
// leaves the handlers running, and a handler that read from the closed state database would crash the process.
type Handlers struct {
	running sync.RWMutex // each handler holds it for reading
	over    bool         // guarded by running
}

// Run calls handle and returns true. After Shutdown it returns false and does not call handle.
func (h *Handlers) Run(handle func()) bool {
	h.running.RLock()
	defer h.running.RUnlock()
	if h.over {
		return false
	}
	handle()
	return true
}

// Guard wraps next so that each request goes through Run.
func (h *Handlers) Guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !h.Run(func() { next.ServeHTTP(w, r) }) {
			panic(http.ErrAbortHandler) // otherwise the response would be an empty 200
		}
	})
}

// Shutdown waits for running handlers, and rejects new ones. It needs no timeout. Once a handler's connection is closed, the
// handler waits at most wire.MaxWait for the cluster. A slow disk can delay a handler too, but would delay closing the state
// database just as long.
func (h *Handlers) Shutdown() {
	h.running.Lock()
	defer h.running.Unlock()
	h.over = true
}

// Busy reports whether any handler is running.
func (h *Handlers) Busy() bool {
	if !h.running.TryLock() {
		return true
	}
	h.running.Unlock()
	return false
}
