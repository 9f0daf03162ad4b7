package membership

// This file declares what the package needs from the rest of the node.

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

// Settings are the node's settings that concern membership.
type Settings struct {
	Name            string         // this node's name
	Configured      []peerrpc.Peer // the nodes listed in the settings
	ElectionTimeout time.Duration
	ProposeTimeout  time.Duration
	Event           event.Reporter
}

// Raft is the read-only part of Raft that this package uses.
type Raft interface {
	LeaderName() string
	// Members returns the latest configuration. It may not be committed yet.
	Members() raft.Configuration
}

// ConfigurableRaft extends Raft with the configuration changes that Changer makes.
type ConfigurableRaft interface {
	Raft
	AddVoter(id raft.ServerID, address raft.ServerAddress, prevIndex uint64, timeout time.Duration) raft.IndexFuture
	AddNonvoter(id raft.ServerID, address raft.ServerAddress, prevIndex uint64, timeout time.Duration) raft.IndexFuture
	DemoteVoter(id raft.ServerID, prevIndex uint64, timeout time.Duration) raft.IndexFuture
	RemoveServer(id raft.ServerID, prevIndex uint64, timeout time.Duration) raft.IndexFuture
}

// AutopilotRaft is the Raft interface that raft-autopilot requires. It includes leadership transfer, although our promoter never
// requests one.
type AutopilotRaft interface {
	Raft
	autopilot.Raft
}

// CommittedMembersFunc returns the latest committed configuration and its index, which raft.Raft does not expose.
type CommittedMembersFunc func() (servers []raft.Server, index uint64)

// StoredMembers reads the committed membership from this node's storage. startup.NodeStorage implements it.
type StoredMembers interface {
	CommittedMembers() (servers []raft.Server, index uint64)
	Members() raft.Configuration
	IsNonvoter(name string) bool
	RecoveryRecord() (*startup.RecoveryRecord, error)
}

// PeerCaller calls the other nodes. startup.Peers implements it.
type PeerCaller interface {
	IsStandalone() bool
	AddressOf(name string) (address string, known bool)
	Call(ctx context.Context, name, method string, request, reply any) error
}

// LeadershipView is this node's view of leadership.
type LeadershipView interface {
	// Leading returns the current leader term, or nil if this node must not propose.
	Leading() *lifecycle.LeaderTerm
	// Explain replaces a generic error with a more specific cause, if one is known.
	Explain(err error) error
	// RetryUntilLeader repeats the callback, for a limited time, as long as the callback returns peerrpc.ErrNoLeader.
	RetryUntilLeader(ctx context.Context, try func() error) error
}

// ReadBarrier waits until this node's state holds everything that the cluster has acknowledged.
type ReadBarrier interface {
	// ReadIndex works on any node.
	ReadIndex(ctx context.Context) error
	// ReadAsLeader fails unless a majority confirms that this node leads.
	ReadAsLeader(ctx context.Context) error
}

// LeadershipTransferrer transfers leadership to another voter.
type LeadershipTransferrer interface {
	// TransferToHealthiest transfers leadership to the healthiest voter.
	TransferToHealthiest(ctx context.Context) error
	// TransferOnRequest transfers leadership to the named voter, or to the healthiest one if name is empty. It refuses a voter
	// that is less healthy than this node.
	TransferOnRequest(ctx context.Context, name string) error
}
