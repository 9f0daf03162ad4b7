package cluster

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
)

// offNet is a network on which calls to a machine without power are not refused. They get no answer, for
// longer than a starting node asks.
func offNet() *memNet {
	n := newNet()
	n.timeout = 2 * begin.AskTimeout
	return n
}

// Former bug: a newcomer asked a machine first that was off, and this took all the time that it had for
// asking. No newcomer was admitted for as long as the machine was off.
func TestAMachineThatIsOffKeepsNoNewcomerOut(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, offNet(), inMemory, nil)
		leader := f.makeLeader("n2")
		f.net.isolate("n1")
		f.net.cut("n1", "n4")
		f.add("n4", false).start()
		leader.mustJoin(t, calls.Peer{Name: "n4", Address: addressOf("n4")}, false)
	})
}

// Former bug: while one machine was off, a member that had lost its disk was not admitted again.
func TestAMachineThatIsOffKeepsNoMemberOut(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 5, offNet(), inMemory, nil)
		all := f.fill("n2", 10)
		f.makeLeader("n2")
		n5 := f.server("n5")
		n5.halt()
		n5.wipe()
		f.net.isolate("n1")
		n5.start()
		f.mustHold("n5", all...)
	})
}

// Former bug: while one machine was off, a restored node did not start, although other nodes of the same
// backup had started already.
func TestAMachineThatIsOffKeepsNobodyWhoWasRestoredOut(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		all := f.fill("n1", 10)
		data := f.backup()
		g := newFleet(t, 3, offNet(), nil)
		n3 := g.server("n3")
		for _, s := range g.servers {
			s.onDisk()
			if err := s.restore(inTime(t), bytes.NewReader(data)); err != nil {
				t.Fatal(err)
			}
		}
		restored := t.TempDir() // the data of n3 before it ran Raft
		if err := os.CopyFS(restored, os.DirFS(n3.dir)); err != nil {
			t.Fatal(err)
		}
		for _, s := range g.servers {
			s.start()
		}
		for _, s := range g.servers {
			g.mustHold(s.name, all...)
		}
		g.makeLeader("n2")
		n3.halt()
		n3.mu.Lock()
		n3.dir = restored
		n3.mu.Unlock()
		g.net.isolate("n1")
		n3.start()
		testkit.Eventually(t, "n3 begins by n2", func() bool { return n3.node() != nil })
	})
}

// Former bug: no newcomer was admitted while the settings of the newcomer did not name the leader. The nodes
// that it asked did not lead, and did not tell it which node did.
func TestANewcomerFindsALeaderThatItsSettingsDoNotName(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		all := f.fill("n1", 10)
		leader := f.settled()
		f.add("n4", false).start()
		leader.mustJoin(t, calls.Peer{Name: "n4", Address: addressOf("n4")}, false)
		leader = f.makeLeader("n4")
		n5 := f.add("n5", false)
		f.net.setAdmits(f.admits)
		n5.start()
		leader.mustJoin(t, calls.Peer{Name: "n5", Address: addressOf("n5")}, false)
		f.mustHold("n5", all...)
		testkit.Eventually(t, "n5 goes by the configuration", func() bool {
			return len(n5.node().others.Told()) == 0 && n5.node().Knows("n4")
		})
	})
}

// Former bug: a node was down while another one was joined. When it came back, it did not know the new node
// and refused its connections. While the new node led, no other node told of it either.
func TestALeaderIsLetInByWhoWasDownWhenItJoined(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.settled()
		n3 := f.server("n3")
		n3.halt()
		f.add("n4", false).start()
		f.leader().mustJoin(t, calls.Peer{Name: "n4", Address: addressOf("n4")}, false)
		f.makeLeader("n4")
		all := f.fill("n4", 10)
		// A former leader tries to reach n3 for a while, and would tell it of n4.
		for _, name := range []string{"n1", "n2"} {
			f.net.holdRaft(name, "n3")
		}
		f.net.setAdmits(f.admits)
		n3.start()
		f.mustHold("n3", all...)
	})
}

// admits reports whether one node (at) accepts a connection from another (from). As in package node,
// Cluster.Knows decides that. While a node is starting, it has no Cluster to ask. Until then, it accepts only
// the founding members, so that no other node has a connection before Knows can refuse it.
func (f *fleet) admits(at, from string) bool {
	if n := f.server(at).node(); n != nil {
		return n.Knows(from)
	}
	return slices.ContainsFunc(f.founders, func(p calls.Peer) bool { return p.Name == from })
}
