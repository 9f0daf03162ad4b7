package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/node/cluster/internal/handover"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// The type leadership decides whether this node may propose. Being Raft's leader is not enough: the node must also have a correct
// clock, and have applied an entry of its own term (establish.go). The type is safe for concurrent use.
type leadership struct {
	cfg           *Config
	life          *lifecycle.Lifetime
	raft          *lifecycle.Raft
	data          *startup.NodeStorage
	others        *startup.Peers
	clocks        *health.Clocks
	reports       *report.LatestReports
	self          *membership.OwnMembership
	transferWatch *handover.TransferWatchdog

	current    atomic.Pointer[lifecycle.LeaderTerm] // set while this node may propose
	hasLed     atomic.Bool                          // whether l.current has been set since Open
	retry      chan struct{}                        // wakes l.run; see retryNow
	clockFault lifecycle.LastError                  // the clock fault that stops this leader from proposing, if any
}

// clockCheckInterval is how often a leader compares its clock with the others.
const clockCheckInterval = 100 * time.Millisecond

// Leading returns the current leader term, or nil if this node must not propose. The term may be over by the time the caller uses
// it. In that case, Raft refuses the proposal.
func (l *leadership) Leading() *lifecycle.LeaderTerm {
	term := l.current.Load()
	if term == nil || l.life.Err() != nil {
		return nil
	}
	if !l.raft.IsLeader() || l.raft.CurrentTerm() != term.Term {
		return nil
	}
	return term
}

// AppendTick appends a tick, and returns the tick's index once the tick is applied. A tick is an entry without a client's
// command. The state machine never reads a clock: its "registry time" is the time that the leader put into the last entry. A tick
// therefore advances registry time, and triggers the work that has become due by then.
func (l *leadership) AppendTick(ctx context.Context) (index uint64, err error) {
	return l.AppendOwn(ctx, state.TickProposal())
}

// AppendOwn appends an entry with one command that this node itself generated, and returns the entry's index once the entry is
// applied. AppendOwn bypasses the queue of client writes (proposer.go), and works even while Leading returns nil. If the state
// rejects the command, AppendOwn returns that error.
func (l *leadership) AppendOwn(ctx context.Context, p state.Proposal) (index uint64, err error) {
	now, err := l.checkedTime()
	if err != nil {
		return 0, err
	}

	batch := state.Batch{Time: now, Commands: []state.Command{p.Command()}}
	_, _ = rand.Read(batch.Seed[:]) // never fails
	entry, err := batch.Encode()
	if err != nil {
		return 0, fmt.Errorf("cannot encode this node's own Raft entry: %w", err)
	}

	future := l.raft.Apply(entry, l.cfg.ProposeTimeout)
	if err := l.life.AwaitFuture(ctx, future); err != nil {
		return 0, l.applyFailed(err)
	}

	results, ok := future.Response().([]state.Result)
	if !ok || len(results) != 1 {
		return 0, outcomeUnknownBecause(lifecycle.ErrStopped)
	}
	return future.Index(), results[0].Err
}

// applyFailed handles an error of Raft's Apply, and returns the error for the submitter.
func (l *leadership) applyFailed(err error) error {
	if errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		l.transferWatch.RecordPossibleHang()
	}

	if lifecycle.IsRejectedBeforeAppend(err) {
		return l.Explain(peerrpc.ErrNoLeader)
	}
	return l.Explain(errOutcomeUnknown)
}

// checkedTime returns the time for an entry, or for validating a write. It checks the clock on every call, because an entry or a
// rejection that is based on a wrong time cannot be undone.
//
// If the clock is suspect, the node stops proposing. The error then says that nothing was written, and that a retry is safe.
func (l *leadership) checkedTime() (registry.Millis, error) {
	// Read the clock first, and check it afterwards. In the opposite order, a step between the check and the read would go
	// unnoticed, and misdate the entry.
	now := l.clocks.ReadBothClocks()
	warning := l.clocks.CheckWallClock(health.CheckAsLeader)
	if warning == nil && !l.clocks.HasJumped(now) {
		return registry.MillisOf(now.Wall), nil
	}

	l.stopProposing()
	return 0, l.Explain(peerrpc.ErrNoLeader)
}

