package cluster

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/notary"
)

// foundingIndex is the Raft index of the founders' configuration.
const foundingIndex = 1

// mostSigned returns the largest size that any node has signed in an epoch (DESIGN 11). known is false unless
// every node that may have signed it has told.
//
// A node that has left, or has lost its files and joined again, may have signed a checkpoint that was never
// published. Both change the configuration. So the voters' word counts only if one of them has signed since the
// last change.
func (g *cosigning) mostSigned(ctx context.Context, epoch uint64) (size int64, known bool) {
	if p := g.data.State.Log().Published(); p != nil {
		size = p.Size
	}
	if g.others.Alone() {
		return max(size, g.cfg.Notary.Signed(epoch)), true
	}
	servers, members := g.data.CommittedMembers()
	voters := begin.VotersAmong(raft.Configuration{Servers: servers})
	others := slices.DeleteFunc(voters, func(name string) bool { return name == g.cfg.Name })
	ctx, cancel := context.WithTimeout(ctx, lateRoots)
	defer cancel()
	index, _ := g.data.State.Applied()
	replies := make(chan *notary.Last, len(others)+1)
	replies <- g.cfg.Notary.Last()
	for _, name := range others {
		g.loops.Go(func() {
			var r rootReply
			if g.others.Call(ctx, name, calls.MethodRoot, rootRequest{Index: index, WantSigned: true}, &r) != nil {
				r.Signed = nil
			}
			replies <- r.Signed
		})
	}
	all := true
	signedSince := members == foundingIndex
	for range cap(replies) {
		if last := <-replies; last == nil {
			all = false
		} else if last.Epoch == epoch {
			size = max(size, last.Size)
			signedSince = signedSince || members > 0 && last.Members == members
		}
	}
	_, now := g.data.CommittedMembers()
	return size, all && signedSince && now == members
}
