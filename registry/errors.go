package registry

import (
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry/jws"
)

// Kind classifies an error. A Kind is itself an error, so that callers can use errors.Is(err, kind). A Kind is also the code in
// an HTTP problem document, so client and server see the same Kind. Package registry/wire maps kinds to HTTP statuses.
type Kind = jws.Kind

// The kinds of error.
const (
	Invalid      = jws.Invalid          // the input is malformed, or breaks a rule that does not depend on any state
	Unauthorised = Kind("unauthorised") // the request is not authenticated
	Forbidden    = Kind("forbidden")    // the signer is not allowed to do this
	BadSignature = jws.BadSignature     // the signature does not match the content and the key
	NotFound     = Kind("not-found")    // no such record, operation or strand
	Conflict     = Kind("conflict")     // the request is based on outdated state, such as an old "prev" value or cursor
	Gone         = Kind("gone")         // deactivated or erased
	TooLarge     = jws.TooLarge         // the input exceeds a documented limit, which is checked before parsing
	Misdirected  = Kind("misdirected")  // another country is responsible; see Error.Country
	Quota        = Kind("quota")        // too many operations or requests; see Error.RetryAfter
	Unverifiable = Kind("unverifiable") // the response could not be verified or parsed
	Unavailable  = Kind("unavailable")  // the failure is temporary, and a retry is safe
	Suspended    = Kind("suspended")    // from a resolver: the country is suspended or has left the root zone
	InTransit    = Kind("moved")        // from a resolver: the passport is moving to Error.Country
	Stale        = Kind("stale")        // from a resolver: the country's response is genuine, but too old
	Internal     = Kind("internal")     // the node failed; details are only in its server log
)

// Error is the error for a rejected or failed request. Detail says what was wrong, where, and what was expected.
type Error struct {
	Kind   Kind
	Detail string
	// Head is the record's head, in a Conflict error. It may be empty.
	Head OpID
	// Country is the responsible country, in a Misdirected error. In a resolver's Unavailable or Stale error, it is the country
	// that failed.
	Country Country
	// Endpoints lists the base URLs of the responsible country's nodes, in a Misdirected error. It is empty if they are unknown.
	Endpoints []string
	// RetryAfter says when to try again after a Quota or Unavailable error. It is 0 if that is unknown.
	RetryAfter time.Duration

	// A request's cursor may be missing from the registry's history, for example after a restore. The Conflict error then has
	// After or MinIndex set. The value is the text of the wire.Cursor that the client should use instead.
	After    string // for an event stream: the client must discard all events after this cursor, and resume from it
	MinIndex string // for the min_index parameter: the writes after this index are lost

	// Lost marks an Unverifiable error from a resolver that has detected a lost write. The resolver had verified a change, but a
	// restored registry has since sent a valid proof without that change.
	Lost bool

	// Cause optionally identifies the failure more precisely than Kind. Only its code crosses the network: see CauseCode.
	Cause error

	// RequestID is the request's ID in the server log, if the response contained a valid ID. Detail does not include it.
	RequestID string
}

// Error implements error.
func (e *Error) Error() string { return e.Detail }

// Unwrap returns the kind, for errors.Is.
func (e *Error) Unwrap() error { return e.Kind }

// Is reports whether e.Cause matches target, for errors.Is.
func (e *Error) Is(target error) bool { return e.Cause != nil && errors.Is(e.Cause, target) }

// CauseCode returns a stable code for why the request failed, such as "outcome-unknown" or "no-leader". New codes may be added.
// An empty result means only that the cause is unknown: it may still be one that has a code.
func (e *Error) CauseCode() string { return string(cause.Of(e)) }

// As supports errors.As for this module's internal cause codes in e.Cause. It matches no other target type.
func (e *Error) As(target any) bool { return cause.ImplementErrorsAs(e.Cause, target) }

// KindOf returns the kind of err, and Internal for an error without one.
func KindOf(err error) Kind {
	if k, ok := errors.AsType[Kind](err); ok {
		return k
	}
	return Internal
}

// Errorf returns an *Error of the given kind. It does not wrap the errors in args, but keeps their most specific cause code.
func Errorf(kind Kind, format string, args ...any) error {
	return &Error{Kind: kind, Detail: fmt.Sprintf(format, args...), Cause: cause.FromFormatArgs(args...)}
}

func invalid(format string, args ...any) error { return Errorf(Invalid, format, args...) }
