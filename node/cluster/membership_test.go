package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// A new voter is promoted once it has caught up. A replica is never promoted. Both receive all data. Any member accepts the join
// request.
func TestJoinAddsVotersAndReplicas(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitSettled()
		all := f.createPassports("n1", 20)
		follower := f.server(f.followers(leader)[0]).node()

		// Join r1 as a replica (f.add's second argument) and n4 as a voter. Repeating a join is harmless.
		for _, s := range []*server{f.add("r1", true), f.add("n4", false)} {
			s.start()
			follower.mustJoin(t, peerrpc.Peer{Name: s.name, Address: s.address}, s.replica)
			if err := follower.AddMember(timeoutContext(t), peerrpc.Peer{Name: s.name, Address: s.address}, s.replica); err != nil {
				t.Errorf("join %s again: %v", s.name, err)
			}
			f.mustHavePassports(s.name, all...)
		}

		// n4 is a voter by now. Because r1 joined before n4, a wrong promotion of r1 would already have happened.
		testkit.Eventually(t, "all know", func() bool { return len(follower.members().Servers) == 5 })
		if v := follower.voters(); !slices.Equal(v, []string{"n1", "n2", "n3", "n4"}) {
			t.Errorf("voters: got %v, want n1 to n4", v)
		}

		// A write through the replica reaches the new voter.
		p, op := newPassport()
		f.write("r1", op)
		f.mustHavePassports("n4", append(all, p)...)
		f.mustAgree()

		// Invalid changes of membership are refused.
		for what, bad := range map[string]func() error{
			"an address that another has": func() error {
				return follower.AddMember(timeoutContext(t), peerrpc.Peer{Name: "n5", Address: addressOf("n1")}, false)
			},
			"a voter as a replica": func() error {
				return follower.AddMember(timeoutContext(t), peerrpc.Peer{Name: "n4", Address: addressOf("n4")}, true)
			},
			"a bad name": func() error {
				return follower.AddMember(timeoutContext(t), peerrpc.Peer{Name: "N 5", Address: addressOf("n5")}, false)
			},
			"leadership of a replica": func() error { return follower.TransferLeadership(timeoutContext(t), "r1") },
		} {
			if err := bad(); registry.KindOf(err) != registry.Invalid {
				t.Errorf("%s: got %v, want a refusal as invalid", what, err)
			}
		}
	})
}

// Whether a node is a voter depends on the Raft configuration, and not on the node's settings. A voter that is configured as a
// replica still appears as a voter in the overview, and refuses to start.
func TestVoterRefusesToStartIfConfiguredAsReplica(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		s := f.add("n2", false)
		s.start()
		f.leader().mustJoin(t, peerrpc.Peer{Name: "n2", Address: s.address}, false)
		f.waitSettled()
		leader := f.makeLeader("n1")
		sent := s.node().follower.ownReport()
		sent.Replica = true // earlier releases let a voter start as a replica, and sent such a report
		leader.reports.Put("n2", report.ReceivedReport{Report: sent, At: time.Now()})
		o := leader.localOverview()
		if i := slices.IndexFunc(o.Nodes, func(n wire.NodeStatus) bool { return n.Name == "n2" }); i < 0 ||
			!o.Nodes[i].Voter || o.Nodes[i].Replica {
			t.Errorf("overview: got %+v, want n2 as a voter and not a replica", o.Nodes)
		}

		// Restart the voter with the settings of a replica.
		s.halt()
		s.replica = true
		s.start()
		testkit.Eventually(t, "n2 does not start", func() bool { return s.err() != nil })
		if err := s.err(); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "node n2 is a voter") ||
			!strings.Contains(err.Error(), "dcann cluster remove --config FILE n2") {
			t.Errorf("n2 exited with %v, want Invalid that says how to remove the voter", err)
		}

		s.replica = false
		s.start()
		f.waitSettled()
	})
}

// A member that is not a founder can move to a new address by joining again.
func TestJoinUpdatesMemberAddress(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		s := f.add("r1", true)
		s.start()
		f.leader().mustJoin(t, peerrpc.Peer{Name: "r1", Address: s.address}, true)
		f.mustHavePassports("r1", f.createPassports("n1", 3)...)
		s.halt()
		s.address = "elsewhere:1"
		s.start()
		p, op := newPassport()
		f.write("n1", op)
		f.leader().mustJoin(t, peerrpc.Peer{Name: "r1", Address: s.address}, true)
		f.mustHavePassports("r1", p)
	})
}

