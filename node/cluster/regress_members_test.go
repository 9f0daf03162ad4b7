package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/maintenance"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
)

// callAs invokes an RPC handler on n as if the named node had called it over the network.
func (n *node) callAs(ctx context.Context, name, method string, request any) error {
	data, err := peerrpc.Encode(request)
	if err != nil {
		return err
	}
	answer, err := n.dispatch(ctx, name, method, data)
	if err != nil {
		return err
	}
	return peerrpc.DecodeReply(answer, nil)
}

// requestAdmission sends n the admission request that the named node would send if it started without data. It waits at most d.
func (n *node) requestAdmission(t testing.TB, name string, d time.Duration) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	return n.callAs(ctx, name, peerrpc.MethodAdmit, peerrpc.EmptyMessage{})
}

// The method votes reports whether the named node is a voter in n's Raft configuration.
func (n *node) votes(name string) bool { return slices.Contains(n.voters(), name) }

// waitAllUp waits until all nodes run and have caught up with the leader. It returns the leader.
func (f *fleet) waitAllUp() *node {
	f.t.Helper()
	testkit.Eventually(f.t, "all nodes run", func() bool {
		return !slices.ContainsFunc(f.servers, func(s *server) bool { return s.node() == nil })
	})
	return f.waitSettled()
}

// longTimeouts lets a node's Raft log hang for ten minutes before the node exits, and lets an isolated leader keep its lease for
// one second.
func longTimeouts(_ string, c *Config) {
	c.LogStall = 10 * time.Minute
	c.ElectionTimeout = time.Second
	c.LeaseTimeout = time.Second
}

// A wiped voter is readmitted only after its demotion to nonvoter is committed. Otherwise the next leader might miss the
// demotion, and count the wiped node's votes, although that node has lost acknowledged entries.
func TestWipedVoterIsDemotedBeforeReadmission(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitAllUp()
		wiped := f.followers(leader)[0]
		other := f.server(f.followers(leader)[1]).node()
		f.server(wiped).crash(vfs.CrashCloneCfg{})

		// While the other follower cannot append, the demotion cannot be committed.
		release := other.blockAppends(t)
		demoted := false
		testkit.Eventually(t, "the leader alone knows that the node does not vote", func() bool {
			if err := leader.requestAdmission(t, wiped, 500*time.Millisecond); err == nil {
				t.Fatal("a member without data was admitted before its demotion was committed")
			}
			known := demoted
			demoted = !leader.votes(wiped) // the loop makes one more attempt after the demotion
			return known
		})

		release()
		testkit.Eventually(t, "the node is admitted", func() bool { return leader.requestAdmission(t, wiped, time.Second) == nil })
		data, _ := leader.st.RaftConfiguration()
		for _, s := range raft.DecodeConfiguration(data).Servers {
			if s.ID == raft.ServerID(wiped) && s.Suffrage == raft.Voter {
				t.Error("a member without data was admitted before its demotion was committed")
			}
		}
	})
}

// Progress reports that a member sent before it was wiped must not count toward its promotion. Those reports would make the
// member a voter again before it has caught up.
func TestWipedNodeIsNotPromotedOnStaleReports(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitAllUp()
		wiped := f.followers(leader)[0]
		testkit.Eventually(t, "the leader has heard from it", func() bool { return leader.reports.All()[wiped].LastIndex > 0 })

		f.server(wiped).crash(vfs.CrashCloneCfg{})
		gone := time.Now()
		testkit.Eventually(t, "the node is admitted", func() bool { return leader.requestAdmission(t, wiped, time.Second) == nil })
		testkit.Eventually(t, "its last report is too old to count", func() bool {
			if leader.votes(wiped) {
				t.Fatal("a member that has lost its data votes, and nothing was heard from it since")
			}
			return time.Since(gone) > membership.MaxSilence+2*membership.AutopilotInterval
		})
	})
}

