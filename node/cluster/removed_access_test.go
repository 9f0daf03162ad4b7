package cluster

import (
	"context"
	"io"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

// replaceByStub stops a node, and connects a stub with the same name and address. The stub serves RPCs with the given handler.
func (f *fleet) replaceByStub(name string, answer peerrpc.Handler) peerrpc.Links {
	f.t.Helper()
	f.server(name).halt()

	address := func(name string) (string, bool) { return addressOf(name), true }
	links, err := f.net.of(name, addressOf(name)).Connect(address, answer)
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { _ = links.Close() })
	return links
}

// The members reject a removed founder's Raft messages, although their settings still list that founder. Otherwise the founder
// could become their leader.
func TestRemovedNodeCannotLead(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f := startCluster(t, 3, func(_ string, c *Config) {
			if guardOff {
				rewire(c, acceptFormerMembers)
			}
		})
		f.makeLeader("n1").mustRemove(t, "n3")
		f.mustHavePassports("n2", f.createPassports("n1", 1)...)

		links := f.replaceByStub("n3", func(context.Context, string, string, []byte) ([]byte, error) { return nil, io.EOF })
		stub, err := links.Transport()
		if err != nil {
			t.Fatal(err)
		}
		defer stub.(io.Closer).Close()

		// The heartbeat must be rejected, whether its header names the real sender or a member.
		for to, claimed := range map[string]string{"n1": "n3", "n2": "n1"} {
			header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(claimed), Addr: []byte(claimed)}
			heartbeat := &raft.AppendEntriesRequest{RPCHeader: header, Term: 1000}
			var reply raft.AppendEntriesResponse
			err := stub.AppendEntries(raft.ServerID(to), "", heartbeat, &reply)
			if reply.Success != guardOff {
				t.Errorf("heartbeat to %s in the name of %s: accepted = %t (%v), want %t", to, claimed, reply.Success, err, guardOff)
			}
		}
	})
}

// Members still send hello requests to a removed founder. The founder's replies must neither stop a member, nor make the founder
// a member again.
func TestHelloRepliesFromRemovedFounderAreIgnored(t *testing.T) {
	for name, refusal := range map[string]error{"it names itself as a voter": nil, "it calls the member a duplicate": peerrpc.ErrDuplicateNode} {
		runInBubble(t, name, func(t *testing.T) {
			f := startCluster(t, 3, nil)
			n1 := f.makeLeader("n1")
			n1.mustRemove(t, "n3")
			testkit.Eventually(t, "n1 has caught up", func() bool { return !n1.others.TrustsHelloReply("n3") })

			var hellos atomic.Int64
			f.server("n2").halt() // without a leader, n1 polls its peers for the voter list
			f.replaceByStub("n3", func(context.Context, string, string, []byte) ([]byte, error) {
				hellos.Add(1)
				return peerrpc.EncodeReply(startup.HelloReply{HasRun: true, Voters: f.founders, ConfigurationIndex: math.MaxUint64}, refusal)
			})
			time.Sleep(15 * time.Second) // allow several rounds of RunLeaderDiscovery (the time is virtual)

			if hellos.Load() == 0 {
				t.Fatal("precondition not met: n3 got no hello")
			}
			if err := n1.Err(); err != nil || n1.others.IsPresumedMember("n3") {
				t.Errorf("n1 has the error %v, and trusts n3: %t; want neither", err, n1.others.IsPresumedMember("n3"))
			}
		})
	}
}

// n4 misses the removal of n3, and still lists n3 as a voter. Its hello reply must not make n1 trust n3 again.
func TestStaleVoterListCannotReinstateRemovedNode(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 4, nil)
		n1 := f.makeLeader("n1")
		f.mustHavePassports("n4", f.createPassports("n1", 1)...)
		f.net.holdRaft("n1", "n4")
		n1.mustRemove(t, "n3")

		n1.others.PollKnownPeers(t.Context(), n1.duplicates.SendHello)
		if n1.others.IsPresumedMember("n3") {
			t.Error("n1 trusts the removed n3")
		}
	})
}

func TestNodeAcceptsLeaderThatRejoinedDuringPartition(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 4, nil)
		n1 := f.makeLeader("n1")
		n1.mustRemove(t, "n3")
		testkit.Eventually(t, "n4 knows of the removal", func() bool {
			n4 := f.server("n4").node()
			return n4 != nil && !n4.others.TrustsHelloReply("n3")
		})

		f.net.refuse("n4")
		n1.mustJoin(t, peerrpc.Peer{Name: "n3", Address: addressOf("n3")}, false)
		testkit.Eventually(t, "n3 leads", func() bool {
			return n1.TransferLeadership(timeoutContext(t), "n3") == nil && n1.leader() == "n3"
		})
		all := f.createPassports("n3", 1)

		f.net.holdRaft("n1", "n4") // stop n1, the former leader, from telling n4 about the join
		f.net.setAdmits(f.admits)
		f.mustHavePassports("n4", all...)
	})
}

// All voters were replaced while a replica was down. The replica can find the new leader only through its updated settings.
func TestReplicaFindsLeaderAfterAllVotersAreReplaced(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		replica := f.add("r1", true)
		replica.start()
		f.leader().mustJoin(t, peerrpc.Peer{Name: "r1", Address: addressOf("r1")}, true)
		f.mustHavePassports("r1", f.createPassports("n1", 1)...)
		replica.halt()

		n2 := peerrpc.Peer{Name: "n2", Address: addressOf("n2")}
		f.add("n2", false).start()
		f.leader().mustJoin(t, n2, false)
		f.makeLeader("n2").mustRemove(t, "n1")
		f.server("n1").halt()
		all := f.createPassports("n2", 1)

		f.founders = []peerrpc.Peer{n2}
		replica.start()
		f.mustHavePassports("r1", all...)
	})
}

func TestMembershipChangeIsLoggedWithItsRequester(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var log operatorMessages
		f := startCluster(t, 3, func(_ string, c *Config) { c.onEvent = log.add })
		f.waitAllUp()
		f.makeLeader("n1")

		n2 := f.server("n2").node()
		n2.mustRemove(t, "n3")
		n2.mustJoin(t, peerrpc.Peer{Name: "n3", Address: addressOf("n3")}, false)
		if err := n2.TransferLeadership(timeoutContext(t), "n1"); err != nil {
			t.Fatal(err)
		}

		for _, change := range []string{"remove node n3", "join node n3 at n3:7500", "transfer leadership to node n1"} {
			if log.count("node n2 asks to "+change) == 0 {
				t.Errorf("no node has logged that n2 asks to %s", change)
			}
		}
	})
}
