package membership

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
)

// awayAfter determines how this node logs its removal. If the node has not heard from a leader for longer than this, it logs
// event.NodeRemovedWhileAway instead of event.NodeRemoved.
const awayAfter = 30 * time.Second

// OwnMembership caches two facts about this node's own membership: whether the node is the only voter, and whether it was
// removed. Reading these facts is cheap enough for every request. OwnMembership is safe for concurrent use.
type OwnMembership struct {
	Name              string // this node's name
	Raft              Raft
	RemovedByOwnState func() bool      // reports whether the committed configuration excludes this node
	LastContact       func() time.Time // returns when this node last heard from a leader
	Event             event.Reporter

	soleVoter       atomic.Bool
	removed         atomic.Bool
	reportedRemoved atomic.Bool // other nodes say that this node is not a member
}

// IsSoleVoter reports whether this node is the only voter, and has led since it started.
func (s *OwnMembership) IsSoleVoter() bool { return s.soleVoter.Load() }

func (s *OwnMembership) RefreshSoleVoterStatus(hasBeenLeader bool) {
	s.soleVoter.Store(hasBeenLeader && startup.IsSoleVoter(s.Raft.Members(), s.Name))
}

// IsRemoved reports whether this node is no longer a member.
func (s *OwnMembership) IsRemoved() bool { return s.removed.Load() }

// RefreshRemovalStatus recomputes IsRemoved. This node counts as removed if other nodes have reported its removal. It also counts
// as removed if it has no leader and is missing from its own committed configuration.
func (s *OwnMembership) RefreshRemovalStatus() {
	if s.reportedRemoved.Load() {
		s.removed.Store(true)
		return
	}
	s.removed.Store(s.Raft.LeaderName() == "" && s.RemovedByOwnState())
}

// SetRemovedAccordingToPeers records whether other nodes report that this node was removed. It logs a removal once.
func (s *OwnMembership) SetRemovedAccordingToPeers(removed bool) {
	wasRemoved := s.reportedRemoved.Swap(removed)
	if !removed || wasRemoved {
		return
	}

	// Automatic removal affects only unreachable nodes. If this node had recent contact with a leader, it was reachable, so the
	// removal came from an operator.
	kind := event.NodeRemoved
	if time.Since(s.LastContact()) > awayAfter {
		kind = event.NodeRemovedWhileAway
	}
	s.Event(kind, RemovalMessage(s.Name), "member", s.Name)
}

// RemovedError returns the RemovalMessage of this node as an error of kind Unavailable.
func (s *OwnMembership) RemovedError() error {
	return &registry.Error{
		Kind: registry.Unavailable, Detail: RemovalMessage(s.Name), RetryAfter: peerrpc.DefaultRetryDelay, Cause: event.ErrNodeRemoved,
	}
}

// RemovalMessage tells the operator that the named node was removed, and what to do about it.
func RemovalMessage(nodeName string) string {
	return fmt.Sprintf("node %s was removed from this registry: stop it, or bring it back by running "+
		"dcann cluster join --config FILE %s=HOST:PORT on a member", nodeName, nodeName)
}
