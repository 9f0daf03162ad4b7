package membership

// This file adds a node to the cluster, or gives a member a new address.

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
)

// AddNode adds a node as a nonvoter, or changes a member's address. It then waits until the node serves reads and has been promoted
// to voter by the autopilot. A replica never votes, so it only has to serve reads.
func (c *Changer) AddNode(ctx context.Context, peer peerrpc.Peer, asReplica bool) error {
	if err := peer.Validate(); err != nil {
		return registry.Errorf(registry.Invalid, "%s", err.Error())
	}
	if err := c.checkConfiguredAddress(peer.Name, peer.Address); err != nil {
		return err
	}
	if err := c.checkMovable(ctx, peer); err != nil {
		return err
	}

	request := ChangeRequest{Change: ChangeJoin, Name: peer.Name, Address: peer.Address, Replica: asReplica}
	if err := c.send(ctx, request); err != nil {
		return err
	}

	// Catch up with the leader first, or this node may still see the old configuration.
	if err := c.Reads.ReadIndex(ctx); err != nil {
		return err
	}
	return c.awaitJoined(ctx, peer.Name, asReplica)
}

// checkConfiguredAddress rejects an address that differs from the one in this node's settings. The settings take precedence over
// the Raft configuration, so the new address would have no effect.
func (c *Changer) checkConfiguredAddress(name, address string) error {
	i := slices.IndexFunc(c.Configured, func(p peerrpc.Peer) bool { return p.Name == name })
	if i < 0 || c.Configured[i].Address == address {
		return nil
	}
	return registry.Errorf(registry.Invalid,
		"node %s is at %s in the settings of node %s, which override the new address %s: nothing was changed. To move the node, "+
			"change its address in the setting 'node' on all nodes and restart them one by one",
		name, c.Configured[i].Address, c.Name, address)
}

// checkMovable rejects a change of a member's address if there is no leader, and no majority responds at the old addresses. Only
// a leader can store the new address, and none can be elected until the nodes reach each other.
func (c *Changer) checkMovable(ctx context.Context, peer peerrpc.Peer) error {
	oldAddress, known := c.Others.AddressOf(peer.Name)
	moves := known && oldAddress != peer.Address
	if !moves || c.Others.IsStandalone() || c.Raft.LeaderName() != "" {
		return nil
	}

	const excludeNone = ""
	voters, alive := c.countAlive(ctx, c.Raft.Members(), excludeNone)
	if alive <= voters/2 {
		return registry.Errorf(registry.Conflict, "only %d of %d voters answer at their known addresses, "+
			"so no leader can change the address of node %s. On each voter, "+
			"list all voters with their new addresses in the setting 'node' (dcann cluster update-config --node), then restart it",
			alive, voters, peer.Name)
	}
	return nil
}

func (c *Changer) handleJoin(ctx context.Context, request ChangeRequest) error {
	if err := c.checkConfiguredAddress(request.Name, request.Address); err != nil {
		return err
	}

	id := raft.ServerID(request.Name)
	address := raft.ServerAddress(request.Address)
	for _, member := range c.Raft.Members().Servers {
		sameName := member.ID == id
		sameAddress := member.Address == address
		switch {
		case !sameName && sameAddress:
			return registry.Errorf(registry.Invalid, "node %s already uses the address %s: choose another address for node %s",
				member.ID, address, id)
		case sameName && member.Suffrage == raft.Voter:
			return c.rejoinVoter(ctx, member, request)
		case sameName && sameAddress && request.Replica:
			return nil // the replica has already joined
		}
	}

	if err := c.Prober.CheckJoiningNode(ctx, request); err != nil {
		return err
	}
	future := c.Raft.AddNonvoter(id, address, anyConfigIndex, c.ProposeTimeout)
	if err := c.awaitCommit(ctx, future); err != nil {
		return err
	}

	c.Event(event.MemberJoined, fmt.Sprintf("node %s at %s joins", id, address), "member", id, "address", address)
	return nil
}

// rejoinVoter handles a join request for a node that is already a voter. It changes only the voter's address, if that differs.
func (c *Changer) rejoinVoter(ctx context.Context, voter raft.Server, request ChangeRequest) error {
	if request.Replica {
		return registry.Errorf(registry.Invalid, "node %s is a voter: remove it from the cluster first, "+
			"then join it as a replica", voter.ID)
	}
	address := raft.ServerAddress(request.Address)
	// With the same address there is nothing to change. The join succeeds if the voter runs and has its data.
	if voter.Address == address {
		if request.Name == c.Name {
			return nil
		}
		return c.Prober.checkVoterHasData(ctx, request.Name)
	}

	if err := c.Prober.CheckJoiningNode(ctx, request); err != nil {
		return err
	}
	future := c.Raft.AddVoter(voter.ID, address, anyConfigIndex, c.ProposeTimeout)
	if err := c.awaitCommit(ctx, future); err != nil {
		return err
	}

	c.Event(event.MemberMoved, fmt.Sprintf("node %s moves to %s", voter.ID, address), "member", voter.ID, "address", address)
	return nil
}
