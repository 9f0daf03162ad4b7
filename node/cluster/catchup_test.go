package cluster

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/wire"
)

// slowMachine takes 400 ms for each entry while its "slow" flag is set.
type slowMachine struct {
	raft.BatchingFSM
	slow *atomic.Bool
}

func (m slowMachine) ApplyBatch(logs []*raft.Log) (results []any) {
	for i := range logs {
		if m.slow.Load() {
			time.Sleep(400 * time.Millisecond)
		}
		results = append(results, m.BatchingFSM.ApplyBatch(logs[i:i+1])...)
	}
	return results
}

// startWithSlowNode starts a cluster in which the named node applies entries slowly, until the returned flag is cleared.
func startWithSlowNode(t *testing.T, voters int, name string) (f *fleet, slow *atomic.Bool) {
	slow = new(atomic.Bool)
	f = startCluster(t, voters, func(node string, c *Config) {
		if node == name {
			rewire(c, func(w *wiring) { w.machine = slowMachine{w.machine.(raft.BatchingFSM), slow} })
		}
	})
	t.Cleanup(func() { slow.Store(false) })
	return f, slow
}

// writeFor creates five passports a second for the duration d. It calls the function "between" after each passport.
func (f *fleet) writeFor(d time.Duration, between func()) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		f.createPassports("n1", 1)
		between()
	}
}

func (n *node) statusOf(name string) wire.NodeStatus {
	members := n.LocalOverview().Nodes
	return members[slices.IndexFunc(members, func(m wire.NodeStatus) bool { return m.Name == name })]
}

func TestLaggingNodeIsUnhealthyUntilItCatchesUp(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, slow := startWithSlowNode(t, 3, "n3")
		leader, lagging := f.makeLeader("n1"), f.server("n3").node()
		slow.Store(true)
		f.writeFor(15*time.Second, func() {})

		f.writeFor(20*time.Second, func() {
			if err := lagging.CheckReady(); err == nil || leader.statusOf("n3").Healthy {
				t.Fatalf("got the readiness %v and the status %+v, want neither ready nor healthy", err, leader.statusOf("n3"))
			}
		})

		slow.Store(false)
		testkit.Eventually(t, "the node is healthy", func() bool { return leader.statusOf("n3").Healthy })
		if err := lagging.CheckReady(); err != nil {
			t.Errorf("the healthy node is not ready: %v", err)
		}
	})
}

func TestJoinWaitsUntilNewNodeIsReady(t *testing.T) {
	for name, replica := range map[string]bool{"voter": false, "replica": true} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				f, slow := startWithSlowNode(t, 1, "n2")
				leader, s := f.leader(), f.add("n2", replica)
				f.writeFor(2*time.Second, func() {})
				slow.Store(true)
				s.start()
				time.Sleep(time.Second)

				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
				defer cancel()
				joined := make(chan error, 1)
				go func() { joined <- leader.AddMember(ctx, peerrpc.Peer{Name: s.name, Address: s.address}, replica) }()
				f.writeFor(25*time.Second, func() {})
				if len(joined) > 0 {
					t.Fatalf("Join has returned %v, with the node's readiness %v", <-joined, s.node().CheckReady())
				}
				if votes := leader.statusOf("n2").Voter; votes == replica {
					t.Errorf("the node has stored the log, and votes: %t", votes)
				}

				slow.Store(false)
				if err := <-joined; err != nil || s.node().CheckReady() != nil {
					t.Errorf("Join has returned %v, with the node's readiness %v", err, s.node().CheckReady())
				}
			})
		})
	}
}
