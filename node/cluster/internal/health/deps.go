package health

// This file declares the interfaces that the package needs from the rest of the node.

import (
	"context"

	"github.com/hashicorp/raft"
)

// Raft is the read-only view of Raft that the health checks use.
type Raft interface {
	IsLeader() bool
	CommitIndex() uint64
	Members() raft.Configuration
}

// PeerCaller sends RPCs to the other nodes.
type PeerCaller interface {
	Call(ctx context.Context, name, method string, request, reply any) error
}
