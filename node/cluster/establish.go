package cluster

// This file has the steps between winning an election and accepting the first write. The new leader first checks its clock,
// because that clock dates every entry. The leader then applies an entry of its own term. In a new registry, it also raises the
// cluster version. In a restored registry, it begins a new timeline.

import (
	"context"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
)

// establishRetryInterval is how often l.run retries l.establish while this node is Raft's leader but may not propose yet.
const establishRetryInterval = 200 * time.Millisecond

// The method run calls l.establish whenever Raft makes this node the leader, and retries until l.establish succeeds. It returns
// when the node closes.
func (l *leadership) run() {
	ticker := time.Tick(establishRetryInterval)

	for {
		select {
		case <-l.raft.LeaderCh():
		case <-ticker:
		case <-l.retry:
		case <-l.life.Closing():
			return
		}

		if l.life.Err() == nil && l.raft.IsLeader() && l.Leading() == nil {
			l.establish()
		}
	}
}

// retryNow makes l.run retry at once, without waiting for its ticker.
func (l *leadership) retryNow() {
	select {
	case l.retry <- struct{}{}:
	default: // a retry is already pending
	}
}

// establish prepares a newly elected leader to propose, and then sets l.current. If a step fails, it returns early, and l.run
// retries.
func (l *leadership) establish() {
	term := l.raft.CurrentTerm()
	if !l.awaitClockAgreement(term) {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), l.cfg.ProposeTimeout)
	defer cancel()

	// Append a tick, which is an entry without a client's command. Once an entry of this term is applied, so are all earlier
	// entries.
	//
	// A Raft barrier would give the same guarantee, but Raft does not pass barriers to the state machine. After a barrier, the
	// commit index would be ahead of the state's applied index, and a linearizable read would wait for the next write.
	_, err := l.AppendTick(ctx)
	if err != nil || l.raft.CurrentTerm() != term {
		return
	}

	if !l.raiseInitialClusterVersion(ctx) {
		return
	}
	if err := l.beginTimeline(ctx); err != nil {
		return
	}

	l.current.Store(&lifecycle.LeaderTerm{Term: term})
	l.hasLed.Store(true)
	l.self.RefreshSoleVoterStatus(l.hasLed.Load())
}

// awaitClockAgreement waits until a majority of the nodes have reported their clocks, and reports whether this node's clock is
// correct. With a wrong clock, this node proposes nothing, and handover.StepDownController looks for a healthier voter.
func (l *leadership) awaitClockAgreement(term uint64) bool {
	for l.raft.IsLeader() && l.raft.CurrentTerm() == term {
		if l.clocks.CheckWallClock(health.CheckAsLeader) != nil { // this node has itself noticed a clock fault, such as a step
			return false
		}

		known, wrong := l.clocks.CompareWithMajority()
		if wrong {
			return false
		}
		if known {
			l.clockFault.Set(nil)
			return true
		}

		if !l.life.Sleep(tickInterval / 5) {
			return false
		}
	}
	return false
}

// raiseInitialClusterVersion raises an empty registry to the highest cluster version, so that the registry needs no upgrade. It
// reports whether l.establish may continue.
//
// Before raising the version, it waits until all members have confirmed that they support the highest one. If a member has not
// confirmed within Config.ReportWait, the registry starts at its current version, and an operator raises the version later.
func (l *leadership) raiseInitialClusterVersion(ctx context.Context) bool {
	store := l.data.State
	isEmpty := store.NextLogPosition() == 0 && store.Policy() == nil
	if !isEmpty || store.ClusterVersion() >= state.MaxClusterVersion {
		return true
	}

	var waited lifecycle.Stopwatch
	for !l.allSupportMaxClusterVersion() {
		if !l.raft.IsLeader() || l.life.Err() != nil {
			return false
		}
		// A gap of more than maxGap between two checks means that the process was paused. Count only maxGap of such a gap.
		maxGap := 2 * l.cfg.ElectionTimeout
		if waited.UpdateElapsed(time.Now(), maxGap) > l.cfg.ReportWait {
			return true
		}
		if !l.life.Sleep(tickInterval) {
			return false
		}
	}

	p, err := store.ClusterVersionProposal(state.MaxClusterVersion)
	if err != nil {
		return false
	}
	_, err = l.AppendOwn(ctx, p)
	return err == nil
}

// allSupportMaxClusterVersion reports whether every member supports state.MaxClusterVersion. A member's regular status report
// says which version it supports. A member without a report is asked directly: a founding member that missed the first election
// does not run Raft yet, and so sends no reports.
func (l *leadership) allSupportMaxClusterVersion() bool {
	ctx, cancel := context.WithTimeout(l.life.Context(), l.cfg.ElectionTimeout)
	defer cancel()

	reports := l.reports.All()
	for _, member := range l.raft.Members().Servers {
		name := string(member.ID)
		r := reports[name]
		reportedSupport := r.MaxClusterVersion >= state.MaxClusterVersion && time.Since(r.At) <= report.MaxAge
		if name == l.cfg.Name || reportedSupport {
			continue
		}

		var hello startup.HelloReply
		err := l.others.Call(ctx, name, peerrpc.MethodHello, peerrpc.EmptyMessage{}, &hello)
		if err != nil || hello.MaxClusterVersion < state.MaxClusterVersion {
			return false
		}
	}
	return true
}

// beginTimeline starts a new timeline after this node was restored or recovered. It does nothing if a timeline has already begun
// since then.
//
// A restore loses the end of the registry's log, so new writes reuse the positions of lost writes. Clients that follow the log
// use the timeline number to tell new writes from lost ones. That number must therefore change before the first write.
func (l *leadership) beginTimeline(ctx context.Context) error {
	const versionWithTimelines = 2 // the first cluster version that has timelines
	if l.data.State.ClusterVersion() < versionWithTimelines {
		return nil
	}

	position, index, diverged, err := l.data.DivergencePoint()
	if err != nil || !diverged {
		return err
	}
	_, err = l.AppendOwn(ctx, state.TimelineProposal(position, index))
	return err
}
