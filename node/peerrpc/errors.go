package peerrpc

import (
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry"
)

// RetryAfter is the default time that a caller is told to wait before a retry. With the default settings, an election
// takes less.
const RetryAfter = time.Second

// Unavailable returns an error of kind registry.Unavailable, which tells the caller to retry after RetryAfter.
func Unavailable(format string, args ...any) error {
	return &registry.Error{
		Kind: registry.Unavailable, Detail: fmt.Sprintf(format, args...), RetryAfter: RetryAfter, Cause: cause.Among(args...),
	}
}

// Unreached is the error of a call that got no answer. Its kind is Unavailable.
type Unreached struct {
	name  string
	Cause error // wraps ErrNotSent if the request never reached the other node
}

// Error names the node, its address and the reason, each once.
func (e *Unreached) Error() string {
	if dial, ok := errors.AsType[*DialError](e.Cause); ok {
		return errtext.Once(fmt.Sprintf("node %s cannot be reached at %s: %v", e.name, dial.Address, dial.Err))
	}
	return errtext.Once(fmt.Sprintf("node %s cannot be reached: %v", e.name, e.Cause))
}

func (e *Unreached) Unwrap() []error {
	return []error{&registry.Error{Kind: registry.Unavailable, RetryAfter: RetryAfter}, e.Cause}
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

// Planned marks the error of a node that is being stopped on purpose, which is routine for the nodes that get it. The mark
// survives a call.
func Planned(err error) error { return planned{err} }

type planned struct{ error }

func (p planned) Unwrap() error { return p.error }

// IsPlanned reports whether err has the mark of Planned.
func IsPlanned(err error) bool {
	_, marked := errors.AsType[planned](err)
	return marked
}

// These errors survive a call: if the remote handler returns one of them, errors.Is finds it on the calling side.
var (
	// ErrTwin is the answer to a duplicate node: another process with the caller's node name is running at the address
	// that the cluster knows for that node.
	ErrTwin error = registry.Errorf(registry.Forbidden, "another process is running under the name of this node")

	// ErrCallerNotMember is the answer to a node that is not a member of the cluster. Its text is for that node's clients.
	ErrCallerNotMember = &registry.Error{
		Kind: registry.Unavailable, RetryAfter: RetryAfter, Cause: cause.NotMember,
		Detail: "the node that was asked is not a member of the registry any more: ask another",
	}

	// ErrNoLeader is the answer of a node that is not the leader. Nothing was done, so a retry is safe.
	ErrNoLeader = &registry.Error{
		Kind: registry.Unavailable, RetryAfter: RetryAfter, Cause: cause.NoLeader,
		Detail: "this node does not lead, or not yet: nothing was written, try again",
	}
)
