package startup

import (
	"sync"

	"github.com/dcann/dcann/node/peerrpc"
)

// This file decides which nodes count as members. A certificate does not show that, and neither do the settings: a removed node
// keeps its certificate, and the settings still list it if it was a founder.

// Trusts reports whether the named node is a member, as far as this node can tell. Only such a node may send Raft messages.
func (o *Others) Trusts(name string) bool {
	latest := o.members()
	if name == o.cfg.Name || IsMember(latest, name) {
		return true
	}
	if len(latest.Servers) == 0 {
		return o.Knows(name) // this node has no data yet
	}

	// A removal that is not committed can be rolled back.
	if IsMember(o.data.Members(), name) {
		return true
	}

	// The node may have joined while this one was away.
	index, reported := o.reported.indexOf(name)
	return reported && o.isCurrent(index)
}

// Believes reports whether this node acts on the named node's answer to a hello. Such an answer can name further voters, and
// can make this node stop.
//
// Until a starting node has caught up, it also believes the nodes in its settings. Its data may be so old that they name no
// current member.
func (o *Others) Believes(name string) bool {
	return o.Trusts(name) || !o.caughtUp.Load() && o.isConfigured(name)
}

// isCurrent reports whether the configuration at this index is at least as new as this node's committed one.
func (o *Others) isCurrent(index uint64) bool {
	_, own := o.data.State.Configuration()
	return index >= own
}

// reportedVoters are the voters that other nodes have named in their answers to a hello.
type reportedVoters struct {
	mu      sync.Mutex
	indexes map[string]uint64 // node name -> index of the newest configuration in which it was reported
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
