package maintenance

// This file declares the interfaces that the package needs from the rest of the node.

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
)

// Raft is the read-only view of Raft that this package uses.
type Raft interface {
	LeaderName() string
	Members() raft.Configuration
}

// SnapshotRaft is the part of Raft that RaftLogCompactor uses to take a snapshot and truncate the Raft log.
type SnapshotRaft interface {
	LastIndex() uint64
	Reconfigure(change func(*raft.ReloadableConfig)) error
	Snapshot() raft.SnapshotFuture
}

// WatchdogRaft is the part of Raft that Watchdog uses. VerifyLeader goes through Raft's main loop, so a reply shows that the loop
// is running.
type WatchdogRaft interface {
	Members() raft.Configuration
	VerifyLeader() raft.Future
}

// ScrubProgressStore durably stores the erasure scrub's progress: the Raft index of the last erasure whose data has been removed from
// this node's files. startup.NodeStorage implements it.
type ScrubProgressStore interface {
	ScrubbedIndex() uint64
	SetScrubbedIndex(index uint64) error
}

// PeerCaller sends RPCs to the other nodes. startup.Peers implements it.
type PeerCaller interface {
	IsStandalone() bool
	Call(ctx context.Context, name, method string, request, reply any) error
}

// TickAppender provides the operations that this node has only while it is the leader.
type TickAppender interface {
	// Leading returns the current leader term, or nil if this node must not propose.
	Leading() *lifecycle.LeaderTerm
	// AppendTick appends a tick, which is an entry without a client's command, and returns its index once it is applied.
	AppendTick(ctx context.Context) (index uint64, err error)
}

// LeadershipView extends TickAppender with helpers for requests that must reach the leader. The leader may be another node.
type LeadershipView interface {
	TickAppender
	// RetryUntilLeader repeats the callback, for a limited time, as long as the callback returns peerrpc.ErrNoLeader.
	RetryUntilLeader(ctx context.Context, try func() error) error
	// Explain replaces a generic error with a more specific cause, if this node knows one.
	Explain(err error) error
}
