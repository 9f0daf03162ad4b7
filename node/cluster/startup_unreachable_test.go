package cluster

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

// newSlowTimeoutNet returns a network whose timeout is longer than startup.CallTimeout. A call to an isolated node then hangs for
// longer than a starting node waits, like a call to a powered-off machine.
func newSlowTimeoutNet() *memNet {
	n := newNet()
	n.timeout = 2 * startup.CallTimeout
	return n
}

// A new node joins while one member's machine is off. If the call to that machine could use up the whole timeout, no
// node could join until the machine was back.
func TestJoinSucceedsWhileOneMemberIsUnreachable(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, newSlowTimeoutNet(), inMemory, nil)
		leader := f.makeLeader("n2")
		f.net.isolate("n1")
		f.net.cut("n1", "n4")
		f.add("n4", false).start() // false makes n4 a voter, not a replica
		leader.mustJoin(t, peerrpc.Peer{Name: "n4", Address: addressOf("n4")}, false)
	})
}

// A member that has lost its disk is readmitted while another member's machine is off. One outage must not block the
// repair of another.
func TestWipedMemberRejoinsWhileAnotherIsUnreachable(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 5, newSlowTimeoutNet(), inMemory, nil)
		all := f.createPassports("n2", 10)
		f.makeLeader("n2")
		n5 := f.server("n5")
		n5.halt()
		n5.wipe()
		f.net.isolate("n1")
		n5.start()
		f.mustHavePassports("n5", all...)
	})
}

// A restored node starts as soon as it hears from one running node that was restored from the same backup. It does not wait for a
// member whose machine is off.
func TestRestoredNodeStartsWhileAnotherIsUnreachable(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		all := f.createPassports("n1", 10)
		data := f.backup()

		restoredFleet := newFleet(t, 3, newSlowTimeoutNet(), nil)
		n3 := restoredFleet.server("n3")
		for _, s := range restoredFleet.servers {
			s.onDisk()
			if err := s.restore(timeoutContext(t), bytes.NewReader(data)); err != nil {
				t.Fatal(err)
			}
		}

		restoredDir := t.TempDir() // the data of n3 before it ran Raft
		if err := os.CopyFS(restoredDir, os.DirFS(n3.dir)); err != nil {
			t.Fatal(err)
		}

		for _, s := range restoredFleet.servers {
			s.start()
		}
		for _, s := range restoredFleet.servers {
			restoredFleet.mustHavePassports(s.name, all...)
		}

		// Roll n3 back to its freshly restored data, and start it while n1 cannot be reached.
		restoredFleet.makeLeader("n2")
		n3.halt()
		n3.mu.Lock()
		n3.dir = restoredDir
		n3.mu.Unlock()
		restoredFleet.net.isolate("n1")
		n3.start()
		testkit.Eventually(t, "n3 starts with n2's answer", func() bool { return n3.node() != nil })
	})
}

// A new node can join even if its settings do not list the leader, because the followers tell it which node leads. Otherwise no
// node could join while the leader is not a founder.
func TestNewNodeDiscoversLeaderThroughFollowers(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		all := f.createPassports("n1", 10)
		leader := f.waitSettled()
		f.add("n4", false).start()
		leader.mustJoin(t, peerrpc.Peer{Name: "n4", Address: addressOf("n4")}, false)

		// A node's settings name only the founders n1 to n3, so n5 does not know the leader n4.
		leader = f.makeLeader("n4")
		n5 := f.add("n5", false)
		f.net.setAdmits(f.admits)
		n5.start()
		leader.mustJoin(t, peerrpc.Peer{Name: "n5", Address: addressOf("n5")}, false)
		f.mustHavePassports("n5", all...)
		testkit.Eventually(t, "n5 knows n4 from the Raft configuration", func() bool {
			return len(n5.node().others.LearnedPeers()) == 0 && n5.node().IsKnownNode("n4")
		})
	})
}

// A node is down while a new member joins. If the new member becomes the leader, the restarted node must follow it. A node that
// kept rejecting connections from the unknown member could never catch up.
func TestRestartedNodeAcceptsNewMemberAsLeader(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.waitSettled()
		n3 := f.server("n3")
		n3.halt()
		f.add("n4", false).start()
		f.leader().mustJoin(t, peerrpc.Peer{Name: "n4", Address: addressOf("n4")}, false)
		f.makeLeader("n4")
		all := f.createPassports("n4", 10)

		// Block the former leader, which would otherwise keep contacting n3 and tell it about n4.
		for _, name := range []string{"n1", "n2"} {
			f.net.holdRaft(name, "n3")
		}
		f.net.setAdmits(f.admits)
		n3.start()
		f.mustHavePassports("n3", all...)
	})
}

// The method admits reports whether the node "at" accepts a connection from the node "from". As in production,
// Cluster.IsKnownNode decides. A starting node has no Cluster yet, so it accepts only the founders until IsKnownNode is
// available.
func (f *fleet) admits(at, from string) bool {
	if n := f.server(at).node(); n != nil {
		return n.IsKnownNode(from)
	}
	return slices.ContainsFunc(f.founders, func(p peerrpc.Peer) bool { return p.Name == from })
}