// Each node always takes a founder's address from the node's own settings. A request to join a founder at a new address would
// therefore have no effect, and is rejected.
func TestJoinDoesNotChangeFounderAddress(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitSettled()
		asked := f.server(f.followers(leader)[0]).node()
		moved := f.server(f.followers(leader)[1])
		before, _ := leader.data.CommittedMembers()
		moved.halt()
		moved.address = "elsewhere:1"
		moved.start()

		for who, join := range map[string]func() error{
			"a member": func() error {
				return asked.AddMember(timeoutContext(t), peerrpc.Peer{Name: moved.name, Address: moved.address}, false)
			},
			"the leader": func() error {
				return asked.changer.SendToLeaderOnce(timeoutContext(t), membership.ChangeRequest{Change: membership.ChangeJoin, Name: moved.name, Address: moved.address})
			},
		} {
			err := join()
			if !errors.Is(err, registry.Invalid) {
				t.Fatalf("%s: got %v, want a refusal as invalid", who, err)
			}
			for _, part := range []string{"nothing was changed", addressOf(moved.name), moved.address, "restart them one by one"} {
				if !strings.Contains(err.Error(), part) {
					t.Errorf("%s: got %v, want it to say %q", who, err, part)
				}
			}
		}

		if after, _ := leader.data.CommittedMembers(); !slices.Equal(before, after) {
			t.Errorf("the members changed from %v to %v, want no change", before, after)
		}
	})
}

// Leadership can be transferred to each named voter. With an empty name, it goes to any other voter.
func TestLeadershipCanBeTransferredToAnyVoter(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		for _, s := range f.servers {
			f.makeLeader(s.name)
			if f.leader().cfg.Name != s.name {
				t.Errorf("%s leads, want %s", f.leader().cfg.Name, s.name)
			}
		}
		leader := f.waitSettled()
		asked := f.server(f.followers(leader)[0]).node()
		testkit.Eventually(t, "another leads", func() bool { // an attempt fails if an append is too slow
			return asked.TransferLeadership(timeoutContext(t), "") == nil && f.leader() != leader
		})
	})
}

// A node, including the leader, can be removed as long as a majority of the remaining voters is alive.
func TestRemoveMemberRequiresLiveMajority(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitSettled()
		name := leader.cfg.Name
		others := f.followers(leader)
		if err := leader.RemoveMember(timeoutContext(t), "n9"); registry.KindOf(err) != registry.NotFound {
			t.Errorf("removing an unknown node: got %v, want NotFound", err)
		}

		// With one of three voters dead, removing a live one would leave no majority.
		f.server(others[1]).crash(vfs.CrashCloneCfg{})
		testkit.Eventually(t, "the dead one counts as dead", func() bool {
			return time.Since(leader.reports.All()[others[1]].At) > report.MaxAge
		})
		if err := leader.RemoveMember(timeoutContext(t), others[0]); registry.KindOf(err) != registry.Conflict {
			t.Fatalf("removing one of the two live voters: got %v, want Conflict", err)
		}
		testkit.Eventually(t, "the dead one is removed", func() bool { return leader.RemoveMember(timeoutContext(t), others[1]) == nil })
		testkit.Eventually(t, "the leader is removed", func() bool {
			return f.server(others[0]).node().RemoveMember(timeoutContext(t), name) == nil
		})

		p, op := newPassport()
		f.write(others[0], op)
		f.mustHavePassports(others[0], p)
		if v := f.leader(name).voters(); !slices.Equal(v, []string{others[0]}) {
			t.Errorf("the voters are %v, want %s", v, others[0])
		}

		// A removed node reports growing staleness, instead of serving old data as fresh.
		removed := f.server(name).node()
		testkit.Eventually(t, "the removed node grows stale", func() bool {
			age, known := removed.Staleness()
			return !known || age > time.Second
		})
	})
}

