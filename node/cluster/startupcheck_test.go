package cluster

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
)

// At startup a node checks that it can reach a majority. n3 has never received a Raft entry, but n1 and n3 together must still
// count as a majority. Otherwise no leader could be elected.
func TestVoterWithEmptyRaftLogCountsInStartupCheck(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		for _, other := range []string{"n1", "n2"} {
			network.holdRaft("n3", other)
			network.holdRaft(other, "n3")
		}

		f := startClusterOn(t, 3, network, nil, nil)
		all := f.createPassports("n1", 3)
		f.mustHavePassports("n1", all...)
		for _, s := range f.servers {
			s.halt()
		}

		network.clearFaults()
		f.server("n1").start()
		f.server("n3").start()
		f.mustHavePassports("n3", all...)
	})
}

// A node that was down while most voters were replaced must query the current voters at startup. If it waited for a majority of
// the former voters, it would never start.
func TestStartupCheckUsesCurrentVoters(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, newNet(), nil, nil)
		f.waitSettled()
		join := func(name string, replica bool) *server {
			s := f.add(name, replica)
			s.fs = nil
			s.start()
			testkit.Eventually(t, name+" is joined", func() bool {
				return f.leader().AddMember(timeoutContext(t), peerrpc.Peer{Name: name, Address: addressOf(name)}, replica) == nil
			})
			return s
		}

		r := join("r", true)
		all := f.createPassports("n1", 3)
		f.mustHavePassports("r", all...)
		r.halt()

		// While the replica r is down, n4 and n5 replace n1 and n2.
		for joined, removed := range map[string]string{"n4": "n1", "n5": "n2"} {
			join(joined, false)
			testkit.Eventually(t, joined+" votes", func() bool { return !f.leader().data.IsNonvoter(joined) })
			f.makeLeader("n3").mustRemove(t, removed)
			f.server(removed).halt()
		}

		all = append(all, f.createPassports("n3", 3)...)
		r.start()
		f.mustHavePassports("r", all...)
	})
}

// A node receives hello requests from its peers during Recover, when Raft is not running. These requests must not crash the node.
func TestPeerRPCDoesNotCrashOfflineRecovery(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startClusterOn(t, 3, newNet(), nil, nil)
		f.waitSettled()
		f.server("n1").halt()
		s := f.server("n3")
		s.halt()
		f.net.delay("n3", "n2", time.Second) // long enough for n2 to send a hello
		stateDir, err := s.stateDir(s.dir, s.fs)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Recover(t.Context(), s.config(s.dir), stateDir, startup.RecoverOptions{}); !errors.Is(err, registry.Conflict) {
			t.Errorf("recover n3 beside n2: got %v, want a conflict, since they are a majority", err)
		}
	})
}

// The replica r1 has another registry's data. Since r1 is not a voter, the check must log the mismatch and still pass. The test
// also shows that newStartupCheck takes the registry ID and the voter list from the running node.
func TestStartupCheckIgnoresAReplicaOfAnotherRegistry(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		var logged []string
		check := n.newStartupCheck()
		check.Event = func(_ event.Kind, message string, _ ...any) { logged = append(logged, message) }
		check.AskKnown = func(context.Context, startup.HelloFunc) []startup.PollResult {
			return []startup.PollResult{
				{Peer: peerrpc.Peer{Name: "r1"}, Hello: startup.HelloReply{RegistryID: []byte("another")}},
				{Peer: peerrpc.Peer{Name: "r2"}, Hello: startup.HelloReply{RegistryID: n.data.RegistryID()}},
			}
		}

		if passed := check.Run(); !passed {
			t.Fatalf("the check failed: %v", n.Err())
		}
		if len(logged) != 1 || !strings.Contains(logged[0], "those of r1 are of another") {
			t.Errorf("logged %q, want one line that names only r1", logged)
		}
	})
}
