package membership

// This file adds a node to the cluster, or gives a member a new address.

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry"
)

// probeTimeout is how long a node that is to join may take to answer.
const probeTimeout = 5 * time.Second

// Join adds a node as a nonvoter, or changes a member's address. Unless the node is a replica, Join then waits until the
// autopilot has promoted it.
func (c *Changer) Join(ctx context.Context, peer calls.Peer, replica bool) error {
	if err := peer.Validate(); err != nil {
		return registry.Errorf(registry.Invalid, "%s", err.Error())
	}
	if err := c.checkConfiguredAddress(peer.Name, peer.Address); err != nil {
		return err
	}
	if err := c.checkMovable(ctx, peer); err != nil {
		return err
	}

	request := Request{Change: ChangeJoin, Name: peer.Name, Address: peer.Address, Replica: replica}
	if err := c.send(ctx, request); err != nil {
		return err
	}
	if replica {
		return nil
	}

	// Catch up with the leader first, or this node may still see the old configuration.
	if err := c.Reads.ReadIndex(ctx); err != nil {
		return err
	}
	return c.awaitPromotion(ctx, peer.Name)
}

// checkConfiguredAddress refuses an address that differs from the one in this node's settings, which would override it.
func (c *Changer) checkConfiguredAddress(name, address string) error {
	i := slices.IndexFunc(c.Configured, func(p calls.Peer) bool { return p.Name == name })
	if i < 0 || c.Configured[i].Address == address {
		return nil
	}
	return registry.Errorf(registry.Invalid,
		"node %s is at %s in the settings of node %s, which override the new address %s: nothing was changed. To move the node, "+
			"change its address in the setting 'node' on all nodes and restart them one by one",
		name, c.Configured[i].Address, c.Name, address)
}

// checkMovable refuses to change a member's address while no majority answers at the old addresses. Only a leader can store
// the new address, and none can be elected until the nodes find each other.
func (c *Changer) checkMovable(ctx context.Context, peer calls.Peer) error {
	oldAddress, known := c.Others.AddressOf(peer.Name)
	moves := known && oldAddress != peer.Address
	if !moves || c.Others.Alone() || c.Raft.LeaderName() != "" {
		return nil
	}

	voters, alive := c.countAlive(ctx, c.Raft.Members(), "")
	if alive <= voters/2 {
		return registry.Errorf(registry.Conflict, "only %d of %d voters answer at their known addresses, "+
			"so no leader can change the address of node %s. On each voter, "+
			"list all voters with their new addresses in the setting 'node', then restart it", alive, voters, peer.Name)
	}
	return nil
}

// handleJoin carries out a join on the leader.
func (c *Changer) handleJoin(ctx context.Context, request Request) error {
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
			return nil // it has joined already
		}
	}

	if err := c.Probe(ctx, request); err != nil {
		return err
	}
	c.OnChange(fmt.Sprintf("node %s at %s joins", id, address))
	future := c.Raft.AddNonvoter(id, address, 0, c.ProposeTimeout)
	return c.awaitCommit(ctx, future)
}

// rejoinVoter carries out a join for a node that is a voter already. At most, its address changes.
func (c *Changer) rejoinVoter(ctx context.Context, voter raft.Server, request Request) error {
	if request.Replica {
		return registry.Errorf(registry.Invalid, "node %s is a voter: remove it from the cluster first, "+
			"then join it as a replica", voter.ID)
	}
	address := raft.ServerAddress(request.Address)
	if voter.Address == address {
		return c.checkVoterHasData(ctx, request.Name)
	}

	if err := c.Probe(ctx, request); err != nil {
		return err
	}
	c.OnChange(fmt.Sprintf("node %s moves to %s", voter.ID, address))
	future := c.Raft.AddVoter(voter.ID, address, 0, c.ProposeTimeout)
	return c.awaitCommit(ctx, future)
}

// checkVoterHasData returns an error if a voter does not answer or has no data. If the join succeeded, an operator who
// replaces disks one by one would go on to the next disk too early.
func (c *Changer) checkVoterHasData(ctx context.Context, name string) error {
	if name == c.Name {
		return nil
	}

	answer := c.Duplicates.Hello(ctx, calls.Peer{Name: name})
	switch {
	case answer.Err != nil:
		return calls.Unavailable("node %s votes, and does not answer: start it, and ask again: %v", name, answer.Err)
	case !answer.Hello.Begun:
		return calls.Unavailable("node %s votes, and has no data yet: it gets them from the others; ask again in a moment", name)
	}
	return nil
}

// Probe checks, before the configuration is changed, that the node answers at the requested address and can be a member. A
// wrong address would cut the node off.
func (c *Changer) Probe(ctx context.Context, request Request) error {
	prober, ok := c.Others.Links.(calls.Prober)
	if !ok {
		return nil
	}

	name := request.Name
	hello, err := helloWithRetry(ctx, prober, name, request.Address)
	switch {
	case err != nil:
		return calls.Unavailable("node %s does not answer at %s: %v; nothing was changed: start it first, or say where it is",
			name, request.Address, err)
	case hello.Begun && c.isFormerMember(name):
		return registry.Errorf(registry.Invalid, "node %s was left out when the cluster was recovered, "+
			"and still has its old data: stop it, empty its data directory, start it and join it", name)
	case hello.MaxLevel < c.Data.State.Level():
		return registry.Errorf(registry.Conflict, "node %s runs version %s, which supports levels up to %d, "+
			"and this registry is at level %d (its cluster version): "+
			"upgrade that node first", name, hello.Version, hello.MaxLevel, c.Data.State.Level())
	case hello.Replica && !request.Replica:
		return registry.Errorf(registry.Invalid, "node %s is a replica by its own settings: join it as one (--replica), "+
			"or change its settings", name)
	case request.Replica && !hello.Replica:
		return registry.Errorf(registry.Invalid, "node %s is not configured as a replica: set replica: true in its settings, "+
			"or join it as a voter, without --replica", name)
	}
	return nil
}

// isFormerMember reports whether a disaster recovery left the named node behind, and it has not rejoined since.
func (c *Changer) isFormerMember(name string) bool {
	recovery, err := c.Data.RecoveryRecord()
	if err != nil || recovery == nil {
		return false
	}
	return slices.Contains(recovery.FormerMembers, name) && !begin.IsMember(c.Raft.Members(), name)
}

// helloWithRetry sends a hello to a node at an address. It retries for up to probeTimeout, since the node may be starting.
func helloWithRetry(ctx context.Context, prober calls.Prober, name, address string) (begin.HelloReply, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	var hello begin.HelloReply
	request, err := calls.Encode(calls.None{})
	if err != nil {
		return hello, err
	}

	var lastErr error
	for {
		reply, err := prober.Probe(ctx, name, address, calls.MethodHello, request)
		if err == nil {
			err = calls.Open(reply, &hello)
			return hello, err
		}
		if lastErr == nil || ctx.Err() == nil { // an earlier error says more than the timeout
			lastErr = err
		}

		select {
		case <-time.After(begin.Poll):
		case <-ctx.Done():
			return hello, lastErr
		}
	}
}
