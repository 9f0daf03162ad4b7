package client

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
)

// writeTries records the tries of one write, which may run at several nodes at once.
type writeTries struct {
	all        atomic.Int32
	mayBeTaken atomic.Int32 // those that may have stored the write
}

// begin counts a try. Make its request with the returned context, and pass its error to record.
func (w *writeTries) begin(ctx context.Context) (_ context.Context, record func(error)) {
	w.all.Add(1)
	ctx, notSent := outbound.TraceSending(ctx)
	return ctx, func(err error) {
		if !notSent() && !provesNotStored(err) {
			w.mayBeTaken.Add(1)
		}
	}
}

// provesNotStored reports whether the error of a request that was sent is a refusal. A timeout, a lost connection and a proxy's
// page prove nothing. Neither does a 503 without a cause.
func provesNotStored(err error) bool {
	why := cause.Of(err)
	_, unanswered := errors.AsType[noAnswer](err)
	if err == nil || unanswered || why == cause.OutcomeUnknown {
		return false
	}

	switch registry.KindOf(err) {
	case registry.Internal:
		return false
	case registry.Unverifiable:
		return why == cause.OnlyHTTPS
	case registry.Unavailable:
		return why != "" && !why.IsStatus()
	}
	return true
}

// explain gives the final error of a write the cause "outcome-unknown" if any try may have stored it. The kind stays that of the
// last try.
func (w *writeTries) explain(err error) error {
	if w.mayBeTaken.Load() == 0 {
		return err
	}
	if e, ok := errors.AsType[*registry.Error](err); ok {
		e.Cause = cause.OutcomeUnknown
		return err
	}
	return cause.OutcomeUnknown.Attach(err)
}
