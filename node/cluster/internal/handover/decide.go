package handover

// This file decides whether an unhealthy leader gives up leadership. Its functions are pure: stepdown.go polls the other voters
// for their health, passes the result in, and acts.
//
// A leader has two ways to give up. It can transfer leadership to a healthier voter. Or it can mute itself: it stops sending
// heartbeats, so that the others time out and hold an election.

import (
	"slices"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/registry/wire"
)

// stepDownDelay is how long another voter must have been healthier before the leader steps down. A fault may hit all nodes at
// once, and the leader may merely be the first to notice. The delay covers two rounds of health probes, in which the other voter
// can notice the fault too. Leadership then does not move needlessly.
const stepDownDelay = 2*health.ProbeInterval + health.ProbeInterval/4

// An action is what an unhealthy leader does after a poll.
type action string

const (
	actionStay     action = "stay"     // there is no reason to step down
	actionWait     action = "wait"     // there is a reason, but it has not lasted for stepDownDelay
	actionTransfer action = "transfer" // another voter is healthier
	actionMute     action = "mute"     // the leader is cut off from the majority, and has no successor
)

// decideStepDown returns the next action for a leader with the given faults, and the time at which its step-down is due. That
// time is zero while there is no reason to step down. The caller passes the time back as dueAt in the next call. hasMuted says
// whether the leader has already stopped its heartbeats during the current network fault, which it may do only once.
func decideStepDown(faults health.Faults, poll pollResult, hasMuted bool, dueAt, now time.Time) (action, time.Time) {
	healthier := healthierFilter(faults.Severity())
	foundHealthier := slices.ContainsFunc(poll.answered, func(c candidate) bool { return healthier(c) == nil })
	cutOff := !poll.majorityAnswered() && faults.Affect(wire.AbilityNetwork) && !hasMuted
	if !foundHealthier && !cutOff {
		return actionStay, time.Time{}
	}

	// Wait for stepDownDelay, in case the other voters are about to notice the same fault. A clock fault needs no such wait,
	// because the poll has just compared all clocks.
	if dueAt.IsZero() {
		dueAt = now.Add(stepDownDelay)
	}
	if now.Before(dueAt) && !faults.Affect(wire.AbilityClock) {
		return actionWait, dueAt
	}

	if foundHealthier {
		return actionTransfer, dueAt
	}
	return actionMute, dueAt
}

// electionHelps reports whether a leader that has found no successor should stop its heartbeats to force an election. An election
// helps if the leader is unable to lead while a majority is healthy. In that case, the leader's own fault may be what prevents
// the healthy voters from catching up.
//
// The unhealthy leader may win that election again. To avoid an endless series of elections, the caller sets minCommit above the
// commit index whenever it forces an election. As a result, the node forces another election only after a new entry has been
// committed.
func electionHelps(faults health.Faults, poll pollResult, commit, minCommit uint64) bool {
	return faults.OverallFitness() == wire.Unable && poll.healthyMajority() && commit >= minCommit
}
