package handover

import (
	"errors"
	"testing"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/registry/wire"
)

// A leader chooses the healthiest voter that has caught up and passes the filter, or says why there is none. The last
// argument of healthierFilter and requestedFilter is the leader's own rank, where 0 is healthy.
func TestLeaderChoosesHealthiestVoterAsSuccessor(t *testing.T) {
	t.Parallel()
	slowDisk := health.Faults{health.NewFault(wire.AbilityStore, wire.Impaired, "slow")}
	healthy := candidate{name: "healthy", caughtUp: true}
	behind := candidate{name: "behind"}
	other := candidate{name: "other", caughtUp: true}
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
		{name: "the healthiest", answered: []candidate{slow, healthy}, accept: anyVoter, want: choice{successor: "healthy"}},
		{
			name:     "a slow disk before a wrong clock",
			answered: []candidate{fastClock, slow}, accept: anyVoter, want: choice{successor: "slow"},
		},
		{name: "only one that has caught up", answered: []candidate{behind, slow}, accept: anyVoter, want: choice{successor: "slow"}},
		{name: "no other voter", accept: anyVoter, want: choice{reason: "no other node votes"}},
		{
			name:     "one is behind and one is down",
			answered: []candidate{behind}, unreachable: []candidate{down}, accept: anyVoter,
			want: choice{reason: "node behind has not caught up, and node down does not answer (timeout)", worthWaiting: true},
		},
		{
			name:     "a shared fault",
			answered: []candidate{slow}, accept: healthierFilter(slowDisk.Severity()),
			want: choice{reason: errNotHealthier.Error()},
		},
		{
			name:     "the requested voter",
			answered: []candidate{healthy, other}, accept: requestedFilter("other", 0),
			want: choice{successor: "other"},
		},
		{
			name:     "the requested voter is down",
			answered: []candidate{healthy}, unreachable: []candidate{down}, accept: requestedFilter("down", 0),
			want: choice{reason: "node down does not answer (timeout)"},
		},
		{
			name:     "the requested voter is less healthy",
			answered: []candidate{healthy, slow}, accept: requestedFilter("slow", 0),
			want: choice{reason: "node slow is less healthy than the current leader, so it should not become the leader (slow)"},
		},
		{
			name:     "the requested voter has recovered",
			answered: []candidate{recovered}, accept: requestedFilter("recovered", 0),
			want: choice{successor: "recovered"},
		},
	} {
		sortByHealth(tt.answered)
		poll := pollResult{answered: tt.answered, unreachable: tt.unreachable}
		if got := poll.choose(tt.accept); got != tt.want {
			t.Errorf("%s: got %+v, want %+v", tt.name, got, tt.want)
		}
	}
}

// majorityAnswered counts the leader toward the majority, but needs at least one response from another voter. healthyMajority
// needs a majority of healthy voters without the leader.
func TestPollDetectsWhetherMajorityIsHealthy(t *testing.T) {
	t.Parallel()
	var healthy candidate
	full := candidate{faults: health.Faults{health.NewFault(wire.AbilityStore, wire.Unable, "full")}}

	for _, tt := range []struct {
		name              string
		poll              pollResult
		answered, healthy bool
	}{
		{name: "the only voter", poll: pollResult{voters: 1}, healthy: false},
		{name: "one of two others", poll: pollResult{voters: 3, answered: []candidate{healthy}}, answered: true, healthy: false},
		{name: "both others", poll: pollResult{voters: 3, answered: []candidate{healthy, healthy}}, answered: true, healthy: true},
		{
			name: "both others, one unhealthy",
			poll: pollResult{voters: 3, answered: []candidate{healthy, full}}, answered: true, healthy: false,
		},
		{name: "one of four others", poll: pollResult{voters: 5, answered: []candidate{healthy}}, healthy: false},
	} {
		answered, healthy := tt.poll.majorityAnswered(), tt.poll.healthyMajority()
		if answered != tt.answered || healthy != tt.healthy {
			t.Errorf("%s: majorityAnswered = %t, healthyMajority = %t, want %t, %t", tt.name, answered, healthy, tt.answered, tt.healthy)
		}
	}
}
