package health

import (
	"errors"
	"testing"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/registry/wire"
)

func TestAssess(t *testing.T) {
	t.Parallel()
	now := time.Now()
	full := Result{Ability: wire.AbilityStore, grade: wire.Unable, err: errors.New("full")}
	slow := Result{Ability: wire.AbilityStore, grade: wire.Impaired, err: errors.New("slow")}
	noKey := Result{Ability: wire.AbilitySign, grade: wire.Impaired, err: errors.New("no key")}
	storeOK := Result{Ability: wire.AbilityStore, grade: wire.Unable}
	wasFull := func(ago time.Duration) map[wire.Ability]pastFailure {
		return map[wire.Ability]pastFailure{wire.AbilityStore: {err: full.err, at: now.Add(-ago)}}
	}

	for _, tt := range []struct {
		name      string
		results   []Result
		past      map[wire.Ability]pastFailure
		grade     wire.Fitness
		reasons   string
		recovered bool
	}{
		{"all checks pass", []Result{storeOK}, nil, wire.Fit, "", false},
		{"a slow disk", []Result{storeOK, slow}, nil, wire.Impaired, "slow", false},
		{"one fault for each ability", []Result{full, slow, noKey}, nil, wire.Unable, "full; and no key", false},
		{"just recovered", []Result{storeOK, storeOK}, wasFull(time.Second), wire.Impaired, "until a moment ago, full", true},
		{"recovered long ago", []Result{storeOK}, wasFull(recoveryPeriod), wire.Fit, "", false},
		{"an active fault hides a past one", []Result{storeOK, slow}, wasFull(time.Second), wire.Impaired, "slow", false},
		{"recovered in part", []Result{storeOK, noKey}, wasFull(0), wire.Impaired, "no key; and until a moment ago, full", false},
	} {
		got := assess(tt.results, tt.past, now)
		if got.All().Grade() != tt.grade || got.All().String() != tt.reasons || got.Recovered() != tt.recovered {
			t.Errorf("%s: %+v: expected %s, %q, recovered %t", tt.name, got, tt.grade, tt.reasons, tt.recovered)
		}
	}
}

func TestRankOrdersByHarm(t *testing.T) {
	t.Parallel()
	slow := NewFault(wire.AbilityStore, wire.Impaired, "slow")
	noWitnesses := NewFault(wire.AbilityPublish, wire.Impaired, "no witnesses")
	noKey := NewFault(wire.AbilitySign, wire.Impaired, "no key")
	full := NewFault(wire.AbilityStore, wire.Unable, "full")
	wrongClock := NewFault(wire.AbilityClock, wire.Unable, "wrong clock")
	cutOff := NewFault(wire.AbilityNetwork, wire.Unable, "cut off")

	ascending := []Faults{nil, {slow}, {noWitnesses}, {noKey}, {noKey, slow}, {full}, {full, noKey}, {wrongClock}, {cutOff}}
	for i, worse := range ascending[1:] {
		if better := ascending[i]; better.Rank() >= worse.Rank() {
			t.Errorf("%q does not rank better than %q", better, worse)
		}
	}
}

func TestOffsetFromMajority(t *testing.T) {
	t.Parallel()
	now := time.Now()
	behind := report.Received{At: now, ClockAhead: -time.Minute}
	old := report.Received{At: now.Add(-report.MaxAge - 1), ClockAhead: -time.Minute}
	beforeStep := report.Received{At: now, ClockAhead: -time.Minute, Skew: time.Minute}

	for _, tt := range []struct {
		name    string
		reports map[string]report.Received
		ahead   time.Duration
		known   bool
	}{
		{"no reports", nil, 0, false},
		{"this clock is wrong", map[string]report.Received{"n2": behind, "n3": behind}, time.Minute, true},
		{"another clock is wrong", map[string]report.Received{"n2": behind, "n3": {At: now}}, 0, true},
		{"two clocks that differ", map[string]report.Received{"n2": behind}, 30 * time.Second, true},
		{"an old report", map[string]report.Received{"n2": old}, 0, false},
		{"a report from before this clock was set", map[string]report.Received{"n2": beforeStep}, 0, false},
		{"a nonvoter's report", map[string]report.Received{"replica": behind}, 0, false},
	} {
		ahead, known := offsetFromMajority("n1", []string{"n1", "n2", "n3"}, tt.reports, 0, now)
		if ahead != tt.ahead || known != tt.known {
			t.Errorf("%s: %s, known %t: expected %s, %t", tt.name, ahead, known, tt.ahead, tt.known)
		}
	}
}
