package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
)

// startSteady starts three nodes that keep their leader even if the machine stalls for seconds. It is for
// tests that hold on to one leader. A failover takes ten seconds or more.
func startSteady(t testing.TB, change func(name string, c *Config)) *fleet {
	t.Helper()
	return startSteadyOn(t, newNet(), change)
}

// startSteadyOn is like startSteady, but with the test's own network.
func startSteadyOn(t testing.TB, network *memNet, change func(name string, c *Config)) *fleet {
	t.Helper()
	network.timeout = time.Minute
	f := newFleet(t, 3, network, func(name string, c *Config) {
		patient(name, c)
		c.TransferStall, c.LeaderWait, c.StartRaft = time.Hour, steadyFor, startSteadyRaft
		if change != nil {
			change(name, c)
		}
	})
	for _, s := range f.servers {
		s.start()
	}
	testkit.Eventually(t, "all founders take part", func() bool {
		return !slices.ContainsFunc(f.servers, func(s *server) bool {
			n := s.node()
			return n == nil || !n.entrance.participation.started()
		})
	})
	f.server("n1").node().entrance.trans.standForElection("n1")
	f.prepare()
	return f
}

// steadyFor is the longest stall that a steady leader outlasts.
const steadyFor = 10 * time.Second

// startSteadyRaft lengthens only Raft's own timers. With such a lease in Config, no bounded read would be
// answered.
func startSteadyRaft(c *raft.Config, machine raft.FSM, log raft.LogStore, stable raft.StableStore,
	snaps raft.SnapshotStore, trans raft.Transport) (*raft.Raft, error) {
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = steadyFor, steadyFor, steadyFor
	return StartRaft(c, machine, log, stable, snaps, trans)
}