// Dead voters are removed automatically, as long as three voters remain. A dead replica is never removed.
func TestSeveralDeadVotersAreRemovedAutomatically(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const dead = 2 * time.Second
		f := startCluster(t, 5, func(_ string, c *Config) { c.RemoveDeadAfter = dead })
		leader := f.waitAllUp()
		replica := f.add("r1", true)
		replica.start()
		leader.mustJoin(t, peerrpc.Peer{Name: replica.name, Address: addressOf(replica.name)}, true)

		gone := f.followers(f.waitAllUp())
		gone = slices.DeleteFunc(gone, func(name string) bool { return name == replica.name })
		checkMinimumKept := func() bool {
			now := f.leader()
			if len(now.voters()) < membership.MinVoters {
				t.Fatalf("%v vote: a dead voter was removed though fewer than %d remain", now.voters(), membership.MinVoters)
			}
			if !startup.IsMember(now.members(), replica.name) {
				t.Fatal("a replica that is silent was removed")
			}
			return true
		}

		for _, name := range []string{replica.name, gone[0], gone[1]} {
			f.server(name).crash(vfs.CrashCloneCfg{})
		}
		testkit.Eventually(t, "two dead voters of five are removed", func() bool {
			return checkMinimumKept() && !f.leader().votes(gone[0]) && !f.leader().votes(gone[1])
		})

		// A third dead voter must stay a member, because its removal would leave only two voters.
		f.server(gone[2]).crash(vfs.CrashCloneCfg{})
		last := time.Now()
		testkit.Eventually(t, "the third has been silent for long", func() bool {
			return checkMinimumKept() && time.Since(last) > dead+3*membership.AutopilotInterval
		})
	})
}

// A promotion that is queued in Raft must fail if the member is removed first. Otherwise the promotion would add the member back.
// The promotion therefore carries the index of the configuration on which it is based.
func TestLatePromotionDoesNotUndoRemoval(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitAllUp()
		const name, wait = "n4", time.Minute
		if err := leader.raft.AddNonvoter(name, raft.ServerAddress(addressOf(name)), 0, wait).Error(); err != nil {
			t.Fatal(err)
		}
		testkit.Eventually(t, "the state knows the members", func() bool {
			data, _ := leader.st.RaftConfiguration()
			return startup.IsMember(raft.DecodeConfiguration(data), name)
		})

		// Block the followers' logs, so that changes of membership queue up in Raft.
		var releases []func()
		for _, other := range f.followers(leader) {
			releases = append(releases, f.server(other).node().blockAppends(t))
		}

		// This change cannot commit yet, so Raft queues all later changes behind it.
		first := leader.raft.AddNonvoter("n5", raft.ServerAddress(addressOf("n5")), 0, wait)
		var removal, promotion raft.IndexFuture
		var both sync.WaitGroup
		both.Go(func() { removal = leader.raft.RemoveServer(name, 0, wait) })
		synctest.Wait() // wait until the removal is in the queue
		both.Go(func() { promotion = promoterOf(leader).AddVoter(name, "", 0, wait) })
		synctest.Wait()
		for _, release := range releases {
			release()
		}
		both.Wait()
		if err := first.Error(); err != nil {
			t.Fatal(err)
		}

		if err := removal.Error(); err != nil {
			t.Fatal(err)
		}
		if err := promotion.Error(); err == nil {
			t.Errorf("the promotion of %s succeeded, want an error because the configuration has changed", name)
		}
		if startup.IsMember(leader.members(), name) {
			t.Errorf("%s was removed and is a member", name)
		}
	})
}

func promoterOf(n *node) membership.SafePromoter {
	return membership.SafePromoter{Raft: n.raft.Raft, Committed: n.data.CommittedMembers}
}

// Every RPC from a removed node is rejected, except "hello". Otherwise the node could write, or add itself back as a member, over
// a connection that is still open.
func TestRPCsFromRemovedNodeAreRejected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitAllUp()
		gone := f.followers(leader)[0]
		leader.mustRemove(t, gone)

		f.server(gone).halt()
		p, op := newPassport()
		for _, tt := range []struct {
			method  string
			request any
		}{
			{peerrpc.MethodFollowerReport, report.Report{Term: leader.raft.CurrentTerm(), LastIndex: leader.AppliedIndex(), Clock: leader.clocks.Now()}},
			{peerrpc.MethodReadIndex, peerrpc.EmptyMessage{}},
			{peerrpc.MethodSubmit, submitRequest{Kind: state.OperationCommand, Bytes: op.Bytes(), Left: time.Minute}},
			{peerrpc.MethodMembership, membership.ChangeRequest{Change: membership.ChangeJoin, Name: gone, Address: addressOf(gone), Replica: true}},
			{peerrpc.MethodMembership, membership.ChangeRequest{Change: membership.ChangeTransfer}},
			{peerrpc.MethodOverview, peerrpc.EmptyMessage{}},
			{peerrpc.MethodCheck, maintenance.ComparisonRequest{}},
			{peerrpc.MethodStateHash, maintenance.StateHashRequest{Index: leader.AppliedIndex()}},
			{peerrpc.MethodConfirmLeadership, peerrpc.EmptyMessage{}},
			{peerrpc.MethodOfferSnapshot, offerRequest{}},
			{peerrpc.MethodAdmit, peerrpc.EmptyMessage{}},
		} {
			if err := leader.callAs(timeoutContext(t), gone, tt.method, tt.request); err == nil ||
				!strings.Contains(err.Error(), "is not a member") {
				t.Errorf("%s by a node that was removed: got %v, want an error that says that it is no member", tt.method, err)
			}
		}

		if err := leader.callAs(timeoutContext(t), gone, peerrpc.MethodHello, peerrpc.EmptyMessage{}); err != nil {
			t.Errorf("hello by a removed node: got %v, want nil", err)
		}

		if startup.IsMember(leader.members(), gone) {
			t.Error("a node that was removed has joined by itself")
		}
		if leader.hasPassport(p) {
			t.Error("a node that was removed has written")
		}
		if leader.leadership.Leading() == nil {
			t.Error("a node that was removed has deposed the leader")
		}
	})
}

