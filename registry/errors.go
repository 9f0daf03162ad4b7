package registry

import (
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry/jws"
)

// Kind says what went wrong. It is an error itself, so that callers can compare with errors.Is(err, kind). It
// is also the code of a problem document, and so the same on both sides of the network. Package
// registry/wire has the table from kinds to HTTP statuses.
type Kind = jws.Kind

// The kinds of error.
const (
	Invalid      = jws.Invalid          // malformed, or breaks a rule that needs no state
	Unauthorised = Kind("unauthorised") // the request does not prove who sends it
	Forbidden    = Kind("forbidden")    // the signer is not entitled to this
	BadSignature = jws.BadSignature     // the signature does not match the content and the key
	NotFound     = Kind("not-found")    // no such record, operation or strand
	Conflict     = Kind("conflict")     // rests on an old state: prev is not the head, a cursor is outdated
	Gone         = Kind("gone")         // deactivated or erased
	TooLarge     = jws.TooLarge         // exceeds a documented limit; checked before parsing
	Misdirected  = Kind("misdirected")  // another country is responsible: Error.Country
	Quota        = Kind("quota")        // too many operations or requests; see Error.RetryAfter
	Unverifiable = Kind("unverifiable") // an answer came but could not be verified or understood
	Unavailable  = Kind("unavailable")  // cannot be answered now; retrying is safe
	Suspended    = Kind("suspended")    // at a resolver: the root zone has suspended the country, or it has left
	InTransit    = Kind("moved")        // at a resolver: the passport has left for Error.Country, and has not arrived
	Stale        = Kind("stale")        // at a resolver: the country's answer is genuine, but too old
	Internal     = Kind("internal")     // the node failed; details stay in its log
)

// Error is a refusal. Detail says what was wrong, where, and what was expected.
type Error struct {
	Kind       Kind
	Detail     string
	Head       OpID          // Conflict: the head of the record; may be empty
	Country    Country       // Misdirected: the country to ask. Unavailable or Stale, at a resolver: the country that has failed
	Endpoints  []string      // Misdirected: base URLs of its nodes, as the refusing node knows them; may be empty
	RetryAfter time.Duration // Quota, Unavailable: when to try again; 0 if unknown

	// One of these is set if the registry's history lacks the cursor in the request, as after a restore
	// (Conflict). It is the text of the wire.Cursor to use instead.
	After    string // for events: forget all events after this one, and go on after it
	MinIndex string // for min_index: writes after this index are lost

	// Lost is set for Unverifiable if a resolver has a good proof from a restored registry, which lacks a change that was proved before.
	Lost bool

	// Cause may tell a program more than Kind does. Only its code is sent: see CauseCode.
	Cause error

	// RequestID is the ID under which the server has logged the request, if its response gave a valid one. It is not in Detail.
	RequestID string
}

// Error implements error.
func (e *Error) Error() string { return e.Detail }

// Unwrap returns the kind, for errors.Is.
func (e *Error) Unwrap() error { return e.Kind }

// Is reports whether the cause is target, for errors.Is.
func (e *Error) Is(target error) bool { return e.Cause != nil && errors.Is(e.Cause, target) }

// CauseCode returns a stable code that says why the request has failed, such as "outcome-unknown" or "no-leader", or "".
// The list of codes is open, and a missing code promises nothing.
func (e *Error) CauseCode() string { return string(cause.Of(e)) }

// As lets this module find the code in Cause. It finds nothing else.
func (e *Error) As(target any) bool { return cause.As(e.Cause, target) }

// KindOf returns the kind of err, and Internal for an error without one.
func KindOf(err error) Kind {
	if k, ok := errors.AsType[Kind](err); ok {
		return k
	}
	return Internal
}

// Errorf returns an *Error of this kind. It does not wrap the errors among args.
func Errorf(k Kind, format string, args ...any) error {
	return &Error{Kind: k, Detail: fmt.Sprintf(format, args...), Cause: cause.Among(args...)}
}

func invalid(format string, args ...any) error { return Errorf(Invalid, format, args...) }
