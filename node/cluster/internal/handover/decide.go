package handover

// This file decides whether an unhealthy leader gives up leadership. Its functions are pure: stepdown.go gathers their inputs,
// and acts.

import (
	"slices"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/registry/wire"
)

// stepDownDelay is how long another voter must have been healthier before the leader steps down. It covers two probes, so a
// fault that all nodes share shows on the other voter too, and leadership stays where it is.
const stepDownDelay = 2*health.ProbeInterval + health.ProbeInterval/4

// action is what an unhealthy leader does after a poll.
type action string

const (
	actionStay     action = "stay"     // there is no reason to step down
	actionWait     action = "wait"     // there is a reason, but it has not lasted for stepDownDelay
	actionTransfer action = "transfer" // another voter is healthier
	actionMute     action = "mute"     // the leader is cut off from the majority, and knows no successor
)

// decideStepDown returns what a leader with these faults does, and when its step-down is due. That time is zero while there is
// no reason to step down; pass it as dueAt to the next call. hasMuted says that the leader has muted itself already during the
// current network fault.
func decideStepDown(faults health.Faults, poll pollResult, hasMuted bool, dueAt, now time.Time) (action, time.Time) {
	healthier := healthierFilter(faults.Rank())
	foundHealthier := slices.ContainsFunc(poll.answered, func(c candidate) bool { return healthier(c) == nil })
	cutOff := !poll.majorityAnswered() && faults.Has(wire.AbilityNetwork) && !hasMuted
	if !foundHealthier && !cutOff {
		return actionStay, time.Time{}
	}

	// A clock fault needs no delay, because the poll has just compared all clocks.
	if dueAt.IsZero() {
		dueAt = now.Add(stepDownDelay)
	}
	if now.Before(dueAt) && !faults.Has(wire.AbilityClock) {
		return actionWait, dueAt
	}

	if foundHealthier {
		return actionTransfer, dueAt
	}
	return actionMute, dueAt
}

// electionHelps reports whether a leader that has found no successor should mute itself, to force an election. Its fault may be
// what keeps the others from catching up. If it wins that election too, minCommit keeps it from forcing another one before
// something new is committed.
func electionHelps(faults health.Faults, poll pollResult, commit, minCommit uint64) bool {
	return faults.Grade() == wire.Unable && poll.healthyMajority() && commit >= minCommit
}
