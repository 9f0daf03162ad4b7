package httpservice

import (
	"net/http"
	"sync"
)

// Handlers waits for running request handlers. http.Server does not: its Close cuts the connections but
// leaves the handlers running. A handler that reads from a closed state would crash the process.
type Handlers struct {
	running sync.RWMutex // each handler holds it for reading
	over    bool         // guarded by running
}

// Run calls handle and returns true. After End it returns false and does not call handle.
func (h *Handlers) Run(handle func()) bool {
	h.running.RLock()
	defer h.running.RUnlock()
	if h.over {
		return false
	}
	handle()
	return true
}

// Guard returns a handler that passes requests to next by way of Run.
func (h *Handlers) Guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !h.Run(func() { next.ServeHTTP(w, r) }) {
			panic(http.ErrAbortHandler) // or the answer would be an empty 200
		}
	})
}

// End waits until no handler runs, and lets no new one begin. It has no timeout. A handler whose connection
// was cut still waits at most wire.MaxWait for the cluster, and for the disk as long as closing the state
// does.
func (h *Handlers) End() {
	h.running.Lock()
	defer h.running.Unlock()
	h.over = true
}

// Busy reports whether a handler runs.
func (h *Handlers) Busy() bool {
	if !h.running.TryLock() {
		return true
	}
	h.running.Unlock()
	return false
}
