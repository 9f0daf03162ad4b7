package maintenance

// This file declares what the package needs from the rest of the node.

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
)

// Raft is what this package reads from Raft.
type Raft interface {
	LeaderName() string
	Members() raft.Configuration
}

// SnapshotRaft has Raft take a snapshot and truncate its log. Only the Compactor has it.
type SnapshotRaft interface {
	LastIndex() uint64
	Reconfigure(change func(*raft.ReloadableConfig)) error
	Snapshot() raft.SnapshotFuture
}

// WatchedRaft is what the Watchdog asks Raft. VerifyLeader passes through Raft's main loop, and so shows that it runs.
type WatchedRaft interface {
	Members() raft.Configuration
	VerifyLeader() raft.Future
}

// ScrubRecord durably stores how far scrubbing has come: the Raft index of the last erasure of personal data whose bytes were
// removed from this node's files. startup.Data implements it.
type ScrubRecord interface {
	Scrubbed() uint64
	NoteScrubbed(index uint64) error
}

// Caller calls the other nodes. startup.Others implements it.
type Caller interface {
	// Alone reports whether this node is standalone.
	Alone() bool
	Call(ctx context.Context, name, method string, request, reply any) error
}

// Leader is this node in its role as the leader.
type Leader interface {
	// Leading returns the current leader term, or nil if this node must not propose.
	Leading() *lifecycle.LeaderTerm
	// AppendTick appends a tick, which is an entry without a client's command, and returns its index once it is applied.
	AppendTick(ctx context.Context) (index uint64, err error)
}

// LeaderFinder also helps a request to find the leader, if that is another node.
type LeaderFinder interface {
	Leader
	// RetryUntilLeader repeats try for a limited time while it returns peerrpc.ErrNoLeader.
	RetryUntilLeader(ctx context.Context, try func() error) error
	// Explain replaces an unspecific error by its cause, if this node knows one.
	Explain(err error) error
}
