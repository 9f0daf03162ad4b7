package cluster

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
)

// follower keeps up with the leader, and knows how old this node's state is.
type follower struct {
	*core
	leadership *leadership
	reads      *reads
	clocks     *clocks
	standing   *standing
	reports    *reports
	twins      *twins
	candidacy  *candidacy
	fresh      *freshness

	paused, leaderChanges atomic.Uint64 // Status.Pauses and Status.LeaderChanges
}

// Bounded is Cluster.Bounded.
func (f *follower) Bounded() error {
	if f.Err() != nil {
		return errStopped
	}
	age, known := f.Staleness()
	if known && age <= MaxContactAge {
		return nil
	}
	detail := fmt.Sprintf("this node has not heard from a leader yet: bounded reads need data at most %s old", MaxContactAge)
	if known {
		detail = fmt.Sprintf("what this node shows may be %s old: bounded reads need data at most %s old", age.Round(100*time.Millisecond), MaxContactAge)
	}
	return &registry.Error{Kind: registry.Unavailable, Detail: detail, RetryAfter: calls.RetryAfter}
}

// WaitReady is Cluster.WaitReady.
func (f *follower) WaitReady(ctx context.Context) error {
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for f.Bounded() != nil {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		case <-f.done:
			return f.err
		case <-f.quit:
			return errClosing
		}
	}
	return nil
}

// Staleness is Cluster.Staleness.
func (f *follower) Staleness() (age time.Duration, known bool) {
	if f.standing.soleVoter.Load() {
		return 0, true // no other node can have acknowledged anything
	}
	asOf := f.fresh.asOf.Load()
	if asOf == nil {
		return 0, false
	}
	return f.clocks.instant().since(*asOf), true
}

// follow keeps freshness up to date. A leader asks the other voters whether it still leads, and any other
// node asks its leader. follow also notices pauses of this process, changes of leader, and
// whether this node is the only voter or no member any more.
func (f *follower) follow() {
	ctx, cancel := f.untilQuit()
	defer cancel()
	tick := time.NewTicker(tickEvery)
	defer tick.Stop()
	var p pauses
	var questions sync.WaitGroup
	defer questions.Wait()
	// One question at a time, outside of this loop. The loop must not wait, since its ticks notice pauses.
	var asking atomic.Bool
	var led knownLeader
	asked := instant{}
	of := ""
	for {
		select {
		case <-tick.C:
		case <-f.quit:
			return
		}
		now := f.clocks.instant()
		if p.tick(now, f.maxPause()) && f.leadership.leading() != nil {
			f.paused.Add(1)
		}
		f.standing.soleVoter.Store(f.leadership.hasLed.Load() && begin.SoleVoter(f.members(), f.cfg.Name))
		f.standing.notMember.Store(f.standing.removedByOthers.Load() || f.leader() == "" && f.data.RemovedByOwnState())
		f.fresh.noteApplied(f.machine.Applied())
		leader := f.leader()
		if leader != "" {
			f.candidacy.noteLeader(now)
		}
		if led.changed(leader, f.raft.CurrentTerm()) {
			f.leaderChanges.Add(1)
		}
		t := f.leadership.leading()
		if leader == "" || leader == f.cfg.Name && t == nil || leader == of && now.since(asked) < followEvery || !asking.CompareAndSwap(false, true) {
			continue
		}
		asked = now
		of = leader
		questions.Go(func() {
			defer asking.Store(false)
			if t != nil {
				f.confirmFresh(ctx, t, now)
			} else {
				f.reportToLeader(ctx, leader)
			}
		})
	}
}

// confirmFresh keeps the freshness of a leader. A leader has applied everything that it acknowledged. If a
// majority confirms after the moment asked that it still leads, no other node had acknowledged anything by
// then.
//
// Raft's own view would not do. While a write to the log hangs, Raft does not look whether the others still
// answer, so it takes itself for the leader although another was elected. It also does after this process
// stood still (DESIGN 9).
func (f *follower) confirmFresh(ctx context.Context, t *leaderTerm, asked instant) {
	if f.reads.confirmLeadership(ctx, t) == nil {
		f.fresh.noteFresh(asked)
	}
}

// knownLeader is the last known leader and its term. Only one goroutine uses it.
type knownLeader struct {
	leader string
	term   uint64
}

// changed notes the present leader and term, and reports whether they differ from the last known ones. The
// first leader is no change. While there is no leader, nothing changes.
func (r *knownLeader) changed(leader string, term uint64) bool {
	if leader == "" || leader == r.leader && term == r.term {
		return false
	}
	first := r.leader == ""
	r.leader = leader
	r.term = term
	return !first
}

// maxPause is how long this process may stand still before that counts as a pause (Status.Pauses).
func (f *follower) maxPause() time.Duration { return max(f.cfg.LeaseTimeout/2, 4*tickEvery) }

// stateAsOf is the time up to which everything that was acknowledged is certain to be in the state; zero if
// it is not known.
func (f *follower) stateAsOf(now time.Time) time.Time {
	age, known := f.Staleness()
	if !known {
		return time.Time{}
	}
	return now.Add(-age).UTC()
}

// followEvery is how often a node reports to its leader and learns how far the leader has committed.
// tickEvery is how often follow runs.
const (
	followEvery = 200 * time.Millisecond
	tickEvery   = 25 * time.Millisecond
)

// confirmUpToDate returns nil when the state shows everything that was acknowledged before the call.
func (f *follower) confirmUpToDate(ctx context.Context, stale bool) error {
	if stale { // a stale backup is mostly wanted when nobody can lead: do not wait for long
		limited, cancel := context.WithTimeout(ctx, f.cfg.LeaderWait)
		defer cancel()
		ctx = limited
	}
	err := f.reads.ReadIndex(ctx)
	if err != nil && f.standing.soleVoter.Load() && f.Err() == nil {
		return nil // it may be unable to write, but nobody else can have acknowledged anything
	}
	return err
}
