package cluster

// This file builds the table of all members that "dcann cluster status" shows. The table is based on the status report that each
// member regularly sends to the leader. The API calls a member's overall health "fitness".

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/membership"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/wire"
)

// Overview returns the leader's view of all members' status. If no leader responds, it returns this node's own view.
func (c *Cluster) Overview(ctx context.Context) (wire.Overview, error) {
	release, err := c.life.KeepStateStoreOpen()
	if err != nil {
		return wire.Overview{}, err
	}
	defer release()
	return c.leaderOverview(ctx), nil
}

// LocalOverview is like Overview, but does not contact another node. On a leader it includes every member's report. On any other
// node it includes only that node's own status.
func (c *Cluster) LocalOverview() wire.Overview {
	release, err := c.life.KeepStateStoreOpen()
	if err != nil {
		return wire.Overview{Node: c.cfg.Name}
	}
	defer release()
	return c.localOverview()
}

// leaderOverview asks the leader for its overview, and falls back to this node's own.
func (c *Cluster) leaderOverview(ctx context.Context) wire.Overview {
	leader := c.raft.LeaderName()
	if leader == "" || leader == c.cfg.Name || c.others.IsStandalone() {
		return c.localOverview()
	}

	var overview wire.Overview
	if err := c.others.Call(ctx, leader, peerrpc.MethodOverview, peerrpc.EmptyMessage{}, &overview); err != nil {
		return c.localOverview()
	}
	c.addOutages(&overview)
	return overview
}

// localOverview builds the overview from this node's configuration and from the reports that it has received.
func (c *Cluster) localOverview() wire.Overview {
	overview := wire.Overview{
		Node:           c.cfg.Name,
		Leader:         c.raft.LeaderName(),
		Term:           c.raft.CurrentTerm(),
		Commit:         max(c.raft.CommitIndex(), c.machine.AppliedIndex()),
		ClusterVersion: c.data.State.ClusterVersion(),
		HealthFaults:   make(map[string][]wire.HealthFault),
		Removed:        c.self.IsRemoved(),
	}

	behind := c.CheckNotBehindBackups()
	if behind != nil {
		overview.Warnings = append(overview.Warnings, behind.Error())
	}

	// Ignore reports left over from earlier terms in which this node was the leader.
	reports := c.reports.All()
	maps.DeleteFunc(reports, func(_ string, r report.ReceivedReport) bool {
		return !c.raft.IsLeader() || r.LeaderTerm != overview.Term
	})

	for _, member := range c.raft.Members().Servers {
		node := c.describeMember(member, overview.Leader)
		received, hasReported := reports[node.Name]
		if hasReported && !node.Voter {
			_, node.Lacks = c.eligibility.MayBecomeVoter(received) // what keeps the nonvoter from being promoted
		}

		// This node sends no report to itself, so build one here.
		if node.Name == c.cfg.Name {
			received.Report = c.follower.ownReport()
			received.At = time.Now()
		}
		if !received.At.IsZero() {
			addReport(&node, received, overview)
		}
		if node.Name == c.cfg.Name && behind != nil {
			node.Healthy = false
		}
		if len(received.Faults) > 0 {
			overview.HealthFaults[node.Name] = received.Faults
		}
		overview.Nodes = append(overview.Nodes, node)
	}

	slices.SortFunc(overview.Nodes, func(a, b wire.NodeStatus) int { return strings.Compare(a.Name, b.Name) })
	c.addOutages(&overview)
	return overview
}

// describeMember returns the part of a member's status that needs no report.
func (c *Cluster) describeMember(member raft.Server, leader string) wire.NodeStatus {
	name := string(member.ID)
	address, known := c.others.AddressOf(name)
	if !known {
		address = string(member.Address)
	}

	return wire.NodeStatus{
		Name:    name,
		Address: address,
		Voter:   member.Suffrage == raft.Voter,
		Leader:  name == leader,
		Differs: c.comparer.HasStateMismatch(name),
	}
}

// addReport fills in the part of a member's status that comes from its report.
func addReport(node *wire.NodeStatus, r report.ReceivedReport, overview wire.Overview) {
	age := time.Since(r.At)
	node.Heard = new(age.Milliseconds()) // how long ago the member last reported
	node.Version = r.Version
	node.MaxClusterVersion = r.MaxClusterVersion
	node.Replica = r.Replica && !node.Voter

	node.Applied = r.Applied
	node.Durable = r.DurableIndex
	node.Last = r.LastIndex
	node.LastTerm = r.LastTerm
	node.Lag = overview.Commit - min(r.Applied, overview.Commit)
	node.Stale = r.Stale

	node.ClockOffset = r.ClockAhead.Milliseconds()
	node.ClockDoubt = r.ClockWarning
	node.Fitness = r.Health

	keepsUp := age <= membership.MaxSilence && node.Lag <= membership.MaxLag
	node.Healthy = overview.Leader != "" && keepsUp && len(r.Faults) == 0
}
