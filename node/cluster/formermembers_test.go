package cluster

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
)

// The method recover runs quorum-loss recovery on a stopped node, and starts the node. The recovery makes that node the only
// member.
func (s *server) recover() {
	s.f.t.Helper()
	stateDir, err := s.stateDir(s.dir, s.fs)
	if err != nil {
		s.f.t.Fatal(err)
	}
	if _, err := Recover(s.f.t.Context(), s.config(s.dir), stateDir, startup.RecoverOptions{}); err != nil {
		s.f.t.Fatal(err)
	}
	s.start()
}

// recoveredTooSoon starts three nodes and recovers n1 as if n2 and n3 were lost. n1 then acknowledges the creation of p. Finally
// n2 and n3 restart with their old data. They are a majority of the former members, and elect their own leader.
func recoveredTooSoon(t *testing.T, disabledGuards ...func(*wiring)) (f *fleet, p *passport) {
	t.Helper()
	return recoveredTooSoonOn(t, newNet(), disabledGuards...)
}

func recoveredTooSoonOn(t *testing.T, network *memNet, disabledGuards ...func(*wiring)) (f *fleet, p *passport) {
	t.Helper()
	f = startClusterOn(t, 3, network, inMemory, func(_ string, c *Config) { rewire(c, disabledGuards...) })
	f.createPassports("n2", 5)
	f.waitSettled()
	f.makeLeader("n2")
	for _, s := range f.servers {
		s.halt()
	}

	f.server("n1").recover()
	p, op := newPassport()
	f.write("n1", op)
	f.server("n2").start()
	f.server("n3").start()
	f.leader("n1")
	return f, p
}

// Recover fails while a majority of the voters is running, unless it is forced.
func TestRecoveryIsRefusedWhileMajorityIsAlive(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, longTimeouts)
		f.createPassports("n1", 3)
		f.waitSettled()
		f.makeLeader("n2")
		n1 := f.server("n1")
		n2 := f.server("n2")
		n3 := f.server("n3")
		n1.halt()
		stateDir, err := n1.stateDir(n1.dir, n1.fs)
		if err != nil {
			t.Fatal(err)
		}

		refused := func(parts ...string) {
			t.Helper()
			_, err := Recover(t.Context(), n1.config(n1.dir), stateDir, startup.RecoverOptions{})
			if !errors.Is(err, registry.Conflict) {
				t.Fatalf("recover beside a majority: got %v, want a refusal as conflict", err)
			}
			for _, part := range append(parts, "Nothing was changed", "Start node n1", "dcann cluster remove --config FILE n1") {
				if !strings.Contains(err.Error(), part) {
					t.Errorf("recover beside a majority: got %v, want it to say %q", err, part)
				}
			}
		}

		refused("n2, n3 answered", "n3 says that n2 leads")

		// A single running node is enough to reject the recovery if that node is a leader.
		n3.halt()
		n2.halt()
		f.server("n3").recover()
		f.leader("n1", "n2")
		refused("n3 answered", "n3 goes on without n1")
		if _, err := Recover(t.Context(), n1.config(n1.dir), stateDir, startup.RecoverOptions{Force: true}); err != nil {
			t.Errorf("forced recovery: got %v, want nil", err)
		}
	})
}

// If two of the other four voters respond, they form a majority with this node, so the recovery is rejected. If only one
// responds, the recovery is allowed.
func TestRecoveryIsAllowedOnlyWhenQuorumIsLost(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 5, nil)
		f.createPassports("n1", 3)
		f.waitSettled()
		n1 := f.server("n1")
		for _, name := range []string{"n1", "n2", "n3"} {
			f.server(name).halt()
		}

		for _, name := range []string{"n4", "n5"} {
			testkit.Eventually(t, name+" finds that nobody leads", func() bool {
				n := f.server(name).node()
				return n != nil && n.leader() == ""
			})
		}

		stateDir, err := n1.stateDir(n1.dir, n1.fs)
		if err != nil {
			t.Fatal(err)
		}

		_, err = Recover(t.Context(), n1.config(n1.dir), stateDir, startup.RecoverOptions{})
		if !errors.Is(err, registry.Conflict) || !strings.Contains(err.Error(), "with node n1, 3 of the 5 that vote are there") {
			t.Errorf("recovery while three of five voters are alive: got %v, want a Conflict that counts them", err)
		}

		f.server("n4").halt()
		n1.recover()
		_, op := newPassport()
		f.write("n1", op)
	})
}

