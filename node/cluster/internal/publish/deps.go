package publish

// This file declares what the package needs from the rest of the node.

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/state"
)

// Raft is the read-only part of Raft that this package uses.
type Raft interface {
	Members() raft.Configuration
}

// PeerCaller calls the other nodes. startup.Peers implements it.
type PeerCaller interface {
	IsStandalone() bool
	Call(ctx context.Context, name, method string, request, reply any) error
}

// CommittedMembersFunc returns the latest committed Raft configuration and its index.
type CommittedMembersFunc func() (servers []raft.Server, index uint64)

// LeaderAppender is this node in its role as the leader.
type LeaderAppender interface {
	// Leading returns the current leader term, or nil if this node must not propose.
	Leading() *lifecycle.LeaderTerm
	// AppendOwn appends an entry with one command, and returns its index once it is applied.
	AppendOwn(ctx context.Context, proposal state.Proposal) (index uint64, err error)
}

// CommandProposer proposes commands through the same queue as clients' writes.
type CommandProposer interface {
	// CheckWritable returns an error if term is nil, or if nothing can be proposed now for another reason.
	CheckWritable(term *lifecycle.LeaderTerm) error
	// Propose waits until the command is applied. It also returns an error if the state machine rejects the command.
	Propose(ctx context.Context, term *lifecycle.LeaderTerm, proposal state.Proposal) error
	// CheckSpace returns an error if the disk is nearly full.
	CheckSpace() error
}
