package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
)

// standing knows this node's place in the registry.
type standing struct {
	*core
	twins *twins

	soleVoter       atomic.Bool // this node is the only voter, and has led
	removedByOthers atomic.Bool // other nodes say that this node is no member any more
	notMember       atomic.Bool // this node is no member any more: others or its own data say so
}

// removedError is the error that says that this node was removed, and what to do. Its kind is Unavailable.
func (g *standing) removedError() error { return calls.Unavailable("%s", Removal(g.cfg.Name)) }

// Removal returns the message that the named node was removed, and what to do about it.
func Removal(name string) string {
	return fmt.Sprintf("node %s was removed from this registry: stop it. To have it back, empty its data directory, start it, and then give a member the command dcann cluster join --config FILE %s=HOST:PORT", name, name)
}

// noteRemovedByOthers notes whether the other nodes say that this one is no member. It tells the operator
// when that begins.
func (g *standing) noteRemovedByOthers(by bool) {
	if before := g.removedByOthers.Swap(by); by && !before {
		g.cfg.OnChange(Removal(g.cfg.Name))
	}
}

// askWhetherRemoved asks the other nodes whether this one is still a member. It is called while the node has
// no leader. A node that was removed while it was down hears nothing from the others, and would wait forever.
//
// If one node does not know this one, that proves nothing: it may have been down when this one joined. If a
// majority does not know this one, it was removed.
func (g *standing) askWhetherRemoved(ctx context.Context) {
	voters := begin.VotersAmong(g.members())
	strangers := 0
	friends := 0
	for _, w := range g.others.AskViews(ctx, g.others.KnownPeers(), g.twins.greet) {
		switch {
		case !w.Begun || !slices.Contains(voters, w.Name):
		case w.NotMember:
			strangers++
		case w.IsMember:
			friends++
		}
	}
	if strangers >= len(voters)/2+1 {
		g.noteRemovedByOthers(true)
	} else if friends > 0 {
		g.noteRemovedByOthers(false)
	}
}
