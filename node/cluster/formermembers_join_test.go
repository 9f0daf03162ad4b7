package cluster

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

// n1 is recovered after a quorum loss, and n2 then joins it. The former members still have n2 in their configuration, so n2 must
// drop their Raft messages, as n1 does. If n2 accepted those messages, the former members would learn n2's term, win an election
// with n2's vote, and overwrite n2's entries.
func TestNewNodeIgnoresFormerMembersAfterRecovery(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var refused atomic.Bool
		f := startCluster(t, 5, func(name string, c *Config) {
			if name == "n2" {
				c.onEvent = func(what string) {
					if strings.Contains(what, "still runs with its old data") {
						refused.Store(true)
					}
				}
			}
		})

		f.createPassports("n2", 5)
		f.waitSettled()
		for _, s := range f.servers {
			s.halt()
		}

		// Recover n1 alone, and join n2 to it with an empty disk.
		n1 := f.server("n1")
		n2 := f.server("n2")
		n3 := f.server("n3")
		n1.recover()
		p, op := newPassport()
		f.write("n1", op)
		n2.wipe()
		n2.start()
		n1.node().mustJoin(t, peerrpc.Peer{Name: "n2", Address: addressOf("n2")}, false)
		f.mustHavePassports("n2", p)

		// The other three come back with their old data. They are a majority of the former five.
		for _, name := range []string{"n3", "n4", "n5"} {
			f.server(name).start()
		}
		testkit.Eventually(t, "n2 gets a message from a former member", func() bool { return refused.Load() || n2.err() != nil })

		for range 3 { // hold several elections, each of which sends messages to n2
			old := f.leader("n1", "n2") // the leader among the former members
			_ = old.handover.TransferToHealthiest(t.Context())
			q, op := newPassport()
			f.write("n1", op) // cannot commit without n2
			if n2.err() != nil {
				t.Fatalf("n2 exited: %v", n2.err())
			}
			f.mustHavePassports("n2", p, q)
		}

		// Make n2 the leader. n2 then admits n3. Later it admits n1, which returns with an empty disk. n2 must pass the recovery
		// record to both nodes, so that they too drop messages from former members.
		testkit.Eventually(t, "n2 leads", func() bool {
			_ = n1.node().TransferLeadership(timeoutContext(t), "n2")
			return n2.node().leadership.Leading() != nil
		})

		first, err := n1.node().data.RecoveryRecord()
		if err != nil {
			t.Fatal(err)
		}

		n3.halt()
		n3.wipe()
		n3.start()
		n2.node().mustJoin(t, peerrpc.Peer{Name: "n3", Address: addressOf("n3")}, false)
		f.mustHavePassports("n3", p)

		n1.halt()
		n1.wipe()
		n1.start()
		f.mustHavePassports("n1", p)

		for _, s := range []*server{n1, n3} {
			r, err := s.node().data.RecoveryRecord()
			if err != nil || r == nil || r.Index != first.Index || r.Term != first.Term || !slices.Equal(r.FormerMembers, []string{"n4", "n5"}) {
				t.Errorf("recovery record of %s: got %+v, %v, want the former members n4 and n5, index %d and term %d",
					s.name, r, err, first.Index, first.Term)
			}
		}
	})
}

// A node that joins a recovered registry first receives entries from before the recovery. The configuration in those entries
// lists former members, some of which still run with their old data. The new node must not treat them as members. It must,
// however, accept any leader that was elected since the recovery. That includes a former member that was readmitted later than
// the new node.
func TestNewNodeRejectsLeadersFromBeforeRecovery(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		last := n.raft.LastIndex()
		// The node under test is named "a". Its Raft log ends before the recovery entry of notReached, and contains that of
		// "reached".
		notReached := &startup.RecoveryRecord{FormerMembers: []string{"a", "n2"}, Index: last + 5, Term: 1 << 40}
		reached := &startup.RecoveryRecord{FormerMembers: notReached.FormerMembers, Index: last, Term: notReached.Term}

		// Term 5 is from before the recovery.
		for _, tt := range []struct {
			name     string
			recovery *startup.RecoveryRecord
			sender   string
			q        raft.WithRPCHeader
			refused  bool
		}{
			{name: "a vote for a former member", recovery: notReached, sender: "a", q: &raft.RequestVoteRequest{Term: 5}, refused: true},
			{
				name:     "a pre-vote for a former member",
				recovery: notReached, sender: "a", q: &raft.RequestPreVoteRequest{Term: 5}, refused: true,
			},
			{name: "entries of a former leader", recovery: notReached, sender: "a", q: &raft.AppendEntriesRequest{Term: 5}, refused: true},
			{
				name:     "a snapshot of a former leader",
				recovery: notReached, sender: "a", q: &raft.InstallSnapshotRequest{Term: 5}, refused: true,
			},
			{
				name:     "a leader elected after the recovery",
				recovery: notReached, sender: "n2",
				q: &raft.AppendEntriesRequest{Term: notReached.Term + 1, PrevLogEntry: last + 70}, refused: false,
			},
			{
				name:     "its heartbeat",
				recovery: notReached, sender: "n2", q: &raft.AppendEntriesRequest{Term: notReached.Term + 1},
				refused: false,
			},
			{
				name:     "its snapshot",
				recovery: notReached, sender: "n2", q: &raft.InstallSnapshotRequest{Term: notReached.Term + 1},
				refused: false,
			},
			{name: "a vote for a member", recovery: reached, sender: "a", q: &raft.RequestVoteRequest{Term: 5}, refused: false},
			{
				name:     "a vote for a non-member",
				recovery: reached, sender: "n2", q: &raft.RequestVoteRequest{Term: notReached.Term + 1}, refused: true,
			},
			{
				name:     "a snapshot of a non-member",
				recovery: reached, sender: "n2", q: &raft.InstallSnapshotRequest{Term: notReached.Term + 1},
				refused: true,
			},
		} {
			header := raft.RPCHeader{ID: []byte(tt.sender)}
			switch q := tt.q.(type) {
			case *raft.RequestVoteRequest:
				q.RPCHeader = header
			case *raft.RequestPreVoteRequest:
				q.RPCHeader = header
			case *raft.AppendEntriesRequest:
				q.RPCHeader = header
			case *raft.InstallSnapshotRequest:
				q.RPCHeader = header
			}

			filter := n.newFormerMembers(tt.recovery)
			rpc := raft.RPC{Command: tt.q, Reader: strings.NewReader(""), RespChan: make(chan raft.RPCResponse, 1)}
			if refused := filter.RejectIfFromFormerMember(rpc); refused != tt.refused {
				t.Errorf("%s: refused = %t, want %t", tt.name, refused, tt.refused)
			}
		}
	})
}
