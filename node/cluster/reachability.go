package cluster

// This file logs when a member becomes unreachable, and when it is reachable again.

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
)

// reachabilityInterval is how often a node checks for changes in its peers' reachability.
const reachabilityInterval = 2 * time.Second

// logReachability periodically logs changes in each member's reachability, until the node closes.
func (c *Cluster) logReachability() {
	lost := map[raft.ServerID]string{} // the last message logged for each unreachable member

	c.life.RepeatUntilClosing(reachabilityInterval, func() {
		if c.cfg.NetFault() != nil || c.self.IsRemoved() {
			return // a local fault or this node's removal explains any outage, and is logged separately
		}

		stillLost := map[raft.ServerID]string{}
		for _, member := range c.raft.Members().Servers {
			stillLost[member.ID] = c.logMember(member, lost[member.ID])
		}
		lost = stillLost
	})
}

// logMember logs a change in a member's reachability. The argument "logged" is the previous message about the member's outage.
// The result is the current message, or "" if the member is reachable.
func (c *Cluster) logMember(member raft.Server, logged string) string {
	name := string(member.ID)
	lasted, err := c.others.OutageDuration(name)
	switch {
	case err != nil && lasted < c.cfg.ReportWait:
		return logged // the outage is too short to report
	case err == nil && (logged != "" || c.isSilentNonvoter(member)):
		// No outage is recorded, but that may be only because this node has stopped calling the member. Probe it to find out.
		err = c.probe(name)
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

	var unreached errtext.ErrorList
	unreached.Add(name, err)
	what := describeUnreached(&unreached)
	if what != logged {
		c.cfg.event(event.MemberUnreachable, what, "member", name)
	}
	return what
}

// isSilentNonvoter reports whether this node is the leader and the nonvoter has stopped sending reports. Nonvoters are not
// pinged, so only their reports show that they are alive.
func (c *Cluster) isSilentNonvoter(member raft.Server) bool {
	if member.Suffrage == raft.Voter || !c.raft.IsLeader() {
		return false
	}
	last, reported := c.reports.All()[string(member.ID)]
	return reported && time.Since(last.At) >= c.cfg.ReportWait
}

// The method probe returns why a member is unreachable, or nil. Unlike c.others.Call, it records no outage, so it does not affect
// the warnings of /readyz.
func (c *Cluster) probe(name string) error {
	ctx, cancel := context.WithTimeout(c.life.Context(), c.cfg.ReportWait/2)
	defer cancel()

	err := peerrpc.Call(ctx, c.others.Links, name, peerrpc.MethodConfirmLeadership, peerrpc.EmptyMessage{}, nil)
	if unreached, ok := errors.AsType[*peerrpc.UnreachableError](err); ok {
		return unreached.Cause
	}
	return nil // an error reply still proves that the member is reachable
}
