package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
)

// The type freshness tracks how stale this node's state may be, and so decides whether the node may serve bounded reads. The
// follower loop (follower.go) keeps it up to date. It is safe for concurrent use.
type freshness struct {
	life   *lifecycle.Lifetime
	clocks *health.Clocks
	self   *membership.OwnMembership

	// The state includes everything that the cluster acknowledged before asOf. asOf is nil until such a time is known.
	asOf atomic.Pointer[health.ClockReading]

	// mu guards "target" and "latest", the commit points that this node has not applied yet. Either may be nil. Each new commit
	// point replaces "latest", so a busy node might never reach it. "target" is an older point that stays fixed until the node
	// reaches it, which ensures that asOf still advances.
	mu             *semaphore.Weighted
	target, latest *commitPoint
	// The flag "behind" is true when "target" is not nil. The flag may be read without holding mu.
	behind atomic.Bool
}

// commitPoint is what a follower learns from its leader: an upper bound on the commit index at the time asOf.
type commitPoint struct {
	asOf  health.ClockReading
	index uint64
}

func (f *freshness) staleness() (age time.Duration, known bool) {
	if f.self.IsSoleVoter() {
		return 0, true // a sole voter has every acknowledged write, so its state is never stale
	}

	asOf := f.asOf.Load()
	if asOf == nil {
		return 0, false
	}
	return f.clocks.ReadBothClocks().Since(*asOf), true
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
	switch {
	case !known && f.behind.Load():
		detail = fmt.Sprintf("this node is still catching up: bounded reads need data at most %s old", MaxContactAge)
	case known:
		detail = fmt.Sprintf("this node's data may be %s old: bounded reads need data at most %s old",
			age.Round(100*time.Millisecond), MaxContactAge)
	}
	return &registry.Error{Kind: registry.Unavailable, Detail: detail, RetryAfter: peerrpc.DefaultRetryDelay}
}

// The method advance records that everything acknowledged before t is applied. It never moves asOf back.
func (f *freshness) advance(t health.ClockReading) {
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

// recordCommit records that the commit index at time t was at most "commit". It then calls recordApplied.
func (f *freshness) recordCommit(t health.ClockReading, commit, applied uint64) {
	_ = f.mu.Acquire(context.Background(), 1)
	f.latest = &commitPoint{t, commit}
	f.mu.Release(1)
	f.recordApplied(applied)
}

// recordApplied advances asOf to the newest commit point that this node has reached.
func (f *freshness) recordApplied(applied uint64) {
	_ = f.mu.Acquire(context.Background(), 1)
	defer f.mu.Release(1)

	if f.latest != nil && f.latest.index <= applied {
		f.advance(f.latest.asOf)
		f.latest = nil
	}
	if f.target != nil && f.target.index <= applied {
		f.advance(f.target.asOf)
		f.target = nil
	}
	f.target = cmp.Or(f.target, f.latest)
	f.behind.Store(f.target != nil)
}

// Fault implements health.Check. It fails while this node refuses bounded reads and has committed entries left to apply.
func (f *freshness) Fault() error {
	if !f.behind.Load() {
		return nil
	}

	switch age, known := f.staleness(); {
	case !known:
		return errors.New("this node is still catching up after its start")
	case age > MaxContactAge:
		return fmt.Errorf("this node is catching up, and its data may be %s old", age.Round(time.Second))
	}
	return nil
}
