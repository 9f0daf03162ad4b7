package cluster

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/peerrpc"
)

// expectLines sleeps for the given duration, and then checks that each text occurs in the fleet's log the wanted number of times.
func (f *fleet) expectLines(wait time.Duration, want map[string]int) {
	f.t.Helper()
	time.Sleep(wait)
	for text, count := range want {
		if got := strings.Count(f.log.String(), text); got != count {
			f.t.Errorf("%d lines have %s, want %d", got, text, count)
		}
	}
}

func TestLeaderChangesAndUnreachableMembersAreLogged(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.waitAllUp()
		n1 := f.makeLeader("n1")
		replica := f.add("r1", true)
		replica.start()
		n1.mustJoin(t, peerrpc.Peer{Name: "r1", Address: replica.address}, true)
		wait := n1.cfg.ReportWait + 6*time.Second
		f.expectLines(time.Second, map[string]int{`msg="member unreachable"`: 0})

		f.server("n3").halt()
		replica.halt()
		f.expectLines(wait, map[string]int{
			`level=WARN msg="member unreachable" on=n1 component=cluster member=n3 what="this node cannot reach n3`: 1,
			`level=WARN msg="member unreachable" on=n2 component=cluster member=n3`:                                 1,
			`level=WARN msg="member unreachable" on=n1 component=cluster member=r1`:                                 1,
			`msg="member reachable"`: 0,
		})

		f.server("n3").start()
		replica.start()
		f.expectLines(5*time.Second, map[string]int{
			`level=INFO msg="member reachable" on=n1 component=cluster member=n3`: 1,
			`level=INFO msg="member reachable" on=n2 component=cluster member=n3`: 1,
			`level=INFO msg="member reachable" on=n1 component=cluster member=r1`: 1,
		})

		term := f.makeLeader("n2").raft.CurrentTerm()
		time.Sleep(time.Second)
		for _, s := range f.servers {
			if !f.log.hasLine(`msg="new leader"`, "on="+s.name, "leader=n2", fmt.Sprint("term=", term)) {
				t.Errorf("%s has not logged that n2 leads in term %d", s.name, term)
			}
		}
	})
}

// A node that missed its own removal entry still believes that it is a voter, and all its pings are rejected. The node must log
// that it was removed, not that the members are unreachable.
func TestRemovalIsNotLoggedAsNetworkFault(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.waitAllUp()
		n1 := f.makeLeader("n1")

		f.net.holdRaft("n1", "n3")
		n1.mustRemove(t, "n3")
		f.expectLines(n1.cfg.ReportWait+6*time.Second, map[string]int{
			`msg="node removed" on=n3`:        1,
			`msg="node unable to lead" on=n3`: 0,
			`msg="member unreachable"`:        0,
		})
	})
}

// A removed founder is still listed in the members' settings, so the members accept its connections and reject only its Raft
// messages. They log the rejections at INFO, and warn only if the messages continue.
func TestRepeatedRPCsFromRemovedFounderCauseWarning(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.waitAllUp()
		f.makeLeader("n1").mustRemove(t, "n3")
		f.mustHavePassports("n2", f.createPassports("n1", 1)...)

		links := f.replaceByStub("n3", func(context.Context, string, string, []byte) ([]byte, error) { return nil, io.EOF })
		stub, err := links.Transport()
		if err != nil {
			t.Fatal(err)
		}
		defer stub.(io.Closer).Close()
		requestVote := func() {
			request := &raft.RequestVoteRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, Term: 1000}
			if err := stub.RequestVote("n2", "", request, new(raft.RequestVoteResponse)); err == nil {
				t.Error("n2 has answered a removed node's request for a vote")
			}
		}

		requestVote()
		requestVote()
		f.expectLines(time.Second, map[string]int{`level=INFO msg="removed sender refused" on=n2`: 1, `msg="sender refused"`: 0})

		f.server("n1").halt() // halt n1, so that the ten virtual minutes below pass quickly
		time.Sleep(10 * time.Minute)
		requestVote()
		f.expectLines(time.Second, map[string]int{`level=WARN msg="sender refused" on=n2`: 1})
	})
}
