package membership

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/internal/event"
)

// A pause of the leader itself does not count as silence of the followers. Otherwise the leader would remove a live voter after
// all nodes had been paused together.
func TestLeaderPauseDoesNotMarkFollowersDead(t *testing.T) {
	t.Parallel()
	began := time.Now()
	members := raft.Configuration{Servers: []raft.Server{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}}}
	leader := &Autopilot{Settings: Settings{Name: "n1"}, RemoveDeadAfter: time.Hour, Reports: new(report.LatestReports)}
	leader.Reports.Put("n3", report.ReceivedReport{At: began})

	// n3 is silent for two hours, which is twice RemoveDeadAfter. Only a leader that kept polling may conclude that n3 is dead.
	for name, tt := range map[string]struct {
		pollInterval time.Duration
		want         autopilot.NodeStatus
	}{
		"the leader listened all the time": {time.Minute, autopilot.NodeFailed},
		"the leader stood still":           {2 * time.Hour, autopilot.NodeAlive},
	} {
		d := &autopilotDelegate{node: leader}
		var got autopilot.NodeStatus
		for passed := time.Duration(0); passed <= 2*time.Hour; passed += tt.pollInterval {
			got = d.servers(members, began.Add(passed))["n3"].NodeStatus
		}
		if got != tt.want {
			t.Errorf("%s: n3 is %s, want %s", name, got, tt.want)
		}
	}
}

// slowRemovals is a fake Raft whose RemoveServer future blocks until it receives a result from outcomes.
type slowRemovals struct {
	AutopilotRaft
	raft.IndexFuture
	outcomes chan error
}

func (r slowRemovals) RemoveServer(raft.ServerID, uint64, time.Duration) raft.IndexFuture { return r }
func (r slowRemovals) Error() error                                                       { return <-r.outcomes }

func TestDeadMemberRemovalIsLoggedOnlyOnSuccess(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		removals := slowRemovals{outcomes: make(chan error)}
		var reported atomic.Int32
		d := &autopilotDelegate{node: &Autopilot{Raft: removals, Life: lifecycle.New()}}
		d.node.Event = func(event.Kind, string, ...any) { reported.Add(1) }

		for want, outcome := range []error{raft.ErrLeadershipLost, nil} {
			d.RemoveFailedServer(&autopilot.Server{ID: "n3"})
			d.RemoveFailedServer(&autopilot.Server{ID: "n3"}) // the next round starts no second removal
			removals.outcomes <- outcome
			synctest.Wait()
			if got := int(reported.Load()); got != want {
				t.Errorf("after the outcome %v: %d removals were reported, want %d", outcome, got, want)
			}
		}
	})
}
