package membership

// This file readmits a member that has lost its data, or whose data were rolled back.

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
)

// ReadmitAsNonvoter lets a member run Raft although the member's data are missing or outdated. Only the leader can readmit a
// member. processID identifies the calling process, and tells apart two processes that use the same node name.
//
// The member is first demoted to a nonvoter, because it may have lost entries that it acknowledged. As a voter, it could elect a
// leader that lacks those entries. The autopilot promotes the member again once the member has caught up.
func (c *Changer) ReadmitAsNonvoter(ctx context.Context, nodeName string, processID uint64) (startup.AdmitReply, error) {
	term := c.Leader.Leading()
	if term == nil {
		return startup.AdmitReply{}, peerrpc.ErrNoLeader
	}
	// Check membership before taking the lock, so that a removed node cannot block changes.
	if !startup.IsMember(c.Raft.Members(), nodeName) {
		return startup.AdmitReply{}, notMemberError(nodeName)
	}
	if err := c.lock(ctx); err != nil {
		return startup.AdmitReply{}, err
	}
	defer c.Changing.Release(1)

	// Confirm leadership only now, because the wait for the lock may have been long.
	if err := c.Reads.ReadAsLeader(ctx); err != nil {
		return startup.AdmitReply{}, err
	}
	if err := c.checkNotRunning(ctx, nodeName, processID); err != nil {
		return startup.AdmitReply{}, err
	}

	// Drop the member's status reports from before the data loss. Those reports say that the member has caught up, so the
	// autopilot would promote the member at once. Drop the reports again at the end, in case a delayed one arrives meanwhile.
	c.Reports.Forget(nodeName)
	defer c.Reports.Forget(nodeName)

	if err := c.demote(ctx, nodeName); err != nil {
		return startup.AdmitReply{}, err
	}
	return c.admitReply(term, nodeName)
}

// checkNotRunning refuses the admission if another process with data responds at the member's address. That happens when a node's
// certificate was copied, and both the original and the copy are running.
func (c *Changer) checkNotRunning(ctx context.Context, name string, process uint64) error {
	ctx, cancel := context.WithTimeout(ctx, 10*startup.PeerPollInterval)
	defer cancel()

	var hello startup.HelloReply
	err := c.Others.Call(ctx, name, peerrpc.MethodHello, peerrpc.EmptyMessage{}, &hello)
	if err != nil || !hello.HasRun || hello.ProcessID == process {
		return nil // the node is down, has no data, or is the requesting process
	}

	address, _ := c.Others.AddressOf(name)
	err = registry.Errorf(registry.Forbidden,
		"node %s is already running with its data: a second node uses its name and certificate; stop one of them", name)
	return errtext.AddPrivateDetails(err, "it is already running at "+address)
}

// demote returns nil once the committed configuration has the member as a nonvoter.
func (c *Changer) demote(ctx context.Context, name string) error {
	members := c.Raft.Members()
	if !startup.IsMember(members, name) {
		return notMemberError(name)
	}

	if slices.Contains(startup.VoterNames(members), name) {
		what := fmt.Sprintf("node %s has lost its data: it votes again when it has caught up", name)
		c.Event(event.MemberLostData, what, "member", name)
		future := c.Raft.DemoteVoter(raft.ServerID(name), anyConfigIndex, c.ProposeTimeout)
		return c.awaitCommit(ctx, future)
	}

	// The latest configuration has the member as a nonvoter already, but that configuration may not be committed yet.
	if !c.Data.IsNonvoter(name) {
		return peerrpc.Unavailablef("node %s cannot rejoin yet: a majority must first confirm that it has no vote", name)
	}
	return nil
}

func notMemberError(name string) error {
	return registry.Errorf(registry.Forbidden, "node %s is not a member of this cluster: "+
		"run dcann cluster join --config FILE %s=HOST:PORT on a member", name, name)
}

// admitReply builds the reply for an admitted member.
//
// The reply tells the member in which term to start, and the member ignores leaders of earlier terms. admitReply fails if the
// admission began in a term that is now over, even if this node leads again. Other nodes may have led between this node's two
// terms. A member that started in the old term would accept delayed messages from those nodes.
func (c *Changer) admitReply(term *lifecycle.LeaderTerm, name string) (startup.AdmitReply, error) {
	if c.Leader.Leading() != term {
		return startup.AdmitReply{}, peerrpc.ErrNoLeader
	}

	// After a recovery from quorum loss, nodes of the old cluster may still run. The reply lists the old nodes that have not
	// rejoined, so that the member ignores their Raft messages.
	recovery, err := c.Data.RecoveryRecord()
	if err != nil {
		return startup.AdmitReply{}, err
	}
	if recovery != nil {
		members := c.Raft.Members()
		rejoined := func(other string) bool { return other == name || startup.IsMember(members, other) }
		recovery.FormerMembers = slices.DeleteFunc(recovery.FormerMembers, rejoined)
	}
	return startup.AdmitReply{Term: term.Term, Recovered: recovery}, nil
}
