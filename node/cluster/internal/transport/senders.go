package transport

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/internal/event"
)

// AcceptsSender reports whether Raft may receive messages from the named node. Raft itself follows any sender with a later term,
// and the sender's name in a message is not authenticated. The network layer therefore calls this method with the name from the
// sender's certificate (peerrpc.RaftConnFilter).
//
// The method blocks until this node takes part in Raft, because only then has this node learned which voters joined while it was
// down.
func (f *FilteringTransport) AcceptsSender(nodeName string) bool {
	if !f.waitForParticipation() {
		return false
	}
	if f.Trusts(nodeName) {
		return true
	}

	f.logRefusal(nodeName)
	return false
}

// logRefusal logs a rejected sender, once for each name.
func (f *FilteringTransport) logRefusal(name string) {
	// A node that has not learned of its removal keeps starting elections, which is harmless. Its messages suggest a stolen key
	// only if they continue after removalGrace.
	if since, ok := f.Recent.sinceMember(name); ok && since < removalGrace {
		if _, logged := f.excused.LoadOrStore(name, true); !logged {
			what := fmt.Sprintf("Raft messages of node %s are refused, because it was just removed: stop it", name)
			f.Event(event.RemovedSenderRefused, what, "member", name)
		}
		return
	}

	if _, logged := f.refused.LoadOrStore(name, true); logged {
		return
	}

	if f.FormerMembers != nil && slices.Contains(f.FormerMembers.Recovery.FormerMembers, name) {
		f.FormerMembers.warnOnce(name)
		return
	}
	what := fmt.Sprintf("Raft messages of node %s are refused, because node %s does not know it as a member: "+
		"if it was removed, stop it", name, f.Name)
	f.Event(event.SenderRefused, what, "member", name)
}

// removalGrace is how long an operator has to stop a removed node. After that, the node's Raft messages cause a warning.
const removalGrace = 10 * time.Minute

// RecentMembers remembers when each node was last a member. The zero value is ready to use, and safe for concurrent use.
type RecentMembers struct {
	mu   sync.Mutex
	seen map[string]time.Time
}

// Record notes that these nodes are members now.
func (r *RecentMembers) Record(members raft.Configuration) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.seen == nil {
		r.seen = map[string]time.Time{}
	}
	now := time.Now()
	for _, member := range members.Servers {
		r.seen[string(member.ID)] = now
	}
}

// sinceMember returns how long ago a node was last a member. ok is false if it has not been one since this node started.
func (r *RecentMembers) sinceMember(name string) (since time.Duration, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	seen, ok := r.seen[name]
	return time.Since(seen), ok
}
