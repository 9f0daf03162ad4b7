package startup

import (
	"sync"

	"github.com/dcann/dcann/node/peerrpc"
)

// This file decides which nodes are treated as members. Neither a certificate nor the settings prove membership: a removed node
// keeps its certificate, and the settings still list it if it was a founding member.

// IsPresumedMember reports whether the named node is a member, as far as this node can tell. Only such a node may send Raft
// messages.
func (o *Peers) IsPresumedMember(nodeName string) bool {
	latest := o.members()
	if nodeName == o.cfg.Name || IsMember(latest, nodeName) {
		return true
	}
	if len(latest.Servers) == 0 {
		return o.IsKnown(nodeName) // this node has no data yet
	}

	// A member whose removal is not committed yet still counts, because the removal can be rolled back.
	if IsMember(o.data.Members(), nodeName) {
		return true
	}

	// The named node may have joined while this node was offline.
	index, reported := o.reported.indexOf(nodeName)
	return reported && o.isCurrent(index)
}

// TrustsHelloReply reports whether this node may act on a hello reply from the named node. Trust matters, because a reply can
// name further voters, and can make this node stop.
//
// Presumed members are trusted. After a start, this node's data may be too old to name any current member. Until this node has
// caught up, it therefore also trusts every node in its settings.
func (o *Peers) TrustsHelloReply(fromNode string) bool {
	return o.IsPresumedMember(fromNode) || !o.caughtUp.Load() && o.isConfigured(fromNode)
}

// isCurrent reports whether the configuration at this index is at least as new as this node's committed one.
func (o *Peers) isCurrent(index uint64) bool {
	_, own := o.data.State.RaftConfiguration()
	return index >= own
}

// reportedVoters holds the voters that other nodes have named in their hello replies.
type reportedVoters struct {
	mu      sync.Mutex
	indexes map[string]uint64 // for each node name, the index of the newest reported configuration that lists the node
}

func (r *reportedVoters) add(voters []peerrpc.Peer, index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.indexes == nil {
		r.indexes = make(map[string]uint64)
	}
	for _, voter := range voters {
		earlier, known := r.indexes[voter.Name]
		if known || len(r.indexes) < maxLearnedPeers {
			r.indexes[voter.Name] = max(earlier, index)
		}
	}
}

func (r *reportedVoters) indexOf(name string) (index uint64, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	index, ok = r.indexes[name]
	return index, ok
}

func (r *reportedVoters) clear() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.indexes = nil
}
