package cluster

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
)

// ErrForgot is the error of a Cluster that stopped because its data directory was replaced by an older copy, so that the node has
// forgotten entries that it acknowledged. The caller closes the Cluster and its Store, and opens both again at once. The leader
// then readmits the node, and sends it what it lacks.
var ErrForgot = membership.ErrRolledBack

// The errors of a write whose outcome is unknown: it may or may not be applied.
var (
	errOutcomeUnknown = &registry.Error{
		Kind:       registry.Unavailable,
		Detail:     "outcome unknown, safe to retry: the same signed object is never applied twice",
		RetryAfter: peerrpc.RetryAfter,
	}
	errDiskFailing = &registry.Error{
		Kind:       registry.Unavailable,
		Detail:     "the registry's disk is full or fails: outcome unknown, safe to retry",
		RetryAfter: health.DiskFullRetryAfter,
	}
	errTooManyFiles = &registry.Error{
		Kind:       registry.Unavailable,
		Detail:     "the node has too many files open to write its data: outcome unknown, safe to retry",
		RetryAfter: health.DiskFullRetryAfter,
	}
)

func outcomeUnknownBecause(reason string) error {
	return fmt.Errorf("%w; %s", errOutcomeUnknown, reason)
}

// stateWriteError returns the error for a client when the state's files cannot be written for the given reason.
func stateWriteError(reason error) error {
	if errors.Is(reason, syscall.EMFILE) || errors.Is(reason, syscall.ENFILE) {
		return errTooManyFiles
	}
	return fmt.Errorf("%w (%s)", errDiskFailing, errtext.CauseOrLog(reason))
}