// A leader with a different history tries to overwrite entries that a node has already applied. The state cannot undo them, so
// the node must stop instead of serving data that no other node has.
//
// With guardOff, the test disables the Raft log's check against such overwrites, and expects n1 to keep running with its diverged
// data. In both runs, n1 accepts the former members' messages, so that they reach its Raft log.
func TestNodeStopsWhenAppliedEntriesAreOverwritten(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		disabledGuards := []func(*wiring){acceptFormerMembers}
		if guardOff {
			disabledGuards = append(disabledGuards, withoutLogGuard)
		}

		f, p := recoveredTooSoon(t, disabledGuards...)
		n1 := f.server("n1")
		if !guardOff {
			testkit.Eventually(t, "n1 stops", func() bool { return n1.err() != nil && n1.node() == nil })
			if err := n1.err(); errors.Is(err, fsm.ErrStateReplaced) || !strings.Contains(err.Error(), "tried to overwrite entry") {
				t.Errorf("n1 exited with %v, want an error that a leader tried to overwrite an entry", err)
			}
			return
		}

		var n *node
		testkit.Eventually(t, "n1 follows", func() bool {
			_, op := newPassport()
			_ = f.tryWrite("n2", op, time.Second)
			n = n1.node()
			return n != nil && n.leader() != "" && n.leader() != "n1" && n.AwaitAcknowledgedWrites(timeoutContext(t)) == nil
		})
		if !n.hasPassport(p) || f.leader("n1").hasPassport(p) {
			t.Error("precondition not met: n1 shows what the others do")
		}
	})
}

// n1 was recovered without n2 and n3. Those two come back with their old data, and are a majority of the former members. They
// must not undo the writes that n1 has acknowledged since its recovery.
func TestRecoveredNodeIgnoresFormerMembers(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		var disabledGuards []func(*wiring)
		if guardOff {
			disabledGuards = append(disabledGuards, acceptFormerMembers)
		}

		f, p := recoveredTooSoon(t, disabledGuards...)
		n1 := f.server("n1")
		if guardOff {
			testkit.Eventually(t, "n1 stops", func() bool { return n1.err() != nil })
			return
		}

		for range 5 { // hold several elections, each of which sends messages to n1
			_ = f.leader("n1").handover.TransferToHealthiest(t.Context())
			_, op := newPassport()
			f.write("n1", op)
		}

		n := n1.node()
		if n == nil || n.leadership.Leading() == nil || !n.hasPassport(p) {
			t.Fatalf("n1 (exit error %v) does not lead, or lacks the write that it acknowledged", n1.err())
		}

		// Once their disks are wiped, the former members can rejoin.
		for _, name := range []string{"n2", "n3"} {
			s := f.server(name)
			s.halt()
			s.wipe()
			s.start()
			n1.node().mustJoin(t, peerrpc.Peer{Name: name, Address: addressOf(name)}, false)
			f.mustHavePassports(name, p)
		}

		f.makeLeader("n3") // n1 accepts n3's messages again
		_, op := newPassport()
		f.write("n1", op)
		f.mustAgree()
	})
}

