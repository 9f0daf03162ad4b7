package lookup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/httpheader"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file turns the errors of handlers into responses and log lines.

// InvalidRequestf returns an error of kind Invalid, which means that the request is at fault.
func InvalidRequestf(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}

// httpError is an error with an HTTP status that no registry.Kind maps to, such as 405 or 415. The optional fields "header" and
// "value" define a response header that tells the client what the server accepts.
type httpError struct {
	problem wire.Problem
	header  string
	value   string
}

func (e *httpError) Error() string { return e.problem.Detail }

// Unwrap returns registry.Invalid, because the request is at fault and not this server.
func (e *httpError) Unwrap() error { return registry.Invalid }

// NewRouteNotFoundError returns a 404 error for a route that this server does not offer. detail says where to go instead.
func NewRouteNotFoundError(detail string) error {
	return &httpError{problem: wire.BlankProblem(http.StatusNotFound, detail)}
}

// panicError is a recovered panic. Its fields are logged, but never sent to the client.
type panicError struct {
	value any
	stack []byte
}

func (p *panicError) Error() string { return fmt.Sprintf("panic: %v", p.value) }

// recoverAsError stores a panic in *err. Call it with defer. It re-raises http.ErrAbortHandler, which net/http handles.
func recoverAsError(err *error) {
	if p := recover(); p != nil {
		if p == http.ErrAbortHandler {
			panic(p)
		}
		*err = NewPanicError(p)
	}
}

// NewPanicError wraps the value of a panic. Call it in the deferred function that recovers, where the stack is still that of
// the panic.
func NewPanicError(panicValue any) error {
	return &panicError{value: panicValue, stack: debug.Stack()}
}

// The method fail is the Echo framework's error handler. It receives only Echo's own errors, for requests that match no route.
func (s *Server) fail(c *echo.Context, err error) {
	rt := &Route{name: "none"}
	if status := echo.StatusCode(err); status != 0 {
		switch status {
		case http.StatusMethodNotAllowed:
			allow, _ := c.Get(echo.ContextKeyHeaderAllow).(string)
			detail := "method " + c.Request().Method + ": expected one of " + allow
			err = &httpError{problem: wire.BlankProblem(status, detail), header: "Allow", value: allow}
		case http.StatusNotFound:
			err = notFound(c)
		}
	}

	s.reply(c, rt, err)
	s.metrics.requests.WithLabelValues(rt.name, strconv.Itoa(ResponseOf(c).Status)).Inc()
}

type errorResponse struct {
	status      int
	contentType string
	body        []byte
	retryAfter  int64
	// retryStream, if set, replaces the body and is sent with status 200. It is an empty event stream that says when to retry.
	// The status must be 200 because a browser's EventSource never reconnects after an error status.
	retryStream []byte
}

// reply sends err as a problem document, or as a DID Resolution error. A server error is logged with the request ID, which is
// also sent to the client. A client error is only counted in the metrics, because its text may quote the client's input.
func (s *Server) reply(c *echo.Context, rt *Route, err error) {
	out := s.errorResponseFor(c, err)
	switch out.status {
	case http.StatusInternalServerError, http.StatusBadGateway, http.StatusServiceUnavailable:
		s.logFailure(c, rt, out.status, err)
	}
	if ResponseOf(c).Committed {
		// The response has already begun, so the only way to tell the client that it is incomplete is to abort the connection.
		panic(http.ErrAbortHandler)
	}

	h := c.Response().Header()
	// Error responses have no freshness headers, with two exceptions. A 404 keeps the headers that its handler has set, because a
	// "not found" result can be stale too. A retryStream response has freshness headers, like any other event stream.
	var at FreshnessHeaders
	if out.status == http.StatusNotFound {
		at = FreshnessHeaders{Index: h["Dcann-Index"], Staleness: h["Dcann-Staleness"], Sealed: h[wire.HeaderSealed], stale: h[wire.HeaderStale]}
	}
	if out.retryStream != nil {
		out = errorResponse{status: http.StatusOK, contentType: wire.TypeEventStream, body: out.retryStream}
		at = s.resolves.records.AsOf()
	}

	// Drop the headers that the handler has set for a successful response. Keep Connection, which a server sets while it is
	// stopping.
	maps.DeleteFunc(h, func(name string, _ []string) bool { return name != "Connection" })
	if rt.Vary != nil {
		h["Vary"] = rt.Vary
	}
	SetCommonHeaders(h)
	if at.Staleness != nil {
		at.SetHeaders(h)
	}
	h["Cache-Control"] = ValueNoStore
	if out.body != nil {
		h["Content-Type"] = []string{out.contentType}
		h["Content-Length"] = []string{strconv.Itoa(len(out.body))}
	}
	if out.retryAfter > 0 {
		h["Retry-After"] = []string{strconv.FormatInt(out.retryAfter, 10)}
	}
	if he, ok := errors.AsType[*httpError](err); ok && he.header != "" {
		h[he.header] = []string{he.value}
	}
	bodyUnread := out.status == http.StatusRequestEntityTooLarge || out.status == http.StatusRequestTimeout || c.Get(ContextKeyUnreadBody) != nil
	if bodyUnread {
		// Close the connection, so that the server need not read the rest of the body.
		h["Connection"] = []string{"close"}
	}

	// Renew the write deadline, which may have expired during a long batch. Set a read deadline too, because net/http may
	// drain the rest of the body. The errors are ignored: in tests there is no connection.
	control := http.NewResponseController(ResponseOf(c).ResponseWriter)
	_ = control.SetReadDeadline(time.Now().Add(wire.HeaderTimeout))
	_ = control.SetWriteDeadline(time.Now().Add(s.config.WriteTimeout))
	c.Response().WriteHeader(out.status)
	_, _ = c.Response().Write(out.body)
}

