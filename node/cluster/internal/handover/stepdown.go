package handover

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/registry/wire"
)

const (
	// checkInterval is how often a leader checks its own health.
	checkInterval = 200 * time.Millisecond

	// retryDelay is the pause after a failed transfer, because each attempt blocks writes for a moment.
	retryDelay = 5 * time.Second
)

// StepDownController makes an unhealthy leader give up leadership.
//
// An unhealthy node is either impaired, for example by a slow disk, or unable to lead. In both cases it transfers leadership to a
// healthier voter. If the transfer fails, an impaired leader stays and retries. A leader that is unable to lead stops its Raft
// traffic ("mutes itself"), so that the others time out and elect a new leader.
type StepDownController struct {
	Name          string // this node's name
	Life          *lifecycle.Lifetime
	Raft          Raft
	Health        HealthAssessor
	Contacts      VoterConnectivity
	Clocks        Clocks
	Replication   ReplicationControl
	Coordinator   *LeadershipTransferrer
	SetClockFault func(error) // sets the error that writers get while this node leads with a wrong clock
	Event         event.Reporter

	count atomic.Uint64

	// Only Run's goroutine uses these fields.
	stepDownAt      time.Time // zero while there is no reason to step down
	nextPollAt      time.Time
	mutedWhenCutOff bool   // the node has muted itself once during the current network fault
	minCommitToMute uint64 // the node may force another election only once the commit index reaches this value
	lastCountedTerm uint64
}

// StepDownCount returns the number of terms in which this node stepped down, or tried to.
func (s *StepDownController) StepDownCount() uint64 { return s.count.Load() }

// Run checks this node's health while it is the leader, and steps down if necessary. It returns when the node closes.
func (s *StepDownController) Run() { s.Life.RepeatUntilClosing(checkInterval, s.check) }

func (s *StepDownController) check() {
	term := s.Raft.CurrentTerm()
	if s.Contacts.Fault() == nil {
		s.mutedWhenCutOff = false
	}

	faults := s.faultsAsLeader(term)
	if len(faults) == 0 {
		s.stepDownAt = time.Time{}
		s.nextPollAt = time.Time{}
		return
	}
	if time.Now().Before(s.nextPollAt) {
		return
	}

	s.pollAndAct(term, faults)

	// If this node still leads after pollAndAct, no successor is taking over. Record any clock fault, so that writes fail at once
	// with that error and do not wait for a new leader.
	if s.Raft.IsLeader() {
		s.SetClockFault(s.Clocks.Fault())
	}
}

// faultsAsLeader returns this node's active faults. It returns nil if the node is not the leader, has failed, or is muted.
func (s *StepDownController) faultsAsLeader(term uint64) health.Faults {
	if !s.Raft.IsLeader() || s.Life.Err() != nil || s.Replication.IsTermMuted(term) {
		return nil
	}
	return s.Health.AssessHealth().Active
}

// pollAndAct polls the other voters, and carries out the action that decideStepDown returns.
func (s *StepDownController) pollAndAct(term uint64, faults health.Faults) {
	poll := s.Coordinator.poll(s.Life.Context(), s.Raft.CommitIndex(), healthierFilter(faults.Severity()))
	now := time.Now()

	next, stepDownAt := decideStepDown(faults, poll, s.mutedWhenCutOff, s.stepDownAt, now)
	s.stepDownAt = stepDownAt

	switch next {
	case actionStay:
		s.nextPollAt = now.Add(health.SampleInterval)
	case actionWait: // the next check polls again
	case actionTransfer:
		s.stepDown(term, faults, poll)
	case actionMute:
		s.mutedWhenCutOff = true
		s.mute(term, faults)
	}
}

// stepDown transfers leadership to a healthier voter. If that fails, a node that is unable to lead mutes itself.
func (s *StepDownController) stepDown(term uint64, faults health.Faults, poll pollResult) {
	successor, err := s.Coordinator.findSuccessor(s.Life.Context(), healthierFilter(faults.Severity()))
	if err != nil {
		commit := s.Raft.CommitIndex()
		if electionHelps(faults, poll, commit, s.minCommitToMute) && s.Raft.IsLeader() {
			s.minCommitToMute = commit + 1
			s.mute(term, faults)
		}
		return
	}

	what := fmt.Sprintf("node %s hands leadership over to the healthier node %s: %s", s.Name, successor, faults)
	s.countAndLog(term, what, "successor", successor)
	err = s.Coordinator.TransferTo(successor)
	if err == nil || !s.Raft.IsLeader() {
		return
	}

	if faults.OverallFitness() == wire.Unable {
		s.mute(term, faults)
		return
	}
	s.Event(event.LeadershipTransferFailed, err.Error(), "member", s.Name, "successor", successor)
	s.nextPollAt = time.Now().Add(retryDelay)
}

// The method mute stops this leader's heartbeats for the rest of the term. It works even if Raft's main loop hangs.
func (s *StepDownController) mute(term uint64, faults health.Faults) {
	s.Replication.MuteTerm(term)
	s.countAndLog(term, fmt.Sprintf("node %s stops sending Raft messages, so that the others elect a leader: %s", s.Name, faults))
}

func (s *StepDownController) countAndLog(term uint64, what string, fields ...any) {
	if term != s.lastCountedTerm {
		s.lastCountedTerm = term
		s.count.Add(1)
	}
	s.Event(event.SteppingDown, what, append([]any{"member", s.Name, "term", term}, fields...)...)
}
