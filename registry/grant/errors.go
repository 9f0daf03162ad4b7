package grant

import (
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
)

// Reason says why a grant does not allow something. It implements the error interface, so that errors.Is(err, grant.Revoked)
// works. It is also the "reason" field of a gate's error response.
type Reason string

// The reasons, in the order in which Check tests them. Only the first three are permanent.
const (
	Revoked  Reason = "revoked"
	Replaced Reason = "replaced" // Error.Successor and Error.Provider identify the new grant
	Expired  Reason = "expired"
	Paused   Reason = "paused" // the gate was restored from a backup, and the holder has not confirmed the grant

	OutsideGrant Reason = "outside-grant" // the grant does not cover the path or the action

	CountryUnreachable Reason = "country-unreachable"
	CountrySuspended   Reason = "country-suspended"
	Unverifiable       Reason = "unverifiable"

	ProviderInactive Reason = "provider-inactive"
	GranteeInactive  Reason = "grantee-inactive"
	EpochChanged     Reason = "epoch-changed" // the company was sold or merged
	UseNotAccredited Reason = "use-not-accredited"
	PassportInactive Reason = "passport-inactive"
	PassportMoving   Reason = "passport-moving"
	KeyGone          Reason = "key-gone"
	StrandGone       Reason = "strand-gone"
	ClassChanged     Reason = "class-changed"
	TooFrequent      Reason = "frequency" // see Error.RetryAfter

	NotYours Reason = "not-yours" // the grant or the folder belongs to another passport or provider
)

func (r Reason) Error() string { return string(r) }

// Error is a rejection with its reason. Detail says what was wrong and what to do.
type Error struct {
	Reason     Reason
	Detail     string
	RetryAfter time.Duration // how long to wait before a retry; 0 if unknown
	Provider   registry.ID   // the provider of the new grant, if the reason is Replaced
	Successor  Name          // the ID of the new grant, if the reason is Replaced
	// Exp is the grant's expiry in seconds since 1970, if the reason is Expired. It is 0 if the expiry is unknown.
	Exp   int64
	Ended bool // the request failed, but the grant has ended anyway: only the receipt is missing

	// Cause holds the code that CauseCode returns. errors.Is ignores it.
	Cause error

	// RequestID is the ID under which the gate has logged the request, if the gate's response had a valid ID. Detail does not
	// include it.
	RequestID string
}

func (e *Error) Error() string { return e.Detail }

// Unwrap returns the reason, for errors.Is.
func (e *Error) Unwrap() error { return e.Reason }

// CauseCode returns a stable code for why the request failed, such as "disk-full". New codes may be added. An empty result means
// that the cause is unknown, and does not rule out any cause.
func (e *Error) CauseCode() string { return string(cause.Of(e)) }

// As lets errors.As find the cause code in Cause, for use within this module. It matches no other target.
func (e *Error) As(target any) bool { return cause.ImplementErrorsAs(e.Cause, target) }

// Errorf returns an *Error with this reason.
func Errorf(r Reason, format string, args ...any) *Error {
	return &Error{Reason: r, Detail: fmt.Sprintf(format, args...), Cause: cause.FromFormatArgs(args...)}
}

// ReasonOf returns the reason of err, or "" if it has none.
func ReasonOf(err error) Reason {
	r, _ := errors.AsType[Reason](err)
	return r
}

func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}

// The function date formats a time for messages.
func date(unix int64) string { return time.Unix(unix, 0).UTC().Format(time.RFC3339) }
