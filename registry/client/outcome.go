package client

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
)

// writeTries counts the attempts of one write, which may run on several nodes at once.
type writeTries struct {
	all         atomic.Int32
	maybeStored atomic.Int32 // attempts that may have stored the write
}

// The method begin counts a new attempt. The caller must make the request with the returned context, and then call the returned
// function with the request's error.
func (w *writeTries) begin(ctx context.Context) (_ context.Context, record func(error)) {
	w.all.Add(1)
	ctx, notSent := outbound.TraceRequestSent(ctx)
	return ctx, func(err error) {
		if !notSent() && !provesNotStored(err) {
			w.maybeStored.Add(1)
		}
	}
}

// provesNotStored takes the error of a request that was sent, and reports whether the error proves that the registry rejected the
// request. These failures prove nothing: a timeout, a lost connection, a proxy's error page, and a 503 without a cause.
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
		return why != "" && !why.IsHTTPStatus()
	}
	return true
}

// explain sets the cause of a write's final error to "outcome-unknown" if any attempt may have stored the write. The error keeps
// the last attempt's kind.
func (w *writeTries) explain(err error) error {
	if w.maybeStored.Load() == 0 {
		return err
	}
	if e, ok := errors.AsType[*registry.Error](err); ok {
		e.Cause = cause.OutcomeUnknown
		return err
	}
	return cause.OutcomeUnknown.Attach(err)
}
