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

// pollOf returns the poll of a cluster with this many voters. Each further argument is the faults of a voter that answers.
func pollOf(voters int, answers ...health.Faults) pollResult {
	poll := pollResult{voters: voters}
	for _, faults := range answers {
		poll.answered = append(poll.answered, candidate{faults: faults})
	}
	return poll
}

func TestDecideStepDown(t *testing.T) {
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
		faults    health.Faults
		poll      pollResult
		hasMuted  bool
		dueAt     time.Time
		want      action
		wantDueAt time.Time
	}{
		{"a healthier voter starts the delay", slow, pollOf(3, nil, slow), false, unset, actionWait, delayed},
		{"the delay is not over", slow, pollOf(3, nil, slow), false, soon, actionWait, soon},
		{"the delay is over", slow, pollOf(3, nil, slow), false, now, actionTransfer, now},
		{"a lesser fault is healthier", full, pollOf(3, slow, full), false, now, actionTransfer, now},
		{"a shared fault ends the delay", slow, pollOf(3, slow, slow), false, now, actionStay, unset},
		{"the others are less healthy", slow, pollOf(3, full, full), false, now, actionStay, unset},
		{"a wrong clock has no delay", wrongClock, pollOf(3, nil, nil), false, unset, actionTransfer, delayed},
		{"nobody answers, without a network fault", full, pollOf(3), false, now, actionStay, unset},
		{"being cut off starts the delay", cutOff, pollOf(3), false, unset, actionWait, delayed},
		{"cut off for the whole delay", cutOff, pollOf(3), false, now, actionMute, now},
		{"cut off, and muted before", cutOff, pollOf(3), true, now, actionStay, unset},
		{"a majority shares the network fault", cutOff, pollOf(3, cutOff), false, now, actionStay, unset},
		{"a minority shares the network fault", cutOff, pollOf(5, cutOff), false, now, actionMute, now},
		{"cut off, but a healthy voter answers", cutOff, pollOf(5, nil), false, now, actionTransfer, now},
	} {
		got, dueAt := decideStepDown(tt.faults, tt.poll, tt.hasMuted, tt.dueAt, now)
		if got != tt.want || !dueAt.Equal(tt.wantDueAt) {
			t.Errorf("%s: %s, due at %s: expected %s, due at %s", tt.name, got, dueAt, tt.want, tt.wantDueAt)
		}
	}
}

func TestElectionHelps(t *testing.T) {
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
		{"unable, beside a healthy majority", full, pollOf(3, nil, nil), minCommit, true},
		{"only impaired", slow, pollOf(3, nil, nil), minCommit, false},
		{"too few answer", full, pollOf(3, nil), minCommit, false},
		{"too few are healthy", full, pollOf(3, nil, slow), minCommit, false},
		{"nothing was committed since the last election", full, pollOf(3, nil, nil), minCommit - 1, false},
	} {
		if got := electionHelps(tt.faults, tt.poll, tt.commit, minCommit); got != tt.want {
			t.Errorf("%s: an election helps: %t", tt.name, got)
		}
	}
}
