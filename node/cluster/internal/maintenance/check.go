package maintenance

// This file implements "dcann cluster check", which compares all members' states at an operator's request.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry/wire"
)

// ComparisonRequest is the request of peerrpc.MethodCheck.
type ComparisonRequest struct {
	Full bool `cbor:"1,keyasint"` // each member also reads its whole state and Raft log from disk, to find damage
}

// RequestComparison makes the leader compare the states of all members. It works on any node, and waits for a leader if there is none.
func (c *StateComparer) RequestComparison(ctx context.Context, verifyAllRows bool) (wire.CheckReport, error) {
	release, err := c.Life.KeepStateStoreOpen()
	if err != nil {
		return wire.CheckReport{}, err
	}
	defer release()
	ctx, cancel := c.Life.ChildContext(ctx)
	defer cancel()

	var result wire.CheckReport
	err = c.Leader.RetryUntilLeader(ctx, func() (err error) {
		result, err = c.sendCheck(ctx, ComparisonRequest{Full: verifyAllRows})
		return err
	})
	return result, err
}

// sendCheck sends the request to the leader, which may be this node. peerrpc.ErrNoLeader means that nothing was done.
func (c *StateComparer) sendCheck(ctx context.Context, request ComparisonRequest) (wire.CheckReport, error) {
	leader := c.Raft.LeaderName()
	if c.Leader.Leading() != nil || c.Others.IsStandalone() || leader == c.Name {
		return c.HandleComparisonRequest(ctx, request)
	}
	if leader == "" {
		return wire.CheckReport{}, c.Leader.Explain(peerrpc.ErrNoLeader)
	}

	var result wire.CheckReport
	err := c.Others.Call(ctx, leader, peerrpc.MethodCheck, request, &result)
	if errors.Is(err, peerrpc.ErrRequestNotSent) {
		return result, peerrpc.ErrNoLeader
	}
	return result, err
}

// HandleComparisonRequest runs a check on the leader. It appends a tick, which is an entry without a client's command, and
// compares the members' hashes at that entry's index.
func (c *StateComparer) HandleComparisonRequest(ctx context.Context, request ComparisonRequest) (wire.CheckReport, error) {
	if c.Leader.Leading() == nil {
		return wire.CheckReport{}, c.Leader.Explain(peerrpc.ErrNoLeader)
	}
	index, err := c.Leader.AppendTick(ctx)
	if err != nil {
		return wire.CheckReport{}, err
	}

	members := c.Raft.Members().Servers
	nodes := c.collectHashes(ctx, members, StateHashRequest{Index: index, Full: request.Full})
	reference, byMajority := referenceHash(members, nodes, c.Name)
	referenceOwner := "the majority"
	if !byMajority {
		referenceOwner = "the leader, " + c.Name
	}

	result := wire.CheckReport{Index: index, Full: request.Full, Equal: true, Nodes: nodes}
	slices.SortFunc(result.Nodes, func(a, b wire.NodeCheck) int { return strings.Compare(a.Name, b.Name) })
	for i := range result.Nodes {
		node := &result.Nodes[i]
		if node.Problem == "" && node.Hash != reference {
			node.Problem = fmt.Sprintf("its state differs from that of %s: stop it, empty it with dcann cluster reset, "+
				"which keeps its data aside, and start it again (without a majority besides it, take it out first: "+
				"dcann cluster remove --config FILE %s)", referenceOwner, node.Name)
		}
		if node.Problem != "" {
			result.Equal = false
		}
	}
	return result, nil
}
