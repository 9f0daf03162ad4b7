package health

// This file declares what the package needs from the rest of the node.

import (
	"context"

	"github.com/hashicorp/raft"
)

// Raft is what the checks read from Raft.
type Raft interface {
	IsLeader() bool
	CommitIndex() uint64
	Members() raft.Configuration
}

// Caller calls the other nodes.
type Caller interface {
	Call(ctx context.Context, name, method string, request, reply any) error
}
