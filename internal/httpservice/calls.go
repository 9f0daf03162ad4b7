package httpservice

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/wire"
)

// AdminRequestLogMessage is the log message for every request to the admin socket.
const AdminRequestLogMessage = "operator's call"

// The variable polled lists the read-only paths that monitoring systems poll.
var polled = []string{wire.PathLive, wire.PathReady, wire.PathMetrics}

// LogAdminRequests makes s log each admin request when it ends, with the caller, the method and path, and the outcome. Health
// probes and metrics scrapes are logged only if the caller is unauthorised. Queries, headers and bodies can hold secrets, so they
// are not logged: a handler adds safe details with AddLogAttrs. Call LogAdminRequests before s starts serving.
//
// LogAdminRequests also removes the read and write timeouts, because an admin request may run for any length of time.
func LogAdminRequests(s *http.Server, log *slog.Logger) {
	s.ReadTimeout = 0
	s.WriteTimeout = 0
	s.Handler = requestlog.Handler(&adminLogHandler{next: s.Handler, log: log}, log)
	s.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		return context.WithValue(ctx, callerKey{}, callerOf(c))
	}
}

// AddLogAttrs adds key-value pairs to an admin request's log line. Only the handler's goroutine may call it.
func AddLogAttrs(r *http.Request, keysAndValues ...any) {
	if c, ok := r.Context().Value(callKey{}).(*adminCallRecorder); ok {
		c.notes = append(c.notes, keysAndValues...)
	}
}

// MarkRequestFailed records why an admin request failed. The request is logged as failed even if status 200 was already sent.
// Only the first error is kept. A handler can therefore record a brief error for the log, and then return a more detailed one to
// the operator.
func MarkRequestFailed(r *http.Request, err error) {
	if c, ok := r.Context().Value(callKey{}).(*adminCallRecorder); ok && c.failure == nil {
		c.failure = err
	}
}

// MarkRequestStillWaiting makes the server log an admin request as "waiting", rather than as failed. Call it if the request ended
// before the event that it was waiting for, so that the client will repeat it.
func MarkRequestStillWaiting(r *http.Request) {
	if c, ok := r.Context().Value(callKey{}).(*adminCallRecorder); ok {
		c.waiting = true
	}
}

// MarkRequestUnauthorised records that an admin request was rejected because the caller is not the operator.
func MarkRequestUnauthorised(r *http.Request) {
	if c, ok := r.Context().Value(callKey{}).(*adminCallRecorder); ok {
		c.stranger = true
	}
}

type (
	callerKey struct{} // context key for the log attributes that identify the caller
	callKey   struct{} // context key for a request's *call
)

// callerOf returns log attributes that identify a connection's peer.
func callerOf(c net.Conn) []any {
	if socket, ok := c.(*net.UnixConn); ok {
		return peerOf(socket)
	}
	return []any{"from", c.RemoteAddr().String()}
}

// adminCallRecorder wraps an admin request's ResponseWriter, and collects the details for the request's log line.
type adminCallRecorder struct {
	http.ResponseWriter
	status   int
	notes    []any
	failure  error
	waiting  bool
	stranger bool
}

func (c *adminCallRecorder) Unwrap() http.ResponseWriter { return c.ResponseWriter }

func (c *adminCallRecorder) WriteHeader(status int) {
	c.status = status
	c.ResponseWriter.WriteHeader(status)
}

// outcome returns a request's outcome and the level at which to log it. The argument "returned" is false if the handler aborted
// the connection.
func (c *adminCallRecorder) outcome(returned bool) (string, slog.Level) {
	switch {
	case c.waiting:
		return "waiting", slog.LevelInfo
	case c.status >= 400 && c.status < 500:
		return "refused", slog.LevelWarn
	case c.status >= 500 || c.failure != nil || !returned:
		return "failed", slog.LevelError
	}
	return "done", slog.LevelInfo
}

type adminLogHandler struct {
	next http.Handler
	log  *slog.Logger

	// strangers limits the rate of log lines about unauthorised requests. Without it, any local user could flood the log with
	// such requests, and push out the lines about the operator's requests.
	strangers requestlog.LogRateLimiter
}

func (l *adminLogHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := &adminCallRecorder{ResponseWriter: w, status: http.StatusOK}
	began := time.Now()
	returned := false
	isPolled := r.Method == http.MethodGet && slices.Contains(polled, r.URL.Path)
	if !isPolled {
		requestlog.SkipLogging(w)
	}

	defer func() {
		if !c.stranger && isPolled {
			return
		}

		caller, _ := r.Context().Value(callerKey{}).([]any)
		outcome, level := c.outcome(returned)
		args := slices.Concat(caller, []any{"call", fmt.Sprintf("%.10s %.100s", r.Method, r.URL.Path)}, c.notes,
			[]any{"outcome", outcome, "status", c.status, "took", time.Since(began)})
		if c.status >= http.StatusInternalServerError {
			args = append(args, "request_id", requestlog.ID(w))
		}
		if c.failure != nil {
			args = append(args, "error", c.failure)
		}
		if c.stranger {
			l.strangers.Log(l.log, level, AdminRequestLogMessage, args...)
			return
		}
		l.log.Log(r.Context(), level, AdminRequestLogMessage, args...)
	}()

	l.next.ServeHTTP(c, r.WithContext(context.WithValue(r.Context(), callKey{}, c)))
	returned = true
}