// A node was recovered without n2, and has not yet learned that n2 has rejoined. The table lists which AppendEntries requests the
// node accepts from n2.
func TestFormerMemberWithDivergentLogIsRejected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)
		for range 5 {
			_, op := newPassport()
			n.mustSubmit(t, op)
		}

		last := n.raft.LastIndex()
		termOf := func(index uint64) uint64 {
			var l raft.Log
			if err := n.data.Log.GetLog(index, &l); err != nil {
				t.Fatal(err)
			}
			return l.Term
		}

		r := &startup.RecoveryRecord{FormerMembers: []string{"n2"}, Index: last - 2, Term: termOf(last - 2)}
		filter := n.newFormerMembers(r)

		// The node accepts a request that proves that the sender's Raft log contains the recovery entry ("the entry" below). The
		// fields "prev" and "term" identify the entry that precedes the request's entries. If the request proves nothing, retryAt
		// may name an earlier index for the sender to retry with. A match of the two logs at that index would be sufficient
		// proof.
		for _, tt := range []struct {
			name        string
			prev, term  uint64
			entries     []*raft.Log
			sameHistory bool
			retryAt     uint64
		}{
			{name: "a heartbeat"},
			{name: "follows upon the entry", prev: r.Index, term: r.Term, sameHistory: true},
			{name: "has another entry there", prev: r.Index, term: r.Term - 1},
			{name: "follows upon a later one", prev: last, term: termOf(last), sameHistory: true},
			{name: "follows upon one that was overruled", prev: last, term: r.Term + 1, retryAt: last - 1},
			{name: "follows upon what this node has not", prev: last + 7, term: r.Term, retryAt: last},
			{name: "brings the entry", prev: r.Index - 1, entries: []*raft.Log{{Index: r.Index, Term: r.Term}}, sameHistory: true},
			{name: "overrules the entry", prev: r.Index - 1, entries: []*raft.Log{{Index: r.Index, Term: r.Term + 1}}},
		} {
			q := &raft.AppendEntriesRequest{
				RPCHeader:    raft.RPCHeader{ID: []byte("n2")},
				Term:         r.Term + 9,
				PrevLogEntry: tt.prev,
				PrevLogTerm:  tt.term,
				Entries:      tt.entries,
			}
			if sameHistory, retryAt := filter.SenderHasRecoveryEntry(q); sameHistory != tt.sameHistory || retryAt != tt.retryAt {
				t.Errorf("%s: %t, back to %d, want %t, %d", tt.name, sameHistory, retryAt, tt.sameHistory, tt.retryAt)
			}

			answer := make(chan raft.RPCResponse, 1)
			refused := filter.RejectIfFromFormerMember(raft.RPC{Command: q, RespChan: answer})
			if refused == tt.sameHistory || refused != (len(answer) == 1) {
				t.Errorf("%s: refused = %t with %d responses, want %t, and one response for a refusal", tt.name, refused, len(answer), !tt.sameHistory)
			}
		}

		// All other request types from n2 are rejected. n3 is not a former member, so its requests pass.
		for _, q := range []any{
			&raft.RequestVoteRequest{},
			&raft.RequestPreVoteRequest{},
			&raft.TimeoutNowRequest{},
			&raft.InstallSnapshotRequest{},
		} {
			for _, name := range []string{"n2", "n3"} {
				header := raft.RPCHeader{ID: []byte(name)}
				switch q := q.(type) {
				case *raft.RequestVoteRequest:
					q.RPCHeader, q.Term = header, 1<<40
				case *raft.RequestPreVoteRequest:
					q.RPCHeader, q.Term = header, 1<<40
				case *raft.TimeoutNowRequest:
					q.RPCHeader = header
				case *raft.InstallSnapshotRequest:
					q.RPCHeader = header
				}

				stream := strings.NewReader("a state")
				answer := make(chan raft.RPCResponse, 1)
				refused := filter.RejectIfFromFormerMember(raft.RPC{Command: q, Reader: stream, RespChan: answer})
				if refused != (name == "n2") {
					t.Errorf("%T from %s: refused = %t, want only n2 refused", q, name, refused)
					continue
				} else if !refused {
					continue
				}

				// A rejection echoes the sender's term, and drains the snapshot stream if there is one.
				switch a := (<-answer).Response.(type) {
				case *raft.RequestVoteResponse:
					if a.Granted || a.Term != 1<<40 {
						t.Errorf("got %+v, want no vote, and no other term", a)
					}
				case *raft.RequestPreVoteResponse:
					if a.Granted || a.Term != 1<<40 {
						t.Errorf("got %+v, want no vote, and no other term", a)
					}
				case *raft.InstallSnapshotResponse:
					if stream.Len() != 0 {
						t.Errorf("%d bytes of the refused snapshot are unread, want 0", stream.Len())
					}
				}
			}
		}
	})
}

