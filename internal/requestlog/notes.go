package requestlog

import (
	"log/slog"
	"net/http"
)

// This file has what a handler may say about its request, before it writes the headers. Outside a Handler, the functions do nothing.

// ID returns the ID of the request, which the response then carries. It makes one if the client has sent no valid one.
func ID(w http.ResponseWriter) string {
	if res := find(w); res != nil {
		return res.requestID()
	}
	return ""
}

// Claim is ID for a handler that logs the request's failure itself. Handler then writes no second line for that failure.
func Claim(w http.ResponseWriter) string {
	if res := find(w); res != nil {
		res.claimed = true
	}
	return ID(w)
}

// LogUnanswered writes the line "request not answered" with a handler's own fields, within the rate limit of Handler's line.
func LogUnanswered(w http.ResponseWriter, log *slog.Logger, level slog.Level, fields ...any) {
	limit := new(LineLimit)
	if res := find(w); res != nil {
		limit = &res.handler.unavailableLines
	}
	limit.Log(log, level, "request not answered", fields...)
}

// SetPlanned takes a function that reports whether the server is out of service on purpose, as while it stops. A 503 is then routine.
// isPlanned is called only if there is a line to write.
func SetPlanned(w http.ResponseWriter, isPlanned func() bool) {
	if res := find(w); res != nil {
		res.isPlanned = isPlanned
	}
}

// UnansweredLevel returns the level for a line about a 502 or 503: see SetPlanned.
func UnansweredLevel(w http.ResponseWriter) slog.Level {
	if res := find(w); res != nil && res.isPlanned != nil && res.isPlanned() {
		return slog.LevelInfo
	}
	return slog.LevelWarn
}

// SetRoute names the route, without any part of the request. The default is the pattern of an http.ServeMux.
func SetRoute(w http.ResponseWriter, route string) {
	if res := find(w); res != nil {
		res.route = route
	}
}

// SetReason says why the request has failed, in fixed words that name no passport or client.
func SetReason(w http.ResponseWriter, reason string) {
	if res := find(w); res != nil {
		res.reason = reason
	}
}

// ExpectSlow marks an upload, or a wait that the client has asked for. It is never logged as slow.
func ExpectSlow(w http.ResponseWriter) {
	if res := find(w); res != nil {
		res.slowExpected = true
	}
}

// Skip leaves the request out of the log, because it is expected to fail, or the caller logs every request with its duration.
func Skip(w http.ResponseWriter) {
	if res := find(w); res != nil {
		res.skipped = true
	}
}
