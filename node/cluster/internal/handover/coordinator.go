package handover

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/peerrpc"
)

// LeadershipTransferrer transfers leadership from this node to the healthiest other voter. It is safe for concurrent use.
type LeadershipTransferrer struct {
	Name            string // this node's name
	ElectionTimeout time.Duration
	CatchUpTimeout  time.Duration // how long to wait for a successor that is behind

	Life        *lifecycle.Lifetime
	Raft        RaftWithLeadershipTransfer
	AddressOf   func(name string) (address string, known bool)
	Health      HealthAssessor
	Contacts    VoterConnectivity
	Clocks      Clocks
	Replication ReplicationControl
	Transfers   *TransferWatchdog
}

// TransferToHealthiest transfers leadership to the healthiest voter that has caught up, even if that voter is less healthy than this
// node. A leader calls it before it shuts down or leaves the cluster.
func (c *LeadershipTransferrer) TransferToHealthiest(ctx context.Context) error {
	return c.transfer(ctx, func(candidate) error { return nil })
}

// TransferOnRequest transfers leadership to the named voter, at an operator's request. If voterName is empty, it chooses the
// healthiest voter. It rejects a voter that is less healthy than this node, because that voter would hand leadership back.
func (c *LeadershipTransferrer) TransferOnRequest(ctx context.Context, voterName string) error {
	ownRank := c.Health.AssessHealth().AllFaults().Severity()
	return c.transfer(ctx, requestedFilter(voterName, ownRank))
}

func (c *LeadershipTransferrer) transfer(ctx context.Context, accept filter) error {
	successor, err := c.findSuccessor(ctx, accept)
	if err != nil {
		return err
	}
	return c.TransferTo(successor)
}

// findSuccessor returns the name of the next leader. If an acceptable voter exists but has not caught up, findSuccessor keeps
// polling for up to CatchUpTimeout. Writes continue meanwhile.
func (c *LeadershipTransferrer) findSuccessor(ctx context.Context, accept filter) (string, error) {
	commit := c.Raft.CommitIndex()
	started := time.Now()

	for c.Raft.IsLeader() {
		choice := c.poll(ctx, commit, accept).choose(accept)
		if choice.successor != "" {
			return choice.successor, nil
		}

		if !choice.worthWaiting || time.Since(started) > c.CatchUpTimeout {
			return "", peerrpc.Unavailablef("%s, so %s remains the leader: see dcann cluster status --config FILE, and try again",
				choice.reason, c.Name)
		}
		time.Sleep(2 * lifecycle.LeaderPollInterval)
	}
	return "", peerrpc.ErrNoLeader
}

// TransferTo transfers leadership to the named voter without checking its health. Raft is never allowed to choose the target,
// because it might choose a dead node.
func (c *LeadershipTransferrer) TransferTo(voterName string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 4*c.ElectionTimeout)
	defer cancel()

	address, _ := c.AddressOf(voterName)
	future := c.Raft.LeadershipTransferToServer(raft.ServerID(voterName), raft.ServerAddress(address))
	err := c.Life.AwaitFuture(ctx, future)
	if ctx.Err() == nil && !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		c.Transfers.recordNewTransfer()
	}

	if err != nil {
		c.Transfers.RecordPossibleHang() // the transfer may still be in progress
		return peerrpc.Unavailablef("leadership was not handed over: %v; node %s remains the leader", err, c.Name)
	}
	return nil
}
