package vault

import (
	"cmp"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// A gate's error reasons, in addition to those of grant.Check.
const (
	Invalid          grant.Reason = "invalid"
	Unauthorised     grant.Reason = "unauthorised" // a missing or expired token, or an invalid client assertion
	BadSignature     grant.Reason = "bad-signature"
	WrongScope       grant.Reason = "wrong-scope"
	InvitationNeeded grant.Reason = "invitation"
	Blocked          grant.Reason = "blocked" // blocked by the provider
	NotFound         grant.Reason = "not-found"
	WrongMethod      grant.Reason = "method"
	Conflict         grant.Reason = "conflict"
	Precondition     grant.Reason = "precondition" // If-Match or If-None-Match failed
	TooLarge         grant.Reason = "too-large"
	BadRange         grant.Reason = "range"
	RateLimited      grant.Reason = "rate"
	Quota            grant.Reason = "quota" // a passport's or a grant's quota is exceeded
	Internal         grant.Reason = "internal"
	UpstreamFailed   grant.Reason = "upstream"
	Unavailable      grant.Reason = "unavailable"
	Full             grant.Reason = "full"    // the gate's disk is full
	Damaged          grant.Reason = "damaged" // a stored file is missing, or does not match its digest
	Moving           grant.Reason = "moving"  // the folder is read-only while it moves to another vault

	// Only a gate with an upstream returns these reasons, and only when a folder is moved or deleted.
	Testing       grant.Reason = "testing"        // the gate is still testing its upstream
	UnsafeStorage grant.Reason = "unsafe-storage" // the upstream has not passed the gate's test
	FilesRemain   grant.Reason = "files-remain"   // the folder is deleted, but its files may remain

	// Only the client produces these.
	Unreachable grant.Reason = "unreachable" // no response, or a response that is not from a gate
	WrongGate   grant.Reason = "wrong-gate"  // the gate belongs to another provider, or its response is invalid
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

// StatusOf returns the HTTP status for a reason. The default is 403.
func StatusOf(r grant.Reason) int {
	if status, ok := statuses[r]; ok {
		return status
	}
	return http.StatusForbidden
}

// ReasonOf returns the reason for an HTTP status that means the same at any web server, such as 404. For others it returns "".
func ReasonOf(httpStatus int) grant.Reason {
	for _, r := range []grant.Reason{Invalid, Unauthorised, NotFound, WrongMethod, Conflict, Precondition, TooLarge, BadRange,
		RateLimited, Full} {
		if statuses[r] == httpStatus {
			return r
		}
	}
	return ""
}

// Temporary reports whether retrying the same request may succeed later, without anybody having to consent again.
func Temporary(err error) bool {
	status := StatusOf(grant.ReasonOf(err))
	return status == http.StatusTooManyRequests || status >= 500
}

// Problem is the body of an error response. The token endpoint sets Error and Description (RFC 6749). Other routes set Type,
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
	Provider   registry.ID  `json:"provider,omitzero"`   // the provider of the new grant, if the grant was replaced
	Successor  grant.Name   `json:"successor,omitzero"`  // the ID of the new grant, if the grant was replaced
	Exp        int64        `json:"exp,omitzero"`        // the expiry time, if the grant has expired
	Ended      bool         `json:"ended,omitzero"`      // see grant.Error
}

// The map "causes" gives the cause.Cause of each grant.Reason that can have only one cause.
var causes = map[grant.Reason]cause.Cause{Damaged: cause.FileDamaged, Full: cause.DiskFull, RateLimited: cause.RateLimit}

// ProblemOf converts e to a Problem, and sets only the fields that the RFC 6749 and RFC 9457 forms share.
func ProblemOf(e *grant.Error) Problem {
	p := Problem{Reason: e.Reason, Provider: e.Provider, Successor: e.Successor, Exp: e.Exp, Ended: e.Ended}
	p.RetryAfter = int64((max(e.RetryAfter, 0) + time.Second - 1) / time.Second) // rounded up
	if e.Reason != Internal {
		p.Cause = string(causes[e.Reason].PickMoreSpecific(cause.Of(e)))
	}
	return p
}

// The method err converts p back into an error, given the response's HTTP status. The text in p is untrusted.
func (p Problem) err(status int) *grant.Error {
	e := &grant.Error{Reason: p.Reason, Detail: plain(p.Detail + p.Description), Provider: p.Provider, Successor: p.Successor,
		Exp: p.Exp, Ended: p.Ended, RetryAfter: time.Duration(min(max(p.RetryAfter, 0), 1<<31)) * time.Second}
	if !registry.ValidLabel(string(e.Reason)) {
		e.Reason = cmp.Or(ReasonOf(status), Unreachable)
	}

	e.Cause = cause.FromRemoteCode(cmp.Or(p.Cause, string(causes[e.Reason])))

	if e.Detail == "" {
		e.Detail = "the vault answered: " + http.StatusText(status)
	}
	return e
}