// watchClock stops a leader from proposing when its clock is wrong or suspect. It also logs when registry time is ahead of the
// clock. It never waits for other nodes, and returns when the node closes.
func (l *leadership) watchClock() {
	timeAhead := false
	l.life.RepeatUntilClosing(clockCheckInterval, func() {
		timeAhead = l.clocks.LogIfRegistryTimeIsAhead(timeAhead)

		isLeader := l.raft.IsLeader()
		if !isLeader {
			l.clockFault.Set(nil) // the next term starts with a new comparison
		}
		// Call CheckWallClock on a follower too, because that method logs each new warning.
		warning := l.clocks.CheckWallClock(isLeader)
		if l.Leading() == nil {
			return
		}

		_, wrong := l.clocks.CompareWithMajority()
		if wrong || warning != nil || l.clocks.HasJumped(l.clocks.ReadBothClocks()) {
			l.stopProposing()
		}
	})
}

// stopProposing makes Leading return nil, although this node may still be Raft's leader. Nothing is proposed until l.run
// (establish.go) has compared the clocks again.
func (l *leadership) stopProposing() {
	l.current.Store(nil)
	l.retryNow()
}

// Explain returns the reason why this node cannot serve a request, if it knows one: it has stopped, its disk has failed or is
// full, or its clock is suspect. Raft's own errors do not name these causes. If no cause is known, Explain returns err. If err
// says that a write's outcome is unknown, the result says so too.
func (l *leadership) Explain(err error) error {
	fault := l.ownFault()
	switch {
	case fault != nil && cause.Of(err) == cause.OutcomeUnknown:
		return outcomeUnknownBecause(fault)
	case fault != nil:
		return fault
	case !errors.Is(err, peerrpc.ErrNoLeader) || !l.raft.IsLeader():
		return err
	}

	// This node is Raft's leader but may not propose. Its clock may be the reason.
	if fault := l.clockFault.Get(); fault != nil {
		return cause.ClockSuspect.Attach(fault)
	}
	if startup.IsSoleVoter(l.raft.Members(), l.cfg.Name) { // no other node can take over, so the caller need not wait
		if warning := l.clocks.CheckWallClock(health.CheckAsLeader); warning != nil {
			return warning
		}
	}
	return err
}

// ownFault returns why this node cannot store anything, or nil.
func (l *leadership) ownFault() error {
	switch diskErr := l.data.State.DiskError(); {
	case l.life.Err() != nil:
		return lifecycle.ErrStopped
	case diskErr != nil:
		return diskError(diskErr)
	case l.data.Log.IsDiskFull():
		return diskError(cause.DiskFull)
	}
	return nil
}

// RetryUntilLeader calls the given function. While the function returns peerrpc.ErrNoLeader, the call is repeated for up to
// Config.LeaderWait. That wait covers an election, which takes about a second. No other error is retried, because only
// ErrNoLeader guarantees that nothing was done.
func (l *leadership) RetryUntilLeader(ctx context.Context, try func() error) error {
	deadline := time.Now().Add(l.cfg.LeaderWait)
	for {
		err := try()
		if !errors.Is(err, peerrpc.ErrNoLeader) {
			return err
		}
		if l.others.IsStandalone() || time.Now().After(deadline) {
			return l.explainNoLeader(err)
		}

		select {
		case <-time.After(lifecycle.LeaderPollInterval):
		case <-ctx.Done():
			return l.explainNoLeader(err)
		case <-l.life.Failed():
			return lifecycle.ErrStopped
		case <-l.life.Closing():
			return lifecycle.ErrClosing
		}
	}
}

// explainNoLeader replaces err, a "not the leader" error, with a more specific one if this node is cut off or knows of no leader.
func (l *leadership) explainNoLeader(err error) error {
	if fault := l.cfg.NetFault(); fault != nil {
		return fmt.Errorf("%w: %v", errCutOff, fault)
	}
	if l.raft.LeaderName() != "" {
		return err
	}
	return cause.NoLeader.Attach(peerrpc.Unavailablef("node %s sees no leader: a majority of the voters must be running and "+
		"connected; nothing was written, try again", l.cfg.Name))
}
