package publish

// This file finds the size of the largest checkpoint that any node has signed. A checkpoint is a signed size and root hash of the
// Merkle log. A new leader compares that size with the sizes that the external witnesses claim to have cosigned. The last
// published checkpoint is not enough: an earlier leader may have signed a larger one, sent it to the witnesses, and failed before
// publishing it.

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

// FirstConfigurationIndex is the Raft index of a cluster's first configuration.
const FirstConfigurationIndex = 1

// largestSigned queries all voters for the largest checkpoint that they have signed in the given timeline. The second result is
// false if an even larger checkpoint may exist.
//
// A node that signed a checkpoint may since have been removed, or have lost its disk and rejoined. Both events change the Raft
// configuration. The result is therefore certain in only two cases:
//   - The configuration has never changed.
//   - A voter has signed under the current configuration. The log only grows, so no earlier checkpoint is larger.
func (c *CosignatureCollector) largestSigned(ctx context.Context, timeline uint64) (size int64, known bool) {
	if published := c.State.Log().CurrentPublication(); published != nil {
		size = published.Size
	}
	if c.Others.IsStandalone() {
		return max(size, c.LogSigner.LastSignedCheckpointSize(timeline)), true
	}

	servers, configIndex := c.CommittedMembers()
	voters := startup.VoterNames(raft.Configuration{Servers: servers})

	allAnswered := true
	complete := configIndex == FirstConfigurationIndex // the configuration has never changed
	for _, last := range c.askLastSigned(ctx, voters) {
		if last == nil {
			allAnswered = false
			continue
		}
		if last.TimelineNumber != timeline {
			continue
		}

		size = max(size, last.Size)
		// last.ConfigIndex is the index of the configuration under which the voter signed, or 0 if that is unknown.
		if configIndex > 0 && last.ConfigIndex == configIndex {
			complete = true // this voter has signed under the current configuration
		}
	}

	// If the configuration changed during the calls, the replies may be incomplete.
	_, configIndexNow := c.CommittedMembers()
	return size, allAnswered && complete && configIndexNow == configIndex
}

// askLastSigned returns the last signed checkpoint of this node and of each other voter, in any order. An element is nil if the
// node did not respond, or does not know its last checkpoint.
func (c *CosignatureCollector) askLastSigned(ctx context.Context, voters []string) []*logsigner.SignedCheckpointInfo {
	ctx, cancel := context.WithTimeout(ctx, lateReplyTimeout)
	defer cancel()

	index, _ := c.State.AppliedIndexAndTerm()
	all := []*logsigner.SignedCheckpointInfo{c.LogSigner.LastSignedCheckpoint()}
	others := slices.DeleteFunc(voters, func(name string) bool { return name == c.Name })

	replies := make(chan *logsigner.SignedCheckpointInfo, len(others))
	for _, name := range others {
		c.Life.Go(func() {
			var reply RootHashReply
			if err := c.Others.Call(ctx, name, peerrpc.MethodLogRoot, RootHashRequest{Index: index, WantSigned: true}, &reply); err != nil {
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