// A dead voter is removed only if three voters remain. A dead replica is not removed.
func TestAutoRemovalKeepsAtLeastThreeVoters(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 4, func(_ string, c *Config) { c.RemoveDeadAfter = 3 * time.Second })
		r := f.add("r1", true)
		r.start()
		f.leader().mustJoin(t, peerrpc.Peer{Name: "r1", Address: r.address}, true)
		f.mustHavePassports("r1", f.createPassports("n1", 1)...)

		r.crash(vfs.CrashCloneCfg{})

		// Of four voters, the first that dies is removed.
		first := f.followers(f.leader())[0]
		f.server(first).crash(vfs.CrashCloneCfg{})
		testkit.Eventually(t, "the dead voter is removed", func() bool { return len(f.leader().voters()) == 3 })

		leader := f.leader()
		if slices.Contains(leader.voters(), first) {
			t.Errorf("voters: got %v, want the dead %s removed", leader.voters(), first)
		}

		// The second dead voter stays a member, because its removal would leave only two voters.
		second := f.followers(leader)[0]
		f.server(second).crash(vfs.CrashCloneCfg{})
		dead := time.Now()
		for time.Since(dead) < leader.cfg.RemoveDeadAfter+2*time.Second { // check that no removal happens
			if len(leader.voters()) != 3 {
				t.Fatalf("voters: got %v, want three to remain", leader.voters())
			}
			time.Sleep(tickInterval)
		}

		if !startup.IsMember(leader.members(), "r1") {
			t.Error("a dead replica was removed")
		}

		// The dead voter and the dead replica that were not removed catch up when they return.
		f.server(second).start()
		r.start()
		p, op := newPassport()
		f.write(leader.cfg.Name, op)
		f.mustHavePassports(second, p)
		f.mustHavePassports("r1", p)
	})
}

// Every node serves the leader's overview of all members.
func TestClusterOverviewIsAvailableOnEveryNode(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, func(_ string, c *Config) { c.Version = "v9" })
		leader := f.waitSettled()
		for _, s := range f.servers {
			testkit.Eventually(t, "an overview from "+s.name, func() bool {
				o, err := s.node().Overview(timeoutContext(t))
				if err != nil || o.Node != leader.cfg.Name || o.Leader != leader.cfg.Name || len(o.Nodes) != 3 {
					return false
				}
				return !slices.ContainsFunc(o.Nodes, func(n wire.NodeStatus) bool {
					return !n.Healthy || !n.Voter || n.Version != "v9" || n.Address != addressOf(n.Name) || n.Leader != (n.Name == o.Leader)
				})
			})
		}

		others := f.followers(leader)
		f.server(others[0]).crash(vfs.CrashCloneCfg{})
		testkit.Eventually(t, "the dead one is not healthy", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			o, err := f.server(others[1]).node().Overview(ctx)
			i := slices.IndexFunc(o.Nodes, func(n wire.NodeStatus) bool { return n.Name == others[0] })
			return err == nil && i >= 0 && !o.Nodes[i].Healthy
		})
		if leader.raft.State() != raft.Leader {
			t.Error("the leader was deposed by the death of a follower")
		}
	})
}

// When n1 leads again, its overview must omit the report that n2 sent during n1's first term.
func TestClusterOverviewOmitsStaleMemberReports(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		first := f.makeLeader("n1")
		testkit.Eventually(t, "a report of n2", func() bool { return first.LocalOverview().Nodes[1].Heard != nil })

		f.makeLeader("n3")
		f.server("n2").crash(vfs.CrashCloneCfg{})
		again := f.makeLeader("n1")
		if n2 := again.LocalOverview().Nodes[1]; n2.Heard != nil {
			t.Errorf("got a report of n2 that is %d ms old, want none", *n2.Heard)
		}
	})
}

func TestNodeReportsUnreachableVotersAndMissingLeader(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		n1 := f.makeLeader("n1")
		awaitLost := func(leaderless bool, names ...string) {
			t.Helper()
			testkit.Eventually(t, fmt.Sprint("lost: ", names), func() bool {
				total, lost := n1.UnreachableVoters()
				slices.Sort(lost)
				return total == 3 && slices.Equal(lost, names) && n1.IsLeaderless() == leaderless
			})
		}

		awaitLost(false)
		f.server("n3").crash(vfs.CrashCloneCfg{})
		awaitLost(false, "n3")
		f.server("n2").crash(vfs.CrashCloneCfg{})
		awaitLost(true, "n2", "n3")

		// After a restart, the node's explanation for the lost quorum (networkCause) and UnreachableVoters must both name n2 and
		// n3.
		f.server("n1").crash(vfs.CrashCloneCfg{})
		f.server("n1").start()
		testkit.Eventually(t, "a cause that names both", func() bool {
			if n1 = f.server("n1").node(); n1 == nil {
				return false
			}
			cause := n1.networkCause()
			return strings.Contains(cause, "n2") && strings.Contains(cause, "n3")
		})
		if _, lost := n1.UnreachableVoters(); len(lost) != 2 {
			t.Errorf("after a restart: lost %v, want n2 and n3", lost)
		}
	})
}

