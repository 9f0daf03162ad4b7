package cluster

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// promoter is Raft as the autopilot sees it. The autopilot decides by what it saw up to one update interval
// ago. Raft's AddVoter adds a node even if it is no member, at whatever address it is given. So without
// promoter, a late promotion
//
//   - brings back a node that was removed meanwhile, which then counts for the majority forever;
//   - gives its old address back to a node that has moved, so that nobody reaches it.
type promoter struct {
	*raft.Raft
	committed func() (servers []raft.Server, index uint64) // the newest committed configuration
}

// AddVoter gives a nonvoting member the vote, at its present address. If the configuration changes meanwhile,
// it fails, and the autopilot looks again.
func (p promoter) AddVoter(id raft.ServerID, _ raft.ServerAddress, _ uint64, timeout time.Duration) raft.IndexFuture {
	servers, index := p.committed() // raft.Raft does not tell the index of its configuration
	for _, s := range servers {
		switch {
		case s.ID != id:
		case s.Suffrage == raft.Voter:
			return failedChange{fmt.Errorf("cannot promote node %s: it is already a voter", id)}
		default:
			return p.Raft.AddVoter(id, s.Address, index, timeout)
		}
	}
	return failedChange{fmt.Errorf("cannot promote node %s to voter: it is not a member any more", id)}
}

// failedChange is the future of a change that was not begun.
type failedChange struct{ err error }

func (r failedChange) Error() error { return r.err }
func (failedChange) Index() uint64  { return 0 }
