package startup

import (
	"context"
	"errors"

	"github.com/dcann/dcann/internal/timeutil"
)

// This file makes nodes without data wait for an operator before they found a registry. The operator's request is not stored:
// it counts only while the command runs, so it cannot found the registry again after a later loss of all disks.

const waitingForOperator = "an operator, because no node has data. If this registry has run before, stop its nodes and " +
	"run dcann restore on each. Only if it is new, run dcann cluster found on one of them"

// mayFound reports whether the founding needs no operator, or an operator is requesting it.
func (b *startup) mayFound() bool {
	return b.cfg.FoundingRequested == nil || b.cfg.FoundingRequested() || b.foundingAtPeer
}

// awaitOperator waits until a node without peers may found its registry.
func (b *startup) awaitOperator(ctx context.Context) error {
	if !b.mayFound() {
		b.reportWait(errors.New(waitingForOperator))
	}

	for !b.mayFound() {
		if !timeutil.Sleep(ctx, Poll) {
			return ctx.Err()
		}
	}
	return nil
}
