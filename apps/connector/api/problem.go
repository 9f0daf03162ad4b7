package api

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// The API's own error reasons, in addition to those of gates.
const (
	WrongSecret          grant.Reason = "wrong-secret"
	NoCustomer           grant.Reason = "no-customer"
	NoPermission         grant.Reason = "no-permission"
	CursorExpired        grant.Reason = "old-cursor"
	IdempotencyKeyReused grant.Reason = "key-reused"
	InProgress           grant.Reason = "in-progress"
	OutcomeUnknown       grant.Reason = "outcome-unknown"
)

var statuses = map[grant.Reason]int{
	WrongSecret:          http.StatusUnauthorized,
	NoCustomer:           http.StatusNotFound,
	CursorExpired:        http.StatusGone,
	IdempotencyKeyReused: http.StatusUnprocessableEntity,
	InProgress:           http.StatusConflict,
	OutcomeUnknown:       http.StatusConflict,
	// The gate rejected the company's key. Status 401 would wrongly suggest that the application's secret is invalid.
	vault.Unauthorised: http.StatusForbidden,
}

// ProblemDetails is an error response (RFC 9457).
type ProblemDetails struct {
	Title      string       `json:"title"`
	Status     int          `json:"status"`
	Detail     string       `json:"detail"`
	Reason     grant.Reason `json:"reason"`
	Temporary  bool         `json:"temporary"`           // a retry may succeed without new consent from the customer
	RetryAfter int64        `json:"retryAfter,omitzero"` // seconds
	Cause      string       `json:"cause,omitzero"`      // see grant.Error.CauseCode; empty if Reason is vault.Internal
}

// StreamErrorLinePrefix starts the last line of a record stream that has failed. The rest of the line is a ProblemDetails in JSON,
// followed by "}". No record starts this way.
const StreamErrorLinePrefix = `{"error":`

func (c *call) problem(err error) ProblemDetails {
	p := ProblemDetails{Reason: grant.ReasonOf(err), Detail: err.Error()}
	why := cause.Of(err)
	switch {
	case p.Reason != "":
	case errors.Is(err, customers.ErrNotFound):
		p.Reason = NoCustomer
	case errors.Is(err, customers.ErrBadCursor):
		p.Reason = vault.Invalid
	case errors.Is(err, customers.ErrCursorExpired):
		p.Reason = CursorExpired
	case c.ctx().Err() != nil, errors.Is(err, context.DeadlineExceeded):
		p.Reason = vault.Unreachable
		p.Detail = "no answer came in time: try again later"
		why = why.PickMoreSpecific(cause.Timeout)
	case errors.Is(err, storage.ErrUnavailable), errors.Is(err, storage.ErrFull):
		c.Log.Warn("an API request failed, because the connector's store is full or unavailable",
			"route", c.r.Pattern, "request_id", requestlog.ID(c.w), "error", err)
		p.Reason = vault.Unavailable
		p.Detail = "the connector's store is full or does not answer: try again later"
		if errors.Is(err, storage.ErrFull) {
			why = why.PickMoreSpecific(cause.DiskFull)
		}
		if errors.Is(err, storage.ErrReadOnly) {
			p.Detail = "the connector's database is read-only: check whether its disk is full"
		}
	default:
		c.Log.Error("a request to the API failed",
			"route", c.r.Pattern, "application", c.application.ID, "request_id", requestlog.ID(c.w), "error", err)
		p.Reason = vault.Internal
		p.Detail = "the connector has failed: its server log says why"
	}

	if p.Reason != vault.Internal {
		p.Cause = string(why)
	}
	p.Status = cmp.Or(statuses[p.Reason], vault.StatusOf(p.Reason))
	p.Title = http.StatusText(p.Status)
	p.Temporary = vault.Temporary(p.Reason) || p.Reason == vault.Moving || p.Reason == InProgress
	if refusal, ok := errors.AsType[*grant.Error](err); ok {
		p.RetryAfter = int64((refusal.RetryAfter + time.Second - 1) / time.Second)
	}
	return p
}

func (p ProblemDetails) text() []byte {
	text, _ := json.Marshal(p, jsontext.AllowInvalidUTF8(true))
	return text
}

// refuse sends an error response, and logs the call. If the response has already started, refuse aborts the connection, so that
// the client cannot mistake a partial response for a complete one.
func (c *call) refuse(err error) {
	if c.begun {
		c.accessLog.record(c, cmp.Or(grant.ReasonOf(err), interrupted))
		_ = http.NewResponseController(c.w).Flush()
		panic(http.ErrAbortHandler)
	}

	p := c.problem(err)
	if p.Status >= http.StatusInternalServerError {
		// The access log records this failure. SuppressFailureLog also adds a request ID to the response, and the access log
		// includes that ID.
		requestlog.SuppressFailureLog(c.w)
	}
	if p.RetryAfter > 0 {
		c.w.Header().Set("Retry-After", strconv.FormatInt(p.RetryAfter, 10))
	}
	c.w.Header().Set("Content-Type", "application/problem+json")
	c.writeHeader(p.Status)
	_, _ = c.w.Write(append(p.text(), '\n'))
	c.accessLog.record(c, p.Reason)
}
