package cluster

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/handover"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/maintenance"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/cluster/internal/publish"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/cluster/internal/transport"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/startup"
)

// tickInterval is how often the follower loop runs. Other short polls use it too.
const tickInterval = 25 * time.Millisecond

// The type follower runs the loop that keeps this node in sync with the cluster. The loop runs on every node, the leader
// included.
//
// A bounded read needs recent evidence that this node's state is up to date (freshness.go). The loop's main job is to renew that
// evidence every report.Interval. A follower does so by reporting to its leader, which replies with the commit index (report.go).
// A leader does so by confirming its leadership with a majority.
type follower struct {
	cfg          *Config
	life         *lifecycle.Lifetime
	raft         *lifecycle.Raft
	data         *startup.NodeStorage
	others       *startup.Peers
	machine      *fsm.StateMachine
	leadership   *leadership
	reads        *reads
	freshness    *freshness
	reports      *report.LatestReports
	clocks       *health.Clocks
	health       *health.Monitor
	witnessProbe *publish.WitnessProbe
	candidacy    *handover.CandidacyGuard
	election     *handover.EarlyElection
	self         *membership.OwnMembership
	duplicates   *membership.DuplicateDetector
	retention    *maintenance.RaftLogRetention
	recent       *transport.RecentMembers

	pauses        atomic.Uint64 // reported as Status.Pauses
	leaderChanges atomic.Uint64 // reported as Status.LeaderChanges

	renewing atomic.Bool    // a renewal is in flight
	renewals sync.WaitGroup // waits for the renewal goroutine

	// Only the goroutine that executes f.run uses these fields.
	lastTick    *health.ClockReading // nil before the first tick
	lastLeader  knownLeader
	renewedAt   health.ClockReading // when the last renewal began
	renewedWith string              // the leader at the last renewal
}

// The method run calls f.tick periodically, until the node closes.
func (f *follower) run() {
	defer f.renewals.Wait()
	f.life.RepeatUntilClosing(tickInterval, f.tick)
}

// The method tick runs one round of the loop. It must not wait for other nodes, or countPause would mistake that wait for a
// process pause.
func (f *follower) tick() {
	now := f.clocks.ReadBothClocks()
	f.countPause(now)

	f.self.RefreshSoleVoterStatus(f.leadership.hasLed.Load())
	f.self.RefreshRemovalStatus()
	f.recent.Record(f.raft.Members())
	f.freshness.recordApplied(f.machine.AppliedIndex())

	leader := f.raft.LeaderName()
	if leader != "" {
		f.candidacy.RecordLeaderSeen(now)
	}
	f.election.ShortenTimeoutIfLeaderIsGone(leader)
	if leader == "" {
		return
	}
	f.recordLeader(leader, f.raft.CurrentTerm())

	f.renewIfDue(now, leader)
}

// recordLeader logs each new leader, and counts all but the first.
func (f *follower) recordLeader(name string, term uint64) {
	previous := f.lastLeader
	if f.lastLeader.changed(name, term) {
		f.leaderChanges.Add(1)
	}
	if f.lastLeader != previous {
		f.cfg.event(event.NewLeader, fmt.Sprintf("node %s leads in term %d", name, term), "leader", name, "term", term)
	}
}

// countPause increments f.pauses if this node leads and its process was paused. A pause shows as a long gap between two ticks.
func (f *follower) countPause(now health.ClockReading) {
	maxGap := max(f.cfg.LeaseTimeout/2, 4*tickInterval)
	paused := f.lastTick != nil && now.Since(*f.lastTick) > maxGap
	f.lastTick = &now

	if paused && f.leadership.Leading() != nil {
		f.pauses.Add(1)
	}
}

// renewIfDue starts a renewal of freshness in the background, unless one is in flight. A renewal is due after report.Interval,
// and at once when the leader has changed.
func (f *follower) renewIfDue(now health.ClockReading, leader string) {
	term := f.leadership.Leading()
	if leader == f.cfg.Name && term == nil {
		return // this node was elected, but may not propose yet
	}
	if leader == f.renewedWith && now.Since(f.renewedAt) < report.Interval {
		return
	}
	if !f.renewing.CompareAndSwap(false, true) {
		return
	}

	f.renewedAt = now
	f.renewedWith = leader
	f.renewals.Go(func() {
		defer f.renewing.Store(false)
		if term != nil {
			f.renewAsLeader(f.life.Context(), term, now)
		} else {
			f.reportToLeader(f.life.Context(), leader)
		}
	})
}

// renewAsLeader renews a leader's freshness. A leader has applied everything that it acknowledged. If a majority confirms that
// this node still leads, no newer leader existed when the renewal started. This node's state therefore held every acknowledged
// write at that moment.
//
// Raft's own view of who leads is not enough. While a log write hangs, and right after a process pause, Raft still says "leader"
// although another node may have been elected.
func (f *follower) renewAsLeader(ctx context.Context, term *lifecycle.LeaderTerm, started health.ClockReading) {
	if err := f.reads.confirmLeadership(ctx, term); err == nil {
		f.freshness.advance(started)
	}
}

// knownLeader is the last known leader and its term. It is not safe for concurrent use.
type knownLeader struct {
	name string
	term uint64
}

// The method changed stores the current leader and term in k, and reports whether they differ from the previous ones. The first
// leader that k sees does not count as a change. A call with an empty name is ignored.
func (k *knownLeader) changed(name string, term uint64) bool {
	current := knownLeader{name: name, term: term}
	if name == "" || current == *k {
		return false
	}

	isFirst := k.name == ""
	*k = current
	return !isFirst
}
