package peerrpc

import (
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry"
)

// DefaultRetryDelay is how long a caller is told to wait before it retries. It is longer than an election takes with the default
// settings.
const DefaultRetryDelay = time.Second

// Unavailablef returns an error of kind registry.Unavailable, which tells the caller to retry after DefaultRetryDelay.
func Unavailablef(format string, args ...any) error {
	return &registry.Error{
		Kind: registry.Unavailable, Detail: fmt.Sprintf(format, args...), RetryAfter: DefaultRetryDelay, Cause: cause.FromFormatArgs(args...),
	}
}

// UnreachableError is the error of a call that got no response. Its kind is Unavailable.
type UnreachableError struct {
	name  string
	Cause error // wraps ErrRequestNotSent if the request never reached the other node
}

// Error returns a message that names the node, its address and the reason, without repeating any of them.
func (e *UnreachableError) Error() string {
	if dial, ok := errors.AsType[*DialError](e.Cause); ok {
		return errtext.ShortenDialErrors(fmt.Sprintf("node %s cannot be reached at %s: %v", e.name, dial.Address, dial.Err))
	}
	return errtext.ShortenDialErrors(fmt.Sprintf("node %s cannot be reached: %v", e.name, e.Cause))
}

func (e *UnreachableError) Unwrap() []error {
	return []error{&registry.Error{Kind: registry.Unavailable, RetryAfter: DefaultRetryDelay}, e.Cause}
}

// DialError is a failure to connect to another node.
type DialError struct {
	Peer
	Err error
}

func (e *DialError) Error() string {
	return fmt.Sprintf("dial node %s at %s: %v", e.Name, e.Address, e.Err)
}
func (e *DialError) Unwrap() error { return e.Err }

// WrapAsPlannedStop wraps the error of a node that is being stopped on purpose, so that other nodes treat it as routine.
// IsPlannedStop recognises the error even after it has crossed an RPC.
func WrapAsPlannedStop(err error) error { return plannedStopError{err} }

type plannedStopError struct{ error }

func (p plannedStopError) Unwrap() error { return p.error }

// IsPlannedStop reports whether err was wrapped by WrapAsPlannedStop.
func IsPlannedStop(err error) bool {
	_, marked := errors.AsType[plannedStopError](err)
	return marked
}

// These errors keep their identity across an RPC: if the remote handler returns one of them, errors.Is finds it on the calling
// side.
var (
	// ErrDuplicateNode tells a caller that it is a duplicate: another process with the same node name is running at the node's
	// known address.
	ErrDuplicateNode error = registry.Errorf(registry.Forbidden, "another process is running under the name of this node")

	// ErrCallerNotMember is returned to a calling node that is not a member of the cluster. The message is written for the
	// calling node's clients.
	ErrCallerNotMember = &registry.Error{
		Kind: registry.Unavailable, RetryAfter: DefaultRetryDelay, Cause: cause.NotMember,
		Detail: "the node that was asked is not a member of the registry any more: ask another",
	}

	// ErrNoLeader is returned by a node that is not the leader. Nothing was done, so a retry is safe.
	ErrNoLeader = &registry.Error{
		Kind: registry.Unavailable, RetryAfter: DefaultRetryDelay, Cause: cause.NoLeader,
		Detail: "this node does not lead, or not yet: nothing was written, try again",
	}
)
