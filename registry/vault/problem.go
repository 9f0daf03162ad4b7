package vault

import (
	"cmp"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// The reasons of a gate beside those of grant.Check.
const (
	Invalid          grant.Reason = "invalid"
	Unauthorised     grant.Reason = "unauthorised" // no token, an expired one, or an assertion that proves nothing
	BadSignature     grant.Reason = "bad-signature"
	WrongScope       grant.Reason = "wrong-scope"
	InvitationNeeded grant.Reason = "invitation"
	Blocked          grant.Reason = "blocked" // by the provider
	NotFound         grant.Reason = "not-found"
	WrongMethod      grant.Reason = "method"
	Conflict         grant.Reason = "conflict"
	Precondition     grant.Reason = "precondition" // If-Match or If-None-Match
	TooLarge         grant.Reason = "too-large"
	BadRange         grant.Reason = "range"
	RateLimited      grant.Reason = "rate"
	Quota            grant.Reason = "quota" // of a passport or of a grant
	Internal         grant.Reason = "internal"
	UpstreamFailed   grant.Reason = "upstream"
	Unavailable      grant.Reason = "unavailable"
	Full             grant.Reason = "full"    // the gate's disk
	Damaged          grant.Reason = "damaged" // a stored file is missing, or does not have its digest
	Moving           grant.Reason = "moving"  // the place moves to another vault, and takes no writes

	// Only a gate with an upstream gives these, for a move or the deletion of a place.
	Testing       grant.Reason = "testing"        // the gate's test of its upstream is still running
	UnsafeStorage grant.Reason = "unsafe-storage" // the upstream has not passed that test
	FilesRemain   grant.Reason = "files-remain"   // the place is deleted, but its files may not be

	// Only the client gives these.
	Unreachable grant.Reason = "unreachable" // no answer came, or one that is not a gate's
	WrongGate   grant.Reason = "wrong-gate"  // the gate is another provider's, or its answer is false
)

var statuses = map[grant.Reason]int{
	Invalid:                  http.StatusBadRequest,
	Unauthorised:             http.StatusUnauthorized,
	NotFound:                 http.StatusNotFound,
	WrongMethod:              http.StatusMethodNotAllowed,
	Conflict:                 http.StatusConflict,
	Damaged:                  http.StatusConflict,
	Moving:                   http.StatusConflict,
	Precondition:             http.StatusPreconditionFailed,
	TooLarge:                 http.StatusRequestEntityTooLarge,
	BadRange:                 http.StatusRequestedRangeNotSatisfiable,
	RateLimited:              http.StatusTooManyRequests,
	grant.TooFrequent:        http.StatusTooManyRequests,
	Internal:                 http.StatusInternalServerError,
	Testing:                  http.StatusTooManyRequests,
	UnsafeStorage:            http.StatusConflict,
	FilesRemain:              http.StatusConflict,
	UpstreamFailed:           http.StatusBadGateway,
	grant.Unverifiable:       http.StatusBadGateway,
	WrongGate:                http.StatusBadGateway,
	Unavailable:              http.StatusServiceUnavailable,
	Unreachable:              http.StatusServiceUnavailable,
	grant.CountryUnreachable: http.StatusServiceUnavailable,
	grant.PassportMoving:     http.StatusServiceUnavailable,
	grant.Paused:             http.StatusServiceUnavailable,
	Full:                     http.StatusInsufficientStorage,
}

// StatusOf returns the HTTP status of a reason. It is 403 for most.
func StatusOf(r grant.Reason) int {
	if status, ok := statuses[r]; ok {
		return status
	}
	return http.StatusForbidden
}

// ReasonOf returns the reason that a status has at any web server, or "".
func ReasonOf(status int) grant.Reason {
	for _, r := range []grant.Reason{Invalid, Unauthorised, NotFound, WrongMethod, Conflict, Precondition, TooLarge, BadRange,
		RateLimited, Full} {
		if statuses[r] == status {
			return r
		}
	}
	return ""
}

// Temporary reports whether the same request may succeed later without anybody's consent.
func Temporary(err error) bool {
	status := StatusOf(grant.ReasonOf(err))
	return status == http.StatusTooManyRequests || status >= 500
}

// Problem is a refusal. At the token endpoint it has Error and Description (RFC 6749). Elsewhere it has Type,
// Title, Status and Detail (RFC 9457).
type Problem struct {
	Type   string `json:"type,omitzero"`
	Title  string `json:"title,omitzero"`
	Status int    `json:"status,omitzero"`
	Detail string `json:"detail,omitzero"`

	Error       string `json:"error,omitzero"`
	Description string `json:"error_description,omitzero"`

	Reason     grant.Reason `json:"reason,omitzero"`
	Cause      string       `json:"cause,omitzero"`      // see grant.Error.CauseCode
	RetryAfter int64        `json:"retryAfter,omitzero"` // seconds, as in the header Retry-After
	Provider   registry.ID  `json:"provider,omitzero"`   // replaced
	Successor  grant.Name   `json:"successor,omitzero"`  // replaced
	Exp        int64        `json:"exp,omitzero"`        // expired
	Ended      bool         `json:"ended,omitzero"`      // see grant.Error
}

// causes are the causes that follow from a reason.
var causes = map[grant.Reason]cause.Cause{Damaged: cause.FileDamaged, Full: cause.DiskFull, RateLimited: cause.RateLimit}

// ProblemOf returns the members of a refusal that both of its forms have.
func ProblemOf(e *grant.Error) Problem {
	p := Problem{Reason: e.Reason, Provider: e.Provider, Successor: e.Successor, Exp: e.Exp, Ended: e.Ended}
	p.RetryAfter = int64((max(e.RetryAfter, 0) + time.Second - 1) / time.Second) // rounded up
	if e.Reason != Internal {
		p.Cause = string(causes[e.Reason].Or(cause.Of(e)))
	}
	return p
}

// err turns the problem of an answer with this status back into an error. The text is a stranger's.
func (p Problem) err(status int) *grant.Error {
	e := &grant.Error{Reason: p.Reason, Detail: plain(p.Detail + p.Description), Provider: p.Provider, Successor: p.Successor,
		Exp: p.Exp, Ended: p.Ended, RetryAfter: time.Duration(min(max(p.RetryAfter, 0), 1<<31)) * time.Second}
	if !registry.ValidLabel(string(e.Reason)) {
		e.Reason = cmp.Or(ReasonOf(status), Unreachable)
	}

	e.Cause = cause.Remote(cmp.Or(p.Cause, string(causes[e.Reason])))

	if e.Detail == "" {
		e.Detail = "the vault answered: " + http.StatusText(status)
	}
	return e
}
