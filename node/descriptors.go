package node

import (
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/node/state"
)

// descriptors is the process's limit of open file descriptors. The node divides the limit into budgets, so that clients cannot
// use up the descriptors needed for files and peers. An eighth is left over for the Raft log, connections to peers, and the admin
// API.
type descriptors int

// public returns the budget for connections to the public listener: at most half of the descriptors.
func (d descriptors) public() int { return httpservice.ConnectionLimit(int(d)) }

// state returns the budget for the files of the state database.
func (d descriptors) state() int { return min(state.DefaultOpenFiles, int(d/4)) }

// handshakes returns the budget for connections to the peer port that are not yet authenticated.
func (d descriptors) handshakes() int { return min(peer.DefaultMaxHandshakes, int(d/8)) }
