// Package requestlog adds request IDs to a server's responses, and logs slow and failed requests.
//
// It writes no access log, which would record who looked up which passport. A line contains the route pattern, but never the
// path, the query or the client's address.
//
// A handler can add details through the functions that take its http.ResponseWriter. Only the handler's own goroutine may call
// them.
package requestlog

import (
	"cmp"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

// slowAfter is the threshold for logging a request as slow, measured until the response headers are written.
const slowAfter = time.Second

// Handler wraps next to add request IDs and logging. If an outer Handler already covers the request, the wrapper just calls next.
func Handler(next http.Handler, log *slog.Logger) http.Handler {
	return &handler{next: next, log: log, started: time.Now()}
}

type handler struct {
	next    http.Handler
	log     *slog.Logger
	started time.Time // the reference time for the now method

	slowLines        LogRateLimiter
	unavailableLines LogRateLimiter
}

// now returns the time since h.started. It reads only the monotonic clock, which costs half as much as time.Now.
func (h *handler) now() time.Duration { return time.Since(h.started) }

func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if find(w) != nil {
		h.next.ServeHTTP(w, r)
		return
	}

	// Responses are not pooled, because a handler's timer may set a deadline after the handler has returned. If the response had
	// been reused by then, that deadline would apply to another client's connection.
	res := &response{ResponseWriter: w, handler: h, request: r, began: h.now()}
	if r.ContentLength != 0 {
		res.timeBody()
	}

	h.next.ServeHTTP(res, res.request)
	res.begin(http.StatusOK) // the handler may have written nothing
}

// The method report logs the request if the request failed or was slow. It is called when the response headers are written.
func (h *handler) report(res *response, status int) {
	if res.skipped {
		return
	}

	took := res.duration()
	failed := status >= http.StatusInternalServerError && !res.claimed
	switch {
	case failed && status == http.StatusInternalServerError:
		h.log.Error("request failed", res.fields(status, took)...)
	case failed && !res.isProbe() && res.request.Context().Err() == nil:
		h.unavailableLines.Log(h.log, LogLevelForOutage(res), "request not answered", res.fields(status, took)...)
	case took >= slowAfter && !res.slowExpected:
		h.slowLines.Log(h.log, slog.LevelWarn, "slow request", res.fields(status, took)...)
	}
}

// isProbe reports whether the request is a readiness probe, for which 503 is a normal response and not a failure.
func (res *response) isProbe() bool { return res.route == wire.PathReady }

func (res *response) fields(status int, took time.Duration) []any {
	fields := []any{
		"route", cmp.Or(res.route, res.request.Pattern, "other"),
		"method", fmt.Sprintf("%.10s", res.request.Method),
		"status", status,
		"duration", took.Round(time.Millisecond),
		"request_id", res.requestID(),
	}
	if res.reason != "" {
		fields = append(fields, "reason", res.reason)
	}
	return fields
}
