package api

import (
	"context"
	"net/url"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file has the read barrier: it delays or refuses a read until this node's state is as fresh as the client requires.

// freshness is how fresh the client requires a read to be. consistency is one of:
//
//   - stale: whatever this node has.
//   - bounded (the default): data that is at most wire.MaxStaleness behind the leader.
//   - linearizable: every write that was acknowledged before the read.
//
// minIndex is a Raft index that this node must have applied. A client sends it to read its own writes.
type freshness struct {
	consistency wire.Consistency
	minIndex    wire.Cursor
}

// extractFreshness reads consistency and min_index from a query, and deletes them from it. The error's kind is
// Invalid.
func extractFreshness(q url.Values) (freshness, error) {
	f := freshness{consistency: wire.Bounded}
	if q.Has(wire.ParamConsistency) {
		f.consistency = wire.Consistency(q.Get(wire.ParamConsistency))
		known := f.consistency == wire.Bounded || f.consistency == wire.Linearizable || f.consistency == wire.Stale
		if !known || len(q[wire.ParamConsistency]) != 1 {
			return f, invalid("invalid query parameter consistency %.20q: expected bounded, linearizable or stale", f.consistency)
		}
	}

	if q.Has(wire.ParamMinIndex) {
		text := q.Get(wire.ParamMinIndex)
		var err error
		if f.minIndex, err = wire.ParseCursor(text); err != nil || text == wire.CursorStart {
			return f, invalid("min_index %.60q: expected an index from the Dcann-Index header, "+
				"<epoch>.<number> or a number alone", text)
		}
	}

	delete(q, wire.ParamConsistency)
	delete(q, wire.ParamMinIndex)
	return f, nil
}

// readBarrier waits until this node's state satisfies f, and returns the freshness headers. Call it before the lookup.
// Each wait, for min_index and for the leader, takes at most wire.MaxWait.
//
// The error's kind is Unavailable, or Conflict if a restore from a backup has lost the Raft entry at min_index.
func (s *localState) readBarrier(ctx context.Context, f freshness) (asOf, error) {
	if f.minIndex.Number() > 0 {
		if err := s.waitIndex(ctx, f); err != nil {
			return asOf{}, err
		}
	}

	switch f.consistency {
	case wire.Linearizable:
		return s.linearizable(ctx)
	case wire.Bounded:
		at, err := s.bounded()
		if err != nil && s.justStarted() {
			if at, confirmErr := s.linearizable(ctx); confirmErr == nil {
				return at, nil
			}
		}
		return at, err
	}
	return s.asOf(), nil
}

// bounded returns the freshness headers for a bounded read, or refuses the read.
//
// cluster.Bounded has checked the data's age already. But the clock may jump, or the process may be paused, before the age is
// read again for the header. So the second reading is checked too, and the header never shows an age above the bound.
func (s *localState) bounded() (asOf, error) {
	if err := s.cluster.Bounded(); err != nil {
		return asOf{}, err
	}

	age, known := s.cluster.Staleness()
	if !known || age > wire.MaxStaleness {
		return asOf{}, &registry.Error{Kind: registry.Unavailable, RetryAfter: time.Second,
			Detail: "this node's data may be too old for a bounded read: try again, or use another node"}
	}
	return s.asOfAge(age, true), nil
}

// linearizable waits until this node has applied every write that was acknowledged before the call (Raft's ReadIndex).
func (s *localState) linearizable(ctx context.Context) (asOf, error) {
	ctx, cancel := context.WithTimeout(ctx, wire.MaxWait)
	defer cancel()
	if err := s.cluster.ReadIndex(ctx); err != nil {
		return asOf{}, waitError(err, "a confirmation of leadership")
	}
	return asOf{index: s.indexValue(), staleness: stalenessValues[0], sealed: s.sealedValue()}, nil
}

// justStarted reports whether this node has not heard from a leader since it started. That usually lasts less than a
// second. During that time a bounded read is served as a linearizable one, instead of being refused.
func (s *localState) justStarted() bool {
	_, heard := s.cluster.Staleness()
	return !heard
}

// waitIndex waits until this node has applied min_index. It fails early if a bounded read would be refused anyway.
// readBarrier repeats that check afterwards, because this node may lose its leader during the wait.
func (s *localState) waitIndex(ctx context.Context, f freshness) error {
	check := func() error { return validateMinIndex(s.state.Timelines(), f.minIndex) }
	if err := s.checkCaughtUp(ctx, check); err != nil {
		return err
	}

	index := f.minIndex.Number()
	if s.cluster.AppliedIndex() >= index {
		return nil
	}
	if f.consistency == wire.Bounded {
		if err := s.cluster.Bounded(); err != nil && !s.justStarted() {
			return err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, wire.MaxWait)
	defer cancel()
	if err := s.cluster.WaitIndex(ctx, index); err != nil {
		return waitError(err, "index "+f.minIndex.String())
	}
	return check() // a restore during the wait may have put another entry at that index
}

// waitError turns the timeout of a wait into an error of kind Unavailable. It keeps an error that has a kind already.
func waitError(err error, what string) error {
	if registry.KindOf(err) != registry.Internal {
		return err
	}
	return registry.Errorf(registry.Unavailable, "waited for %s, but gave up (the limit is %v): %v", what, wire.MaxWait, err)
}