// fakeProbeLinks is a fake peerrpc.Links that replies to every probe with the value of its "hello" field.
type fakeProbeLinks struct {
	peerrpc.Links
	hello startup.HelloReply
}

func (p fakeProbeLinks) Probe(context.Context, string, string, string, []byte) ([]byte, error) {
	return peerrpc.EncodeReply(p.hello, nil)
}

// A former member that still has its data from before a recovery cannot join. If it could, its Raft messages would be accepted
// again.
func TestFormerMemberCannotRejoinWithOldData(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := start(t, t.TempDir(), nil)

		// The hello's HasRun field says whether the probed node has data. n2 is a former member, and n4 is not.
		for _, hasRun := range []bool{true, false} {
			m := *n.changer.Prober
			m.Links = fakeProbeLinks{hello: startup.HelloReply{HasRun: hasRun}}
			record, err := peerrpc.Encode(startup.RecoveryRecord{Index: 1, Term: 1, FormerMembers: []string{"n2"}})
			if err := errors.Join(err, n.data.Log.Set([]byte("dcann-recovered"), record)); err != nil {
				t.Fatal(err)
			}
			for _, name := range []string{"n2", "n4"} {
				err := m.CheckJoiningNode(t.Context(), membership.ChangeRequest{Change: membership.ChangeJoin, Name: name, Address: addressOf(name)})
				if refused := errors.Is(err, registry.Invalid); refused != (hasRun && name == "n2") {
					t.Errorf("probe of %s, has data %t: got %v, want Invalid only for n2 with data", name, hasRun, err)
				}
			}
		}
	})
}

// n2 is wiped and joins a recovered node, while the former members still treat n2 as a member. Entries from the former members
// may reach n2 before those from the recovered node. n2 must reject the former members' entries, because it could not undo them
// later.
func TestWipedNodeIgnoresFormerMembersWhileJoining(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var asked atomic.Int64
		network := newNet()
		network.onRPC = func(from, to, rpc string) error {
			if from == "n3" && to == "n2" && rpc == "RequestPreVote" {
				asked.Add(1)
			}
			return nil
		}

		f, p := recoveredTooSoonOn(t, network)
		n1 := f.server("n1")
		n2 := f.server("n2")
		n3 := f.server("n3")
		n2.halt()
		n2.wipe()
		f.net.holdRaft("n1", "n2")
		n2.start()
		joined := make(chan error, 1)
		go func() {
			joined <- n1.node().AddMember(timeoutContext(t), peerrpc.Peer{Name: "n2", Address: addressOf("n2")}, false)
		}()
		testkit.Eventually(t, "n2 is admitted", func() bool { return n2.node() != nil })

		entered := n2.node().raft.CurrentTerm()
		before := asked.Load()
		takenOver := func() bool { return n2.node() == nil || n2.node().raft.LastIndex() > 0 }

		// Without the filter, n2's first response would reveal its term to n3. The second response would grant n3 a vote.
		testkit.Eventually(t, "n3 has asked n2 for its vote several times", func() bool { return takenOver() || asked.Load() > before+5 })
		if takenOver() {
			t.Fatalf("n2 accepted entries from the former members, or exited: %v", n2.err())
		}
		if term := n3.node().raft.CurrentTerm(); term >= entered {
			t.Errorf("n3 is in term %d, want less than n2's term %d", term, entered)
		}

		f.net.clearFaults()
		if err := <-joined; err != nil {
			t.Fatal(err)
		}
		f.mustHavePassports("n2", p)
	})
}
