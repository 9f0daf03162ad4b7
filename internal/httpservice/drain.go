package httpservice

import (
	"context"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/timeutil"
)

// ErrStopping is the readiness error of a draining server.
var ErrStopping = cause.Stopping.Errorf("the server is shutting down")

// ShutdownDrain is the first phase of a graceful shutdown. The server fails its readiness probe but keeps serving, so that load
// balancers remove it before its port closes. The zero value is not draining. A ShutdownDrain is safe for concurrent use.
type ShutdownDrain struct{ begun atomic.Bool }

// Run begins to drain. It returns after shutdownDelay, or when ctx is done.
func (d *ShutdownDrain) Run(ctx context.Context, shutdownDelay time.Duration, log *slog.Logger) {
	d.begun.Store(true)
	if shutdownDelay == 0 {
		return
	}

	log.Info("draining: /readyz fails, and the port closes after the delay", "shutdown_delay", shutdownDelay)
	timeutil.Sleep(ctx, shutdownDelay)
}

// HasBegun reports whether Run was called. The server must then report ErrStopping.
func (d *ShutdownDrain) HasBegun() bool { return d.begun.Load() }

// Handler wraps next. Once the drain has begun, the wrapper closes each HTTP/1 connection after its next response, because a TCP
// load balancer cannot move an open connection to another server. If the connection stayed open, the client might send a request
// just as this server stops. HTTP/2 solves this problem with GOAWAY.
//
// Handler does not use http.Server.SetKeepAlivesEnabled, because that method closes idle connections at once, which can also lose
// a request.
func (d *ShutdownDrain) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if d.HasBegun() && r.ProtoMajor == 1 {
			w.Header().Set("Connection", "close")
		}
		next.ServeHTTP(w, r)
	})
}

// Err returns ErrStopping once the drain has begun.
func (d *ShutdownDrain) Err() error {
	if d.HasBegun() {
		return ErrStopping
	}
	return nil
}
