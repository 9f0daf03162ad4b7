package handover

import (
	"errors"
	"testing"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/registry/wire"
)

func TestChooseSuccessor(t *testing.T) {
	t.Parallel()
	slowDisk := health.Faults{health.NewFault(wire.AbilityStore, wire.Impaired, "slow")}
	healthy := candidate{name: "healthy", caughtUp: true}
	behind := candidate{name: "behind"}
	older := candidate{name: "older", caughtUp: true, penalty: health.RankUnknown}
	slow := candidate{name: "slow", caughtUp: true, faults: slowDisk}
	recovered := candidate{name: "recovered", caughtUp: true, faults: slowDisk, recovered: true}
	fastClock := candidate{name: "fast", caughtUp: true, clockAhead: time.Minute}
	down := candidate{name: "down", err: errors.New("timeout")}
	anyVoter := func(candidate) error { return nil }

	for _, tt := range []struct {
		name        string
		answered    []candidate
		unreachable []candidate
		accept      filter
		want        choice
	}{
		{"the healthiest", []candidate{slow, older, healthy}, nil, anyVoter, choice{successor: "healthy"}},
		{"an older release before a fault", []candidate{slow, older}, nil, anyVoter, choice{successor: "older"}},
		{"a slow disk before a wrong clock", []candidate{fastClock, slow}, nil, anyVoter, choice{successor: "slow"}},
		{"only one that has caught up", []candidate{behind, slow}, nil, anyVoter, choice{successor: "slow"}},
		{"no other voter", nil, nil, anyVoter, choice{reason: "no other node votes"}},
		{"one is behind and one is down", []candidate{behind}, []candidate{down}, anyVoter,
			choice{reason: "node behind has not caught up, and node down does not answer (timeout)", worthWaiting: true}},
		{"a shared fault", []candidate{slow}, nil, healthierFilter(slowDisk.Rank()), choice{reason: errNotHealthier.Error()}},
		{"the requested voter", []candidate{healthy, older}, nil, requestedFilter("older", 0), choice{successor: "older"}},
		{"the requested voter is down", []candidate{healthy}, []candidate{down}, requestedFilter("down", 0),
			choice{reason: "node down does not answer (timeout)"}},
		{"the requested voter is less healthy", []candidate{healthy, slow}, nil, requestedFilter("slow", 0),
			choice{reason: "node slow is less healthy than the current leader, so it should not become the leader (slow)"}},
		{"the requested voter has recovered", []candidate{recovered}, nil, requestedFilter("recovered", 0),
			choice{successor: "recovered"}},
	} {
		sortByHealth(tt.answered)
		poll := pollResult{answered: tt.answered, unreachable: tt.unreachable}
		if got := poll.choose(tt.accept); got != tt.want {
			t.Errorf("%s: %+v: expected %+v", tt.name, got, tt.want)
		}
	}
}

func TestPollMajorities(t *testing.T) {
	t.Parallel()
	var healthy candidate
	full := candidate{faults: health.Faults{health.NewFault(wire.AbilityStore, wire.Unable, "full")}}

	for _, tt := range []struct {
		name              string
		poll              pollResult
		answered, healthy bool
	}{
		{"the only voter", pollResult{voters: 1}, false, false},
		{"one of two others", pollResult{voters: 3, answered: []candidate{healthy}}, true, false},
		{"both others", pollResult{voters: 3, answered: []candidate{healthy, healthy}}, true, true},
		{"both others, one unhealthy", pollResult{voters: 3, answered: []candidate{healthy, full}}, true, false},
		{"one of four others", pollResult{voters: 5, answered: []candidate{healthy}}, false, false},
	} {
		if answered, healthy := tt.poll.majorityAnswered(), tt.poll.healthyMajority(); answered != tt.answered || healthy != tt.healthy {
			t.Errorf("%s: a majority answered: %t, is healthy: %t", tt.name, answered, healthy)
		}
	}
}
