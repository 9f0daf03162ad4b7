package requestlog

import (
	"log/slog"
	"net/http"
)

// The functions in this file let a handler annotate its request for the server log. Call them before writing the headers. They do
// nothing if the request did not pass through Handler.

// ID returns the request ID and adds it to the response. It generates an ID if the client did not send a valid one.
func ID(w http.ResponseWriter) string {
	if res := find(w); res != nil {
		return res.requestID()
	}
	return ""
}

// SuppressFailureLog returns the request ID, and tells Handler not to log the request's failure, because the caller logs it.
func SuppressFailureLog(w http.ResponseWriter) string {
	if res := find(w); res != nil {
		res.claimed = true
	}
	return ID(w)
}

// LogUnansweredRequest logs "request not answered" with the caller's fields. It shares the rate limit that Handler uses for that
// line.
func LogUnansweredRequest(w http.ResponseWriter, log *slog.Logger, level slog.Level, keysAndValues ...any) {
	limit := new(LogRateLimiter)
	if res := find(w); res != nil {
		limit = &res.handler.unavailableLines
	}
	limit.Log(log, level, "request not answered", keysAndValues...)
}

// SetPlannedOutageDetector registers isPlanned, which reports whether the server is deliberately out of service, as during
// shutdown. While isPlanned returns true, a 503 is logged at INFO instead of WARN. isPlanned is called only if there is a line to
// write.
func SetPlannedOutageDetector(w http.ResponseWriter, isPlanned func() bool) {
	if res := find(w); res != nil {
		res.isPlanned = isPlanned
	}
}

// LogLevelForOutage returns the log level for a 502 or 503: INFO during a planned outage (see SetPlannedOutageDetector),
// otherwise WARN.
func LogLevelForOutage(w http.ResponseWriter) slog.Level {
	if res := find(w); res != nil && res.isPlanned != nil && res.isPlanned() {
		return slog.LevelInfo
	}
	return slog.LevelWarn
}

// SetRoute sets the route name to log, which must contain no data from the request. The default is the http.ServeMux pattern.
func SetRoute(w http.ResponseWriter, route string) {
	if res := find(w); res != nil {
		res.route = route
	}
}

// SetFailureReason sets the failure reason to log. It must be a fixed string that identifies no passport or client.
func SetFailureReason(w http.ResponseWriter, reason string) {
	if res := find(w); res != nil {
		res.reason = reason
	}
}

// SuppressSlowRequestLog exempts the request from being logged as slow. Use it for uploads, and for waits that the client requested.
func SuppressSlowRequestLog(w http.ResponseWriter) {
	if res := find(w); res != nil {
		res.slowExpected = true
	}
}

// SkipLogging excludes the request from logging. Use it if the request is expected to fail, or the caller logs every request with
// its duration.
func SkipLogging(w http.ResponseWriter) {
	if res := find(w); res != nil {
		res.skipped = true
	}
}