// The cluster version is raised only when every member is known to support it. A member without that support would stop at the
// first command of the new version.
func TestClusterUpgradeRequiresSupportFromAllMembers(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.makeLeader("n1")
		expectRefusal := func(what string, clusterVersion uint32, parts ...string) {
			t.Helper()
			var err error
			testkit.Eventually(t, fmt.Sprintf("%s: a refusal that says %q", what, parts), func() bool {
				err = leader.writes.checkClusterVersion(clusterVersion)
				return err != nil && !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(err.Error(), part) })
			})
			if !errors.Is(err, registry.Conflict) {
				t.Errorf("%s: got %v, want a conflict", what, err)
			}
		}
		testkit.Eventually(t, "all know the present cluster version", func() bool {
			return leader.writes.checkClusterVersion(state.MaxClusterVersion) == nil
		})
		expectRefusal("a cluster version to come", state.MaxClusterVersion+1, " runs release ",
			fmt.Sprintf("cluster versions up to %d:", state.MaxClusterVersion))

		f.server("n3").halt()
		expectRefusal("n3 is silent", state.MaxClusterVersion, "node n3 has not been heard from lately")
		leader.reports.Forget("n3")
		expectRefusal("n3 was never heard", state.MaxClusterVersion, "node n3 has not been heard from lately")

		// Now n3 reports an old release. The report is dated an hour ahead, so that it does not expire during the test.
		leader.reports.Put("n3", report.ReceivedReport{Report: report.Report{Version: "of old"}, At: time.Now().Add(time.Hour)})
		expectRefusal("n3 is of old", state.MaxClusterVersion, "node n3 runs release of old, which supports cluster versions up to 0:")
	})
}

// An operator's request to remove a node is delayed in transit. The operator repeats the request, and later adds the node back.
// When the first request finally arrives, it must not remove the node a second time.
func TestStaleMembershipChangeIsRejected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		_, before := f.waitSettled().data.CommittedMembers()
		f.add("r", true).start()
		testkit.Eventually(t, "r is joined", func() bool {
			return f.leader().AddMember(timeoutContext(t), peerrpc.Peer{Name: "r", Address: addressOf("r")}, true) == nil
		})

		leader := f.waitSettled()
		err := leader.changer.HandleChangeRequest(timeoutContext(t), leader.cfg.Name, membership.ChangeRequest{Change: membership.ChangeRemove, Name: "r", Seen: before})
		if !errors.Is(err, peerrpc.ErrNoLeader) {
			t.Errorf("request from before r joined: got %v, want ErrNoLeader", err)
		}
		if !startup.IsMember(leader.members(), "r") {
			t.Error("the stale request removed r")
		}
	})
}

// A request to add an existing member succeeds only once that member is alive and votes. An operator who replaces disks one by
// one relies on this before going on to the next disk.
func TestAddMemberFailsWhileExistingMemberIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.createPassports("n1", 1)
		leader := f.makeLeader("n1")
		join := func() error {
			return leader.AddMember(timeoutContext(t), peerrpc.Peer{Name: "n3", Address: addressOf("n3")}, false)
		}
		testkit.Eventually(t, "n3 is there", func() bool { return join() == nil })

		f.server("n3").halt()
		if err := join(); !errors.Is(err, registry.Unavailable) || !strings.Contains(err.Error(), "does not answer") {
			t.Errorf("joining a member that is down: got %v, want Unavailable because it does not answer", err)
		}

		f.server("n3").wipe()
		f.server("n3").start()
		testkit.Eventually(t, "n3 is there again", func() bool { return join() == nil })
		if !slices.Contains(leader.voters(), "n3") || leader.data.IsNonvoter("n3") {
			t.Error("join ended before n3 voted again")
		}
	})
}
