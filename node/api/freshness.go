package api

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file implements the read barrier, which delays or rejects a read until this node's state is as fresh as the client
// requires.

// ReadBarrier waits until this node's state satisfies f, and returns the freshness headers. Call it before the lookup. It may
// wait twice: for min_index and for the leader. Each wait takes at most wire.MaxWait.
//
// The error's kind is Conflict if a restore from a backup has lost the Raft entry at min_index, and Unavailable otherwise.
func (s *localState) ReadBarrier(ctx context.Context, f lookup.RequiredFreshness) (lookup.FreshnessHeaders, error) {
	if f.MinIndex.Number() > 0 {
		if err := s.waitIndex(ctx, f); err != nil {
			return lookup.FreshnessHeaders{}, err
		}
	}

	switch f.Consistency {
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
	return s.AsOf(), nil
}

// bounded returns the freshness headers for a bounded read, which allows data up to wire.MaxStaleness old. It returns an error if
// this node's data may be older.
//
// The data's age is read twice: by CheckStalenessWithinLimit, and again for the header. The clock may jump or the process may be
// paused in between. The second reading is therefore checked too, so that the header never shows an age above the limit.
func (s *localState) bounded() (lookup.FreshnessHeaders, error) {
	if err := s.cluster.CheckStalenessWithinLimit(); err != nil {
		return lookup.FreshnessHeaders{}, err
	}

	age, known := s.cluster.Staleness()
	if !known || age > wire.MaxStaleness {
		return lookup.FreshnessHeaders{}, &registry.Error{Kind: registry.Unavailable, RetryAfter: time.Second,
			Detail: "this node's data may be too old for a bounded read: try again, or use another node"}
	}
	return s.asOfAge(age, true), nil
}

// The method linearizable waits until this node has applied every write that was acknowledged before the call (Raft's ReadIndex).
func (s *localState) linearizable(ctx context.Context) (lookup.FreshnessHeaders, error) {
	ctx, cancel := context.WithTimeout(ctx, wire.MaxWait)
	defer cancel()
	if err := s.cluster.AwaitAcknowledgedWrites(ctx); err != nil {
		return lookup.FreshnessHeaders{}, waitError(err, "a confirmation of leadership")
	}
	return lookup.FreshnessHeaders{Index: s.indexValue(), Staleness: lookup.StalenessHeaderValue(0, true), Sealed: s.sealedValue()}, nil
}

// justStarted reports whether this node is still waiting for its first contact with a leader, which usually takes less than a
// second. During that time, the node serves a bounded read as a linearizable read instead of refusing it.
func (s *localState) justStarted() bool {
	_, heard := s.cluster.Staleness()
	return !heard
}

// waitIndex waits until this node has applied the Raft index that the client gave as min_index. For a bounded read, it fails
// without waiting if the node is too stale. ReadBarrier checks the staleness again, because the node may lose its leader during
// the wait.
func (s *localState) waitIndex(ctx context.Context, f lookup.RequiredFreshness) error {
	check := func() error { return validateMinIndex(s.state.Timelines(), f.MinIndex) }
	if err := s.checkCaughtUp(ctx, check); err != nil {
		return err
	}

	index := f.MinIndex.Number()
	if s.cluster.AppliedIndex() >= index {
		return nil
	}
	if f.Consistency == wire.Bounded {
		if err := s.cluster.CheckStalenessWithinLimit(); err != nil && !s.justStarted() {
			return err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, wire.MaxWait)
	defer cancel()
	if err := s.cluster.AwaitAppliedIndex(ctx, index); err != nil {
		return waitError(err, "index "+f.MinIndex.String())
	}
	return check() // a restore during the wait may have put another entry at that index
}

// waitError converts the timeout of a wait into an error of kind Unavailable. An error that already has a kind is returned
// unchanged.
func waitError(err error, what string) error {
	if registry.KindOf(err) != registry.Internal {
		return err
	}
	return registry.Errorf(registry.Unavailable, "waited for %s, but gave up (the limit is %v): %v", what, wire.MaxWait, err)
}
