package publish

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/notary"
)

// FoundingIndex is the Raft index of a cluster's first configuration.
const FoundingIndex = 1

// largestSigned asks all voters for the largest checkpoint that they have signed in an epoch of the log (DESIGN 11). An honest
// witness cannot have seen a larger one. known is false unless every node that may have signed has answered.
//
// A node that was removed, or that lost its disk and rejoined, may have signed a checkpoint that was never published. Both
// events change the Raft configuration. So the answers are complete only if the configuration has never changed, or if some
// voter has signed since the last change.
func (c *Cosigner) largestSigned(ctx context.Context, epoch uint64) (size int64, known bool) {
	if published := c.State.Log().Published(); published != nil {
		size = published.Size
	}
	if c.Others.Alone() {
		return max(size, c.Notary.Signed(epoch)), true
	}

	servers, configIndex := c.CommittedMembers()
	voters := begin.VotersAmong(raft.Configuration{Servers: servers})

	allAnswered := true
	complete := configIndex == FoundingIndex // the first case above
	for _, last := range c.askLastSigned(ctx, voters) {
		if last == nil {
			allAnswered = false
			continue
		}
		if last.Epoch != epoch {
			continue
		}

		size = max(size, last.Size)
		// last.Members is the index of the configuration under which the voter signed, or 0 if that is unknown.
		if configIndex > 0 && last.Members == configIndex {
			complete = true // the second case above
		}
	}

	// A change of the configuration during the calls makes the answers incomplete again.
	_, configIndexNow := c.CommittedMembers()
	return size, allAnswered && complete && configIndexNow == configIndex
}

// askLastSigned returns the last signed checkpoint of this node and of each other voter, in any order. An element is nil if
// the node did not answer, or cannot tell.
func (c *Cosigner) askLastSigned(ctx context.Context, voters []string) []*notary.Last {
	ctx, cancel := context.WithTimeout(ctx, lateReplyTimeout)
	defer cancel()

	index, _ := c.State.Applied()
	all := []*notary.Last{c.Notary.Last()}
	others := slices.DeleteFunc(voters, func(name string) bool { return name == c.Name })

	replies := make(chan *notary.Last, len(others))
	for _, name := range others {
		c.Life.Go(func() {
			var reply RootReply
			if err := c.Others.Call(ctx, name, calls.MethodRoot, RootRequest{Index: index, WantSigned: true}, &reply); err != nil {
				reply.Signed = nil
			}
			replies <- reply.Signed
		})
	}

	for range others {
		all = append(all, <-replies)
	}
	return all
}
