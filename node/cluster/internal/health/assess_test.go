package health

import (
	"errors"
	"testing"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/registry/wire"
)

// A node's grade is that of its worst fault, and each ability has at most one fault. A cleared fault leaves the node impaired for
// recoveryPeriod. HasOnlyClearedFaults is true if no other faults remain.
func TestWorstFaultDeterminesHealthGrade(t *testing.T) {
	t.Parallel()
	now := time.Now()
	full := CheckResult{Ability: wire.AbilityStore, grade: wire.Unable, err: errors.New("full")}
	slow := CheckResult{Ability: wire.AbilityStore, grade: wire.Impaired, err: errors.New("slow")}
	noKey := CheckResult{Ability: wire.AbilitySign, grade: wire.Impaired, err: errors.New("no key")}
	storeOK := CheckResult{Ability: wire.AbilityStore, grade: wire.Unable} // no err, so the check passes
	wasFull := func(ago time.Duration) map[wire.Ability]pastFailure {
		return map[wire.Ability]pastFailure{wire.AbilityStore: {err: full.err, at: now.Add(-ago)}}
	}

	for _, tt := range []struct {
		name      string
		results   []CheckResult
		past      map[wire.Ability]pastFailure
		grade     wire.Fitness
		reasons   string
		recovered bool
	}{
		{name: "all checks pass", results: []CheckResult{storeOK}, grade: wire.Fit, recovered: false},
		{name: "a slow disk", results: []CheckResult{storeOK, slow}, grade: wire.Impaired, reasons: "slow", recovered: false},
		{
			name:    "one fault for each ability",
			results: []CheckResult{full, slow, noKey}, grade: wire.Unable, reasons: "full; and no key", recovered: false,
		},
		{
			name:    "just recovered",
			results: []CheckResult{storeOK, storeOK}, past: wasFull(time.Second), grade: wire.Impaired,
			reasons: "until a moment ago, full", recovered: true,
		},
		{name: "recovered long ago", results: []CheckResult{storeOK}, past: wasFull(recoveryPeriod), grade: wire.Fit, recovered: false},
		{
			name:    "an active fault hides a past one",
			results: []CheckResult{storeOK, slow}, past: wasFull(time.Second), grade: wire.Impaired, reasons: "slow",
			recovered: false,
		},
		{
			name:    "recovered in part",
			results: []CheckResult{storeOK, noKey}, past: wasFull(0), grade: wire.Impaired,
			reasons: "no key; and until a moment ago, full", recovered: false,
		},
	} {
		got := assess(tt.results, tt.past, now)
		if got.AllFaults().OverallFitness() != tt.grade || got.AllFaults().String() != tt.reasons || got.HasOnlyClearedFaults() != tt.recovered {
			t.Errorf("%s: got %+v, want %s, %q, recovered %t", tt.name, got, tt.grade, tt.reasons, tt.recovered)
		}
	}
}

// A lower rank is healthier. The worst fault dominates the rank, and each additional fault makes it worse.
func TestFaultsAreRankedBySeverity(t *testing.T) {
	t.Parallel()
	slow := NewFault(wire.AbilityStore, wire.Impaired, "slow")
	noWitnesses := NewFault(wire.AbilityPublish, wire.Impaired, "no witnesses")
	noKey := NewFault(wire.AbilitySign, wire.Impaired, "no key")
	full := NewFault(wire.AbilityStore, wire.Unable, "full")
	wrongClock := NewFault(wire.AbilityClock, wire.Unable, "wrong clock")
	cutOff := NewFault(wire.AbilityNetwork, wire.Unable, "cut off")

	ascending := []Faults{nil, {slow}, {noWitnesses}, {noKey}, {noKey, slow}, {full}, {full, noKey}, {wrongClock}, {cutOff}}
	for i, worse := range ascending[1:] {
		if better := ascending[i]; better.Severity() >= worse.Severity() {
			t.Errorf("%q does not rank better than %q", better, worse)
		}
	}
}

// offsetFromMajority returns how far n1's clock is ahead of the median of the voters' clocks. The median includes n1's own clock.
// The offset is known only if n1 and the voters with usable reports form a majority.
func TestClockOffsetIsMeasuredAgainstMedianOfVoters(t *testing.T) {
	t.Parallel()
	now := time.Now()
	behind := report.ReceivedReport{At: now, ClockAhead: -time.Minute}
	old := report.ReceivedReport{At: now.Add(-report.MaxAge - 1), ClockAhead: -time.Minute}

	// This report's Skew differs from n1's current skew (0), which means that n1's clock was stepped after the report arrived.
	beforeStep := report.ReceivedReport{At: now, ClockAhead: -time.Minute, Skew: time.Minute}

	for _, tt := range []struct {
		name    string
		reports map[string]report.ReceivedReport
		ahead   time.Duration
		known   bool
	}{
		{name: "no reports", known: false},
		{name: "this clock is wrong", reports: map[string]report.ReceivedReport{"n2": behind, "n3": behind}, ahead: time.Minute, known: true},
		{name: "another clock is wrong", reports: map[string]report.ReceivedReport{"n2": behind, "n3": {At: now}}, known: true},
		// The median of two clocks lies halfway between them.
		{name: "two clocks that differ", reports: map[string]report.ReceivedReport{"n2": behind}, ahead: 30 * time.Second, known: true},
		{name: "an old report", reports: map[string]report.ReceivedReport{"n2": old}, known: false},
		{name: "a report from before this clock was set", reports: map[string]report.ReceivedReport{"n2": beforeStep}, known: false},
		{name: "a nonvoter's report", reports: map[string]report.ReceivedReport{"replica": behind}, known: false},
	} {
		ahead, known := offsetFromMajority("n1", []string{"n1", "n2", "n3"}, tt.reports, 0, now)
		if ahead != tt.ahead || known != tt.known {
			t.Errorf("%s: %s, known %t, want %s, %t", tt.name, ahead, known, tt.ahead, tt.known)
		}
	}
}
