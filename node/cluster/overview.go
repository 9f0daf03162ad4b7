package cluster

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry/wire"
)

// Overview returns what the leader knows of all members. Without a leader that answers, it returns what this
// node knows.
func (c *Cluster) Overview(ctx context.Context) (wire.Overview, error) {
	done, err := c.acquireState()
	if err != nil {
		return wire.Overview{}, err
	}
	defer done()
	return c.leadersOverview(ctx)
}

func (c *Cluster) leadersOverview(ctx context.Context) (wire.Overview, error) {
	if leader := c.leader(); leader != "" && leader != c.cfg.Name && !c.others.Alone() {
		var o wire.Overview
		if err := c.others.Call(ctx, leader, calls.MethodOverview, calls.None{}, &o); err == nil {
			return o, nil
		}
	}
	return c.onOverview()
}

func (c *Cluster) onOverview() (wire.Overview, error) {
	o := wire.Overview{Node: c.cfg.Name, Leader: c.leader(), Term: c.raft.CurrentTerm(), Commit: max(c.raft.CommitIndex(), c.machine.Applied()), Level: c.data.State.Level()}
	o.Sicknesses = make(map[string][]wire.Sickness)
	o.Removed = c.leadership.standing.notMember.Load()
	heard := c.leadership.reports.all()
	if c.raft.State() != raft.Leader {
		heard = nil // reports from an earlier leadership of this node
	}
	for _, s := range c.members().Servers {
		n := wire.NodeStatus{Name: string(s.ID), Address: string(s.Address), Voter: s.Suffrage == raft.Voter, Leader: string(s.ID) == o.Leader, Differs: c.comparison.differing.has(string(s.ID))}
		if address, ok := c.others.AddressOf(n.Name); ok {
			n.Address = address
		}
		r := heard[n.Name].followRequest
		at := heard[n.Name].at
		if n.Name == c.cfg.Name {
			r = c.follower.ownReport()
			at = time.Now()
		}
		if !at.IsZero() {
			ms := time.Since(at).Milliseconds()
			n.Heard = &ms
			n.LastTerm = r.LastTerm
			n.Applied = r.Applied
			n.Durable = r.Durable
			n.Last = r.Last
			n.Replica = r.Replica && !n.Voter
			n.MaxLevel = r.MaxLevel
			n.Version = r.Version
			n.ClockOffset = heard[n.Name].ahead.Milliseconds()
			n.ClockDoubt = r.Doubt
			n.Fitness = r.Fitness
			if len(r.Sicknesses) > 0 {
				o.Sicknesses[n.Name] = r.Sicknesses
			}
			n.Lag = o.Commit - min(r.Applied, o.Commit)
			n.Healthy = o.Leader != "" && time.Since(at) <= maxSilence && n.Lag <= maxTrailing && len(r.Sicknesses) == 0
		}
		if h, ok := heard[n.Name]; ok && !n.Voter {
			_, n.Lacks = c.membership.mayVote(h)
		}
		o.Nodes = append(o.Nodes, n)
	}
	slices.SortFunc(o.Nodes, func(a, b wire.NodeStatus) int { return strings.Compare(a.Name, b.Name) })
	return o, nil
}
