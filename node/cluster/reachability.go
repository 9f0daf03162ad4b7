package cluster

// This file logs the loss and the return of each member.

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
)

// reachabilityInterval is how often a node looks for members that it has lost or found again.
const reachabilityInterval = 2 * time.Second

// logReachability runs until the node closes.
func (c *Cluster) logReachability() {
	lost := map[raft.ServerID]string{} // what was logged about each member that is unreachable

	c.life.Repeat(reachabilityInterval, func() {
		if c.cfg.NetFault() != nil || c.self.IsRemoved() {
			return // the cause is this node, which has its own event for that
		}

		stillLost := map[raft.ServerID]string{}
		for _, member := range c.raft.Members().Servers {
			stillLost[member.ID] = c.logMember(member, lost[member.ID])
		}
		lost = stillLost
	})
}

// logMember logs a change in a member's reachability. logged and the result say why it is unreachable, or are "" if it is not.
func (c *Cluster) logMember(member raft.Server, logged string) string {
	name := string(member.ID)
	lasted, err := c.others.Outage(name)
	switch {
	case err != nil && lasted < c.cfg.ReportWait:
		return logged // too early to tell
	case err == nil && (logged != "" || c.isSilentNonvoter(member)):
		err = c.probe(name) // an outage also ends when this node stops calling the member
	}
	if c.life.Context().Err() != nil {
		return logged
	}

	if err == nil {
		if logged != "" {
			c.cfg.event(event.MemberReachable, "this node reaches "+name+" again", "member", name)
		}
		return ""
	}

	var unreached errtext.List
	unreached.Add(name, err)
	what := describeUnreached(&unreached)
	if what != logged {
		c.cfg.event(event.MemberUnreachable, what, "member", name)
	}
	return what
}

// isSilentNonvoter reports whether this node leads, and a nonvoter's reports have stopped. Nobody pings a nonvoter.
func (c *Cluster) isSilentNonvoter(member raft.Server) bool {
	if member.Suffrage == raft.Voter || !c.raft.IsLeader() {
		return false
	}
	last, reported := c.reports.All()[string(member.ID)]
	return reported && time.Since(last.At) >= c.cfg.ReportWait
}

// probe returns why a member does not answer, or nil. Unlike Others.Call it records no outage, so it changes no warning of /readyz.
func (c *Cluster) probe(name string) error {
	ctx, cancel := context.WithTimeout(c.life.Context(), c.cfg.ReportWait/2)
	defer cancel()

	err := peerrpc.Call(ctx, c.others.Links, name, peerrpc.MethodConfirm, peerrpc.None{}, nil)
	if unreached, ok := errors.AsType[*peerrpc.Unreached](err); ok {
		return unreached.Cause
	}
	return nil // a refusal is an answer too
}