// A membership change that waits behind another one is dropped if its caller gives up. Otherwise it would take effect
// after the operator was told that it had failed.
func TestCancelledMembershipChangeIsNotApplied(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitAllUp()
		others := f.followers(leader)
		for _, tt := range []struct {
			method  string
			request any
		}{
			{peerrpc.MethodMembership, membership.ChangeRequest{Change: membership.ChangeJoin, Name: "n9", Address: addressOf("n9"), Replica: true}},
			{peerrpc.MethodMembership, membership.ChangeRequest{Change: membership.ChangeRemove, Name: others[1]}},
			{peerrpc.MethodMembership, membership.ChangeRequest{Change: membership.ChangeTransfer, Name: others[1]}},
			{peerrpc.MethodAdmit, peerrpc.EmptyMessage{}},
		} {
			_ = leader.changer.Changing.Acquire(context.Background(), 1) // simulate another change that is in flight
			ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			answered := make(chan error, 1)
			go func() { answered <- leader.callAs(ctx, others[0], tt.method, tt.request) }()
			<-ctx.Done()
			leader.changer.Changing.Release(1)
			if err := <-answered; err == nil {
				t.Errorf("%s %+v after its deadline: got nil, want an error", tt.method, tt.request)
			}
			cancel()
		}

		if err := leader.raft.Barrier(time.Minute).Error(); err != nil { // waits for any change that was started
			t.Fatal(err)
		}
		if voters := leader.voters(); len(voters) != 3 || len(leader.members().Servers) != 3 {
			t.Errorf("members %v, want the three that there were", leader.members().Servers)
		}
		if leader.leadership.Leading() == nil {
			t.Error("leadership was handed over")
		}
	})
}

// waitingContext calls its hook "tell" whenever Done is called, so that a test can detect that a caller is about to block.
type waitingContext struct {
	context.Context
	tell func()
}

func (a waitingContext) Done() <-chan struct{} {
	a.tell()
	return a.Context.Done()
}

// ReadmitAsNonvoter fails if the leader is deposed and re-elected while the call waits for its lock. Other nodes may have led
// between the leader's two terms. If the call returned the earlier term, the admitted node could accept one of those nodes as its
// leader.
func TestNodeReadmissionFailsIfRaftTermChanges(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		n1 := f.makeLeader("n1")
		n3 := f.server("n3")
		n3.halt()
		n3.wipe()
		_ = n1.changer.Changing.Acquire(context.Background(), 1) // simulate another change that is in flight
		type outcome struct {
			in  startup.AdmitReply
			err error
		}

		waits := make(chan struct{})
		answered := make(chan outcome, 1)
		ctx := waitingContext{timeoutContext(t), sync.OnceFunc(func() { close(waits) })}
		go func() {
			in, err := n1.changer.ReadmitAsNonvoter(ctx, "n3", 0)
			answered <- outcome{in, err}
		}()

		<-waits

		// While ReadmitAsNonvoter waits for the lock, leadership goes to n2 and back.
		before := n1.leadership.Leading()
		testkit.Eventually(t, "n2 leads", func() bool {
			_ = n1.handover.TransferTo("n2")
			return f.server("n2").node().leadership.Leading() != nil
		})
		testkit.Eventually(t, "n1 leads again", func() bool {
			if n1.leadership.Leading() != nil {
				return true
			}
			_ = f.server("n2").node().handover.TransferTo("n1")
			return false
		})
		n1.changer.Changing.Release(1)
		if o := <-answered; !errors.Is(o.err, peerrpc.ErrNoLeader) {
			t.Errorf("Admit: got %+v, %v, want ErrNoLeader because the term changed from %d to %d",
				o.in, o.err, before.Term, n1.leadership.Leading().Term)
		}
		n3.start()
		f.waitSettled()
	})
}
