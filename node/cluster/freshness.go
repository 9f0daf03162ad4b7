package cluster

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
)

// freshness knows how old this node's state is, and so whether the node may serve reads with bounded staleness. The follower
// loop (follower.go) keeps it up to date. It is safe for concurrent use.
type freshness struct {
	life   *lifecycle.Lifetime
	clocks *health.Clocks
	self   *membership.Self

	// Everything that the cluster acknowledged before asOf is in the state. nil: no such moment is known yet.
	asOf atomic.Pointer[health.Instant]

	// A follower learns from its leader: "at time T, the commit index was N". If it has not applied N yet, it keeps the pair as
	// its target. Once it has applied targetIndex, asOf advances to targetAsOf.
	mu          lifecycle.Mutex
	targetAsOf  atomic.Pointer[health.Instant] // nil if there is no target; may be read without mu
	targetIndex uint64
}

// staleness returns the age of the state.
func (f *freshness) staleness() (age time.Duration, known bool) {
	if f.self.IsSoleVoter() {
		return 0, true // no other node can have acknowledged anything
	}

	asOf := f.asOf.Load()
	if asOf == nil {
		return 0, false
	}
	return f.clocks.Instant().Since(*asOf), true
}

// checkBounded returns an error unless the state is at most MaxContactAge old.
func (f *freshness) checkBounded() error {
	if f.life.Err() != nil {
		return lifecycle.ErrStopped
	}
	age, known := f.staleness()
	if known && age <= MaxContactAge {
		return nil
	}

	detail := fmt.Sprintf("this node has not heard from a leader yet: bounded reads need data at most %s old", MaxContactAge)
	if known {
		detail = fmt.Sprintf("what this node shows may be %s old: bounded reads need data at most %s old",
			age.Round(100*time.Millisecond), MaxContactAge)
	}
	return &registry.Error{Kind: registry.Unavailable, Detail: detail, RetryAfter: peerrpc.RetryAfter}
}

// waitBounded waits until checkBounded returns nil.
func (f *freshness) waitBounded(ctx context.Context) error {
	ticker := time.NewTicker(2 * time.Millisecond)
	defer ticker.Stop()

	for f.checkBounded() != nil {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return ctx.Err()
		case <-f.life.Done():
			return f.life.Err()
		case <-f.life.Closing():
			return lifecycle.ErrClosing
		}
	}
	return nil
}

// advance records that everything acknowledged before t is applied. It never moves asOf back.
func (f *freshness) advance(t health.Instant) {
	for {
		old := f.asOf.Load()
		if old != nil && t.Monotonic <= old.Monotonic {
			return
		}
		if f.asOf.CompareAndSwap(old, &t) {
			return
		}
	}
}

// recordCommit records that everything acknowledged before t has an index of at most commit. applied is this node's applied
// index.
func (f *freshness) recordCommit(t health.Instant, commit, applied uint64) {
	f.recordApplied(applied)
	if commit <= applied {
		f.advance(t)
		return
	}

	// Keep an existing target. If every call replaced it, a busy node would never reach one.
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.targetAsOf.Load() == nil {
		f.targetAsOf.Store(&t)
		f.targetIndex = commit
	}
}

// recordApplied advances asOf if this node has reached the target.
func (f *freshness) recordApplied(applied uint64) {
	f.mu.Lock()
	asOf := f.targetAsOf.Load()
	reached := asOf != nil && f.targetIndex <= applied
	if reached {
		f.targetAsOf.Store(nil)
	}
	f.mu.Unlock()

	if reached {
		f.advance(*asOf)
	}
}

// Fault implements health.Check. It fails if this node has not applied an entry that was committed over MaxContactAge ago.
func (f *freshness) Fault() error {
	now := f.clocks.Monotonic()
	asOf := f.targetAsOf.Load()
	if asOf == nil {
		return nil
	}

	if behind := now - asOf.Monotonic; behind > MaxContactAge {
		return fmt.Errorf("this node lacks entries that were committed %s ago", behind.Round(time.Second))
	}
	return nil
}
