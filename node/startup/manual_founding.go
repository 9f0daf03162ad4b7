package startup

import (
	"context"
	"errors"

	"github.com/dcann/dcann/internal/timeutil"
)

// This file makes nodes without data wait for an operator before they bootstrap a registry. The operator's request is not stored,
// and is valid only while the command runs. After a later loss of all disks, the old request therefore cannot trigger a second
// bootstrap.

const waitingForOperator = "an operator, because no node has data. If this registry has run before, stop its nodes and " +
	"run dcann restore on each. Only if it is new, run dcann cluster found on one of them"

// mayFound reports whether this node may bootstrap a registry: either no operator is required, or an operator is requesting it.
func (b *startup) mayFound() bool {
	return b.cfg.FoundingRequested == nil || b.cfg.FoundingRequested() || b.foundingAtPeer
}

// awaitOperator blocks a standalone node until it may bootstrap its registry (see mayFound).
func (b *startup) awaitOperator(ctx context.Context) error {
	if !b.mayFound() {
		b.reportWait(errors.New(waitingForOperator))
	}

	for !b.mayFound() {
		if !timeutil.Sleep(ctx, PeerPollInterval) {
			return ctx.Err()
		}
	}
	return nil
}
