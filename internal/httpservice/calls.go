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

// CallMessage is the message of the line that each call at an operator's address gets in the log.
const CallMessage = "operator's call"

// polled are the paths that monitors ask for all the time. They change nothing.
var polled = []string{wire.PathLive, wire.PathReady, wire.PathMetrics}

// LogCalls makes s log each call when it has ended: who made it, what it asked for, and the outcome. Probes and
// scrapes are left out, unless a stranger makes them. Queries, headers and bodies can hold secrets, so a line has
// only what the handler adds with NoteCall. Call LogCalls before s serves.
//
// It also lifts the time limits of a request and its response, because an operator's call may take any time.
func LogCalls(s *http.Server, log *slog.Logger) {
	s.ReadTimeout = 0
	s.WriteTimeout = 0
	s.Handler = requestlog.Handler(&callLog{next: s.Handler, log: log}, log)
	s.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		return context.WithValue(ctx, callerKey{}, callerOf(c))
	}
}

// NoteCall adds keys and values to the line of a call. Only the goroutine of the handler may call it.
func NoteCall(r *http.Request, args ...any) {
	if c, ok := r.Context().Value(callKey{}).(*call); ok {
		c.notes = append(c.notes, args...)
	}
}

// NoteFailure says why a call has failed. It also counts if the answer has begun with status 200. The first
// note stays, so a handler can log less than it tells the operator.
func NoteFailure(r *http.Request, why error) {
	if c, ok := r.Context().Value(callKey{}).(*call); ok && c.failure == nil {
		c.failure = why
	}
}

// NoteWaiting says that the call has ended only because what it waits for has not happened yet. The operator repeats it.
func NoteWaiting(r *http.Request) {
	if c, ok := r.Context().Value(callKey{}).(*call); ok {
		c.waiting = true
	}
}

// NoteStranger says that the caller was refused because it is not the operator.
func NoteStranger(r *http.Request) {
	if c, ok := r.Context().Value(callKey{}).(*call); ok {
		c.stranger = true
	}
}

type (
	callerKey struct{} // the keys and values that name the caller of a connection
	callKey   struct{} // the *call of a request
)

// callerOf returns what the system knows of the other end of a connection.
func callerOf(c net.Conn) []any {
	if socket, ok := c.(*net.UnixConn); ok {
		return peerOf(socket)
	}
	return []any{"from", c.RemoteAddr().String()}
}

// call is the answer to a call, and what is known of it so far.
type call struct {
	http.ResponseWriter
	status   int
	notes    []any
	failure  error
	waiting  bool
	stranger bool
}

func (c *call) Unwrap() http.ResponseWriter { return c.ResponseWriter }

func (c *call) WriteHeader(status int) {
	c.status = status
	c.ResponseWriter.WriteHeader(status)
}

// outcome returns the word for how a call has ended. returned is false if the handler has cut the connection.
func (c *call) outcome(returned bool) (string, slog.Level) {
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

type callLog struct {
	next http.Handler
	log  *slog.Logger

	// Every user of the machine can call as a stranger, and could otherwise push the operator's calls out of the log.
	strangers requestlog.LineLimit
}

func (l *callLog) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := &call{ResponseWriter: w, status: http.StatusOK}
	began := time.Now()
	returned := false
	isPolled := r.Method == http.MethodGet && slices.Contains(polled, r.URL.Path)
	if !isPolled {
		requestlog.Skip(w)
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
			l.strangers.Log(l.log, level, CallMessage, args...)
			return
		}
		l.log.Log(r.Context(), level, CallMessage, args...)
	}()

	l.next.ServeHTTP(c, r.WithContext(context.WithValue(r.Context(), callKey{}, c)))
	returned = true
}
