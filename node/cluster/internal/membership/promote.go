package membership

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"
)

// SafePromoter wraps Raft for raft-autopilot, to make AddVoter safe against concurrent configuration changes.
//
// The autopilot's view may be one interval old, and Raft's AddVoter adds any node at any address. Without this wrapper, a late
// promotion could bring back a removed node, or restore the old address of a node that has moved.
type SafePromoter struct {
	autopilot.Raft
	Committed CommittedMembersFunc
}

// AddVoter promotes a nonvoter, at its current address. It fails if the configuration changes meanwhile; the autopilot then
// decides again.
func (p SafePromoter) AddVoter(id raft.ServerID, _ raft.ServerAddress, _ uint64, timeout time.Duration) raft.IndexFuture {
	servers, index := p.Committed()
	for _, server := range servers {
		if server.ID != id {
			continue
		}
		if server.Suffrage == raft.Voter {
			return finishedFuture{} // already promoted: report success, or the autopilot would warn during a normal join
		}
		return p.Raft.AddVoter(id, server.Address, index, timeout)
	}
	return finishedFuture{fmt.Errorf("cannot promote node %s to voter: it is not a member any more", id)}
}

// finishedFuture is the raft.IndexFuture of a change that was rejected or unnecessary, and so never reached Raft.
type finishedFuture struct{ err error }

func (f finishedFuture) Error() error { return f.err }
func (finishedFuture) Index() uint64  { return 0 }
