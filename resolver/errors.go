package resolver

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// Kind says why there is no result. It is an error itself, for errors.Is(err, resolver.Absent).
type Kind string

// Each error of Resolve has one of these kinds. Only Absent, Gone and Moved are proved facts about the record.
const (
	Invalid      Kind = "invalid"      // the text is not a valid identifier
	Untrusted    Kind = "untrusted"    // the Trust has no registry for the identifier's country
	Suspended    Kind = "suspended"    // the identifier's country is suspended from the federation, or has left it
	Unreachable  Kind = "unreachable"  // an outage: no node responded, or witness signatures are missing; try again
	Absent       Kind = "absent"       // the registry proved that the record never existed
	Gone         Kind = "gone"         // the registry proved that the record is deactivated or erased
	Moved        Kind = "moved"        // the passport has provably left one country, and has not arrived in the next
	Stale        Kind = "stale"        // the answer is genuine, but too old, or older than what was proved before
	Unverifiable Kind = "unverifiable" // an answer failed verification: a node or log is dishonest or broken
	CacheFailed  Kind = "cache-failed" // the Cache cannot be read or written
)

func (k Kind) Error() string { return string(k) }

// The method outage reports whether a failure is an availability problem, during which the last proved answer may still be used.
func (k Kind) outage() bool { return k == Unreachable || k == Stale }

// Error is the type of the errors of Resolve.
type Error struct {
	Kind   Kind
	Detail string
	// Result holds what was proved, without keys and strands. It is set for Absent, Gone and Moved.
	Result *Result
	// Lie is set for Unverifiable, if there is evidence against the log. The Cache also stores the evidence.
	Lie *audit.MisbehaviourError

	// RetryAfter is how long lookups will return this error without querying a node. It is set only with Options.Backoff.
	RetryAfter time.Duration

	// Country is the country in which the lookup failed. After a move, it differs from the country in the identifier.
	// It is empty if no country was queried.
	Country registry.Country

	// UnknownLog is set for Unreachable if the registry seems to have been restored, and the trust file lacks its new log.
	// Retrying then fails until the trust file is updated.
	UnknownLog bool

	// Lost is set for Unverifiable if the proof is valid, but a restore of the registry has lost a change that was proved before.
	// The record is rejected until that change is signed again. The registry's operator must sign a lost status, and the record's
	// owner any other change.
	Lost bool

	// RequestID is the ID under which the node logged the failed request, if its response had a valid ID. Detail does
	// not include it.
	RequestID string

	partial     bool // the record was proved, and only a provider's proof failed
	rateLimited bool // the node's rate limit was refusing requests
	cause       error
}

func (e *Error) Error() string { return e.Detail }

// Unwrap returns the kind, for errors.Is.
func (e *Error) Unwrap() error { return e.Kind }

// CauseCode returns a stable code for the cause of the failure, such as "timeout" or "no-leader", or "" if none is known. More
// codes may be added, so callers must not draw conclusions from an empty result.
func (e *Error) CauseCode() string { return string(cause.Of(e)) }

// As lets errors.As reach the error's cause, for use within this module. It matches no other target.
func (e *Error) As(target any) bool { return cause.ImplementErrorsAs(e.cause, target) }

// The table refusals maps each Kind to the registry.Kind that a server reports for it.
var refusals = map[Kind]registry.Kind{
	Invalid: registry.Invalid, Untrusted: registry.Misdirected, Suspended: registry.Suspended, Unreachable: registry.Unavailable,
	Absent: registry.NotFound, Gone: registry.Gone, Moved: registry.InTransit, Stale: registry.Stale,
	Unverifiable: registry.Unverifiable, CacheFailed: registry.Internal,
}

// diskFullRetryAfter is long, because an operator must first free some space.
const diskFullRetryAfter = 10 * time.Second

// Refusal converts the error to the form that a server sends to clients. Distinct kinds stay distinct.
func (e *Error) Refusal() *registry.Error {
	// A CacheFailed error is normally sent as Internal, whose detail a server hides. A full disk is sent as Unavailable instead,
	// so replace the detail, which contains file paths that clients must not see.
	if why := cause.Of(e); e.Kind == CacheFailed && (why == cause.DiskFull || why == cause.DiskQuota) {
		return &registry.Error{Kind: registry.Unavailable, RetryAfter: diskFullRetryAfter, Cause: e.cause,
			Detail: "the resolver's disk is full, so it cannot store new proofs: try again later, or use another resolver"}
	}

	country := cmp.Or(e.Result, new(Result)).To
	if e.Kind.outage() {
		country = e.Country
	}
	return &registry.Error{
		Kind: refusals[e.Kind], Detail: e.Detail, RetryAfter: e.RetryAfter, Lost: e.Lost, Country: country, Cause: e.cause,
	}
}

// errorf returns an *Error. Like classify, it removes the credentials from any URL in the message.
func errorf(k Kind, format string, args ...any) *Error {
	return &Error{Kind: k, Detail: outbound.RedactURLsInText(fmt.Sprintf(format, args...)), cause: cause.FromFormatArgs(args...)}
}

// classify converts an error from a lower-level package to an *Error. A node's claim that a record is unknown or gone has no
// proof, so it becomes Unverifiable.
func classify(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}

	e := &Error{Kind: Unverifiable, Detail: outbound.RedactURLsInText(err.Error()), cause: cause.FromFormatArgs(err)}
	e.Lie, _ = errors.AsType[*audit.MisbehaviourError](err)
	if refusal, ok := errors.AsType[*registry.Error](err); ok {
		e.RequestID = refusal.RequestID
	}

	switch kind := registry.KindOf(err); {
	case errors.Is(err, proof.ErrStale):
		e.Kind = Stale
	// Missing cosignatures, or a response from a server that is not a registry, count as an outage unless misbehaviour
	// is proved.
	case e.Lie == nil && (errors.Is(err, proof.ErrNoQuorum) || errors.Is(err, client.ErrNoRegistry)):
		e.Kind = Unreachable
	case kind == registry.Unavailable, kind == registry.Quota, kind == registry.Internal:
		e.Kind = Unreachable
	// Any other rejection is an unproved claim by the node.
	case kind != registry.Unverifiable:
		e.Detail = fmt.Sprintf("expected a proof, but the node sent only an error: %s: %s", kind, e.Detail)
	}
	return e
}
