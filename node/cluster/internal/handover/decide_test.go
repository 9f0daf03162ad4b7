package handover

import (
	"testing"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/registry/wire"
)

func faultOf(ability wire.Ability, grade wire.Fitness) health.Faults {
	return health.Faults{health.NewFault(ability, grade, "a fault")}
}

// pollOf returns a poll result for a cluster with the given number of voters. Each further argument lists the faults of one voter
// that responded, and is nil for a healthy voter.
func pollOf(voters int, answers ...health.Faults) pollResult {
	poll := pollResult{voters: voters}
	for _, faults := range answers {
		poll.answered = append(poll.answered, candidate{faults: faults})
	}
	return poll
}

// A leader with a fault transfers leadership if a healthier voter responds. If none responds and the leader is cut off from the
// majority, the leader stops its heartbeats once to force an election. It waits for stepDownDelay before either action, unless
// its clock is wrong.
func TestUnhealthyLeaderDecidesWhenToStepDown(t *testing.T) {
	t.Parallel()
	slow := faultOf(wire.AbilityStore, wire.Impaired)
	full := faultOf(wire.AbilityStore, wire.Unable)
	wrongClock := faultOf(wire.AbilityClock, wire.Unable)
	cutOff := faultOf(wire.AbilityNetwork, wire.Unable)

	var unset time.Time
	now := time.Now()
	soon := now.Add(1)
	delayed := now.Add(stepDownDelay)

	for _, tt := range []struct {
		name      string
		faults    health.Faults // the leader's faults
		poll      pollResult
		hasMuted  bool
		dueAt     time.Time // when the delay ends, according to the previous decision
		want      action
		wantDueAt time.Time
	}{
		{
			name:   "a healthier voter starts the delay",
			faults: slow, poll: pollOf(3, nil, slow), dueAt: unset, want: actionWait, wantDueAt: delayed,
		},
		{name: "the delay is not over", faults: slow, poll: pollOf(3, nil, slow), dueAt: soon, want: actionWait, wantDueAt: soon},
		{name: "the delay is over", faults: slow, poll: pollOf(3, nil, slow), dueAt: now, want: actionTransfer, wantDueAt: now},
		{
			name:   "a lesser fault is healthier",
			faults: full, poll: pollOf(3, slow, full), dueAt: now, want: actionTransfer, wantDueAt: now,
		},
		{
			name:   "a shared fault ends the delay",
			faults: slow, poll: pollOf(3, slow, slow), dueAt: now, want: actionStay, wantDueAt: unset,
		},
		{
			name:   "the others are less healthy",
			faults: slow, poll: pollOf(3, full, full), dueAt: now, want: actionStay, wantDueAt: unset,
		},
		{
			name:   "a wrong clock has no delay",
			faults: wrongClock, poll: pollOf(3, nil, nil), dueAt: unset, want: actionTransfer, wantDueAt: delayed,
		},
		{
			name:   "nobody answers, without a network fault",
			faults: full, poll: pollOf(3), dueAt: now, want: actionStay, wantDueAt: unset,
		},
		{name: "being cut off starts the delay", faults: cutOff, poll: pollOf(3), dueAt: unset, want: actionWait, wantDueAt: delayed},
		{name: "cut off for the whole delay", faults: cutOff, poll: pollOf(3), dueAt: now, want: actionMute, wantDueAt: now},
		{
			name:   "cut off, and muted before",
			faults: cutOff, poll: pollOf(3), hasMuted: true, dueAt: now, want: actionStay, wantDueAt: unset,
		},
		{
			name:   "a majority shares the network fault",
			faults: cutOff, poll: pollOf(3, cutOff), dueAt: now, want: actionStay, wantDueAt: unset,
		},
		{
			name:   "a minority shares the network fault",
			faults: cutOff, poll: pollOf(5, cutOff), dueAt: now, want: actionMute, wantDueAt: now,
		},
		{
			name:   "cut off, but a healthy voter answers",
			faults: cutOff, poll: pollOf(5, nil), dueAt: now, want: actionTransfer, wantDueAt: now,
		},
	} {
		got, dueAt := decideStepDown(tt.faults, tt.poll, tt.hasMuted, tt.dueAt, now)
		if got != tt.want || !dueAt.Equal(tt.wantDueAt) {
			t.Errorf("%s: %s, due at %s, want %s, due at %s", tt.name, got, dueAt, tt.want, tt.wantDueAt)
		}
	}
}

// Forcing an election helps only if the leader is unable to lead, the healthy followers form a majority, and the commit index has
// reached minCommit. The last condition prevents an endless series of elections.
func TestForcedElectionRequiresHealthyMajority(t *testing.T) {
	t.Parallel()
	const minCommit = 10
	slow := faultOf(wire.AbilityStore, wire.Impaired)
	full := faultOf(wire.AbilityStore, wire.Unable)

	for _, tt := range []struct {
		name   string
		faults health.Faults
		poll   pollResult
		commit uint64
		want   bool
	}{
		{name: "unable, beside a healthy majority", faults: full, poll: pollOf(3, nil, nil), commit: minCommit, want: true},
		{name: "only impaired", faults: slow, poll: pollOf(3, nil, nil), commit: minCommit, want: false},
		{name: "too few answer", faults: full, poll: pollOf(3, nil), commit: minCommit, want: false},
		{name: "too few are healthy", faults: full, poll: pollOf(3, nil, slow), commit: minCommit, want: false},
		{
			name:   "nothing was committed since the last election",
			faults: full, poll: pollOf(3, nil, nil), commit: minCommit - 1, want: false,
		},
	} {
		if got := electionHelps(tt.faults, tt.poll, tt.commit, minCommit); got != tt.want {
			t.Errorf("%s: electionHelps = %t, want %t", tt.name, got, tt.want)
		}
	}
}
