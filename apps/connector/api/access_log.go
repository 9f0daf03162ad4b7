package api

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// The rate limit for logging rejected calls of one kind: lines per second, and burst size.
const (
	refusalRate  = 1
	refusalBurst = 60
)

// interrupted is the logged reason for a response that was cut off without a known cause, for example by a disconnect.
const interrupted grant.Reason = "interrupted"

// logID returns the pseudonym of a customer in the access log. It is a hash, because log lines outlive the customer's deletion.
func logID(passport registry.ID) string {
	sum := sha256.Sum256([]byte("customer " + passport))
	return hex.EncodeToString(sum[:16])
}

// refusalKind groups rejected calls for rate limiting, so that a flood of one kind does not suppress the others.
type refusalKind struct {
	application string // empty if the request had no valid secret
	status      int
}

// accessLog writes one line for each call (docs/apps/connector.md, "The access log"). It never logs paths, queries, headers
// or error messages, because they can contain secrets and file names.
type accessLog struct {
	log      *slog.Logger
	refusals *limit.TokenBuckets[refusalKind]
}

func newAccessLog(log *slog.Logger) *accessLog {
	return &accessLog{log: log, refusals: limit.NewTokenBuckets[refusalKind](refusalRate, refusalBurst)}
}

// The method record logs a finished call. The reason is empty if the call succeeded.
func (l *accessLog) record(c *call, reason grant.Reason) {
	status := cmp.Or(c.status, http.StatusOK)
	line := append(c.logged(), "status", status)

	if reason == "" {
		l.write(c, slog.LevelInfo, append(line, "outcome", "done"))
		return
	}

	// A call that failed midway or with a server error may have sent or stored data, so it is always logged.
	if c.begun || status >= http.StatusInternalServerError {
		line = append(line, "outcome", "failed", "reason", string(reason))
		if status >= http.StatusInternalServerError {
			line = append(line, "request_id", requestlog.ID(c.w))
		}
		l.write(c, slog.LevelWarn, line)
		return
	}

	skipped, admitted := l.refusals.AllowLogLine(refusalKind{c.application.ID, status}, time.Now())
	if !admitted {
		return
	}
	line = append(line, "outcome", "refused", "reason", string(reason))
	if skipped > 0 {
		line = append(line, "skipped", skipped)
	}
	l.write(c, slog.LevelWarn, line)
}

func (l *accessLog) write(c *call, level slog.Level, line []any) {
	l.log.Log(c.ctx(), level, "API call", line...)
}

// logged returns the log attributes that identify the caller and the request.
func (c *call) logged() []any {
	line := []any{"from", c.r.RemoteAddr}
	if c.application.ID != "" {
		line = append(line, "application", c.application.ID)
	}

	route := c.r.Pattern
	if route == "/" {
		route = "unknown"
	}
	line = append(line, "route", route)

	if customer, err := registry.ParseID(c.r.PathValue("did")); err == nil {
		line = append(line, "customer", logID(customer))
	}
	return line
}
