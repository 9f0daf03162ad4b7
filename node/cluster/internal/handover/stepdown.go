package handover

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/registry/wire"
)

const (
	// checkInterval is how often a leader checks its own health.
	checkInterval = 200 * time.Millisecond

	// stepDownDelay is how long another voter must have been healthier before the leader steps down. It covers two probes,
	// so a fault that all nodes share shows on the other voter too, and leadership stays where it is.
	stepDownDelay = 2*health.ProbeInterval + health.ProbeInterval/4

	// retryDelay follows a failed transfer by an impaired leader, because each attempt blocks writes for a moment.
	retryDelay = 5 * time.Second
)

// StepDown makes an unhealthy leader give up leadership.
//
// Normally it transfers leadership to a healthier voter. If the node is unable to lead and no transfer works, it mutes its
// Raft traffic instead, so that the others time out and elect a new leader.
type StepDown struct {
	Name          string // of this node
	Life          *lifecycle.Lifetime
	Raft          Raft
	Health        Health
	Contacts      Contacts
	Clocks        Clocks
	Replication   Replication
	Coordinator   *Coordinator
	SetClockFault func(error)          // sets the error that writers get while this node leads with a wrong clock
	OnChange      func(message string) // logs an event for the operator

	count atomic.Uint64

	// Only the goroutine of Run uses these fields.
	stepDownAt      time.Time // zero while there is no reason to step down
	nextPollAt      time.Time
	mutedWhenCutOff bool   // during the current network fault, the node has muted itself without knowing a successor
	minCommitToMute uint64 // see stepDown
	lastCountedTerm uint64
}

// Count returns the number of terms in which this node stepped down, or tried to.
func (s *StepDown) Count() uint64 { return s.count.Load() }

// Run checks this node whenever it leads, until it closes.
func (s *StepDown) Run() { s.Life.Repeat(checkInterval, s.check) }

func (s *StepDown) check() {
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

	// If this node still leads, tell writers about a wrong clock at once. They need not wait for another leader.
	if s.Raft.IsLeader() {
		s.SetClockFault(s.Clocks.Fault())
	}
}

// faultsAsLeader returns this node's active faults, or nil if it does not act as the leader.
func (s *StepDown) faultsAsLeader(term uint64) health.Faults {
	if !s.Raft.IsLeader() || s.Life.Err() != nil || s.Replication.IsMuted(term) {
		return nil
	}
	return s.Health.Assess().Active
}

// pollAndAct polls the other voters, and steps down if there has been a reason for stepDownDelay.
func (s *StepDown) pollAndAct(term uint64, faults health.Faults) {
	healthier := healthierFilter(faults.Rank())
	poll := s.Coordinator.poll(s.Life.Context(), s.Raft.CommitIndex(), healthier)

	foundHealthier := slices.ContainsFunc(poll.answered, func(c candidate) bool { return healthier(c) == nil })
	cutOff := !poll.majorityAnswered() && faults.Has(wire.AbilityNetwork) && !s.mutedWhenCutOff
	if !foundHealthier && !cutOff {
		s.stepDownAt = time.Time{}
		s.nextPollAt = time.Now().Add(health.SampleInterval)
		return
	}

	// A clock fault needs no delay, because the poll has just compared all clocks.
	if s.stepDownAt.IsZero() {
		s.stepDownAt = time.Now().Add(stepDownDelay)
	}
	if time.Now().Before(s.stepDownAt) && !faults.Has(wire.AbilityClock) {
		return
	}

	if foundHealthier {
		s.stepDown(term, faults, poll.healthyMajority())
		return
	}
	s.mutedWhenCutOff = true
	s.mute(term, faults)
}

// stepDown transfers leadership to a healthier voter. If that fails, a node that is unable to lead mutes itself.
func (s *StepDown) stepDown(term uint64, faults health.Faults, healthyMajority bool) {
	unable := faults.Grade() == wire.Unable

	successor, err := s.Coordinator.findSuccessor(s.Life.Context(), healthierFilter(faults.Rank()))
	if err != nil {
		// The fault itself may keep the others from catching up, so force an election. If this node wins it again, it does
		// not repeat that before something new is committed.
		commit := s.Raft.CommitIndex()
		electionHelps := unable && healthyMajority && commit >= s.minCommitToMute
		if electionHelps && s.Raft.IsLeader() {
			s.minCommitToMute = commit + 1
			s.mute(term, faults)
		}
		return
	}

	s.countAndLog(term, fmt.Sprintf("node %s hands leadership over to the fitter node %s: %s", s.Name, successor, faults))
	err = s.Coordinator.TransferTo(successor)
	if err == nil || !s.Raft.IsLeader() {
		return
	}

	if unable {
		s.mute(term, faults)
		return
	}
	s.OnChange(err.Error())
	s.nextPollAt = time.Now().Add(retryDelay)
}

// mute stops this leader's heartbeats for the rest of the term. It works even if Raft's main loop hangs.
func (s *StepDown) mute(term uint64, faults health.Faults) {
	s.Replication.Mute(term)
	s.countAndLog(term, fmt.Sprintf("node %s falls silent, so that the others elect a leader: %s", s.Name, faults))
}

func (s *StepDown) countAndLog(term uint64, message string) {
	if term != s.lastCountedTerm {
		s.lastCountedTerm = term
		s.count.Add(1)
	}
	s.OnChange(message)
}