func (s *Server) errorResponseFor(c *echo.Context, err error) errorResponse {
	if re, ok := errors.AsType[*resolutionError](err); ok {
		contentType, body, err := re.render()
		if err == nil {
			return errorResponse{status: re.code.Status(), contentType: contentType, body: body}
		}
	}

	problem := s.problem(err)
	if problem.Status == http.StatusNotModified {
		return errorResponse{status: problem.Status}
	}
	if problem.Status >= 500 {
		problem.Instance = instance(RequestID(c))
	}

	body, encErr := wire.Encode(problemBody(c, problem))
	if encErr != nil { // fails only for invalid UTF-8, which no message should contain
		body = []byte(`{"type":"about:blank","title":"Internal Server Error","status":500}`)
	}
	out := errorResponse{status: problem.Status, contentType: wire.TypeProblem, body: body, retryAfter: problem.RetryAfter}
	if s.options.RetryStream != nil {
		out.retryStream = s.options.RetryStream(c.Request(), problem)
	}
	return out
}

func (s *Resources) problem(err error) wire.Problem {
	if he, ok := errors.AsType[*httpError](err); ok {
		p := he.problem
		p.Cause = string(cause.Of(err))
		return p
	}
	_, hasKind := errors.AsType[*registry.Error](err)
	if !hasKind && (errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)) {
		err = registry.Errorf(registry.Unavailable, "the request timed out")
	}

	p := wire.ProblemOf(err)
	if p.Status == http.StatusMisdirectedRequest && s.config.Endpoints != nil {
		p.Endpoints = s.config.Endpoints(p.Country)
	}
	if p.Status == http.StatusServiceUnavailable && p.RetryAfter == 0 {
		p.RetryAfter = 1 // a 503 always carries Retry-After
	}
	return p
}

// logFailure logs a server error. A 500 is always logged. A 502 or 503 is logged here only if Options.LogUnanswered is set.
// Otherwise package requestlog logs the request, without the error's text. Either way, lines for 502 and 503 are rate-limited. A
// failed readiness probe is logged at most once a minute.
func (s *Server) logFailure(c *echo.Context, rt *Route, status int, err error) {
	w := ResponseOf(c).ResponseWriter
	if status != http.StatusInternalServerError && !s.options.LogUnanswered {
		requestlog.SetFailureReason(w, cmp.Or(errtext.PublicCause(err), string(registry.KindOf(err))))
		return
	}

	args := append([]any{"route", rt.name, "method", c.Request().Method, "status", status}, failureAttrs(requestlog.SuppressFailureLog(w), err)...)
	switch {
	case status == http.StatusInternalServerError: // status 500 means a bug, so log it even if the client has disconnected
		s.Log.Error("request failed", args...)
	case c.Request().Context().Err() != nil: // log nothing, because the client may have disconnected
	case rt.name == wire.PathReady:
		if wait := s.unreadyLines.Take(limit.ClientSource{}, 1, time.Now()); wait == 0 {
			s.Log.Log(context.Background(), requestlog.LogLevelForOutage(w), "not ready", args...)
		}
	default:
		requestlog.LogUnansweredRequest(w, s.Log, s.unansweredLevel(w, err), args...)
	}
}

// unansweredLevel returns the log level for a 502 or 503.
func (s *Server) unansweredLevel(w http.ResponseWriter, err error) slog.Level {
	if s.options.IsRoutine != nil && s.options.IsRoutine(err) {
		return slog.LevelInfo
	}
	return requestlog.LogLevelForOutage(w)
}

// failureAttrs returns the log attributes of an error: the request's ID, the error, and the stack of a panic.
func failureAttrs(requestID string, err error) []any {
	args := []any{"request_id", requestID, "error", errtext.TextWithPrivateDetails(err)}
	if p, ok := errors.AsType[*panicError](err); ok {
		args = append(args, "stack", string(p.stack))
	}
	return args
}

// ProblemForBatchLine returns the problem document for one failed line of a batch. An internal error is logged with the request
// ID, which the problem document also carries. The server log must never contain a record's DID.
func (s *Resources) ProblemForBatchLine(requestID string, err error) wire.Problem {
	problem := s.problem(err)
	if problem.Status == http.StatusInternalServerError {
		s.Log.Error("an operation in a batch request failed", failureAttrs(requestID, err)...)
		problem.Instance = instance(requestID)
	}
	return problem
}

// instance returns the value of a problem document's "instance" member for a request ID.
func instance(requestID string) string { return httpheader.RequestURNPrefix + requestID }

// ContextKeyUnreadBody is the echo.Context key that a handler sets if it did not read the whole request body.
const ContextKeyUnreadBody = "unread"

// RequestID returns the ID of the request. It generates one at the first call, because most requests need none.
func RequestID(c *echo.Context) string { return requestlog.ID(ResponseOf(c).ResponseWriter) }
