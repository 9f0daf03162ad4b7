package transport

import (
	"fmt"
	"slices"

	"github.com/dcann/dcann/node/internal/event"
)

// AcceptsSender reports whether Raft may read what the named node has sent. Raft itself follows any sender of a later term, and
// the sender's name in a message is only a claim. So the network asks this, with the name from the certificate (calls.RaftGuard).
//
// It waits until this node takes part in Raft. By then the others have told it which voters joined while it was down.
func (f *Filter) AcceptsSender(name string) bool {
	if !f.waitForParticipation() {
		return false
	}
	if f.Trusts(name) {
		return true
	}

	f.logRefusal(name)
	return false
}

// logRefusal tells the operator about a refused sender, once for each name.
func (f *Filter) logRefusal(name string) {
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
