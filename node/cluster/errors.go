package cluster

import (
	"cmp"
	"fmt"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
)

// ErrRolledBack is the error of a Cluster that stopped because its data directory was replaced by an older copy. Such a node has
// lost entries that it acknowledged. The caller closes the Cluster and its Store, and reopens both at once. The leader then
// readmits the node, and sends it the missing entries.
var ErrRolledBack = membership.ErrRolledBack

// errOutcomeUnknown is the error of a write that may or may not be applied.
var errOutcomeUnknown = &registry.Error{
	Kind:       registry.Unavailable,
	Detail:     "outcome unknown, safe to retry: the same signed object is never applied twice",
	RetryAfter: peerrpc.DefaultRetryDelay,
	Cause:      cause.OutcomeUnknown,
}

// errCutOff is the error of a node that finds no leader because of a local network fault. Callers append the fault to its text.
var errCutOff = cause.NoLeader.Attach(peerrpc.Unavailablef("nothing was written, ask another node"))

// outcomeUnknownBecause adds a reason to errOutcomeUnknown. The reason is wrapped first, so that the reason's RetryAfter applies.
func outcomeUnknownBecause(reason error) error {
	return cause.OutcomeUnknown.Errorf("%w; %w", reason, errOutcomeUnknown)
}

// diskError converts the reason why this node cannot write its files into an error for clients.
func diskError(reason error) error {
	err := &registry.Error{
		Kind:       registry.Unavailable,
		Detail:     fmt.Sprintf("the registry's disk is full or fails (%s)", errtext.PublicCauseOrLogHint(reason)),
		RetryAfter: health.DiskFullRetryAfter,
		Cause:      cmp.Or(cause.Of(reason), cause.DiskError),
	}
	if err.Cause == cause.TooManyFiles {
		err.Detail = "the node has too many files open to write its data"
	}
	return err
}
