package startup

import (
	"bytes"
	"context"
	"fmt"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// This file makes nodes that were restored from a backup start together. A restored node has lost the writes that it acknowledged
// after the backup, so it must not vote among nodes that kept running. Each restored node has a restoreRecord with the backup's
// index and hash, and a random RestoreID. The field StartedWith is nil while the node waits. When the node starts, it sets
// StartedWith to the restore IDs of all nodes that start with it.

// awaitRestored blocks a node that was restored from a backup until it may start Raft: all other members must have
// been restored from the same backup (see restoreRecord). On any other node it returns at once.
func (b *startup) awaitRestored(ctx context.Context) error {
	local, err := b.data.restoreRecord()
	if err != nil || local == nil || local.StartedWith != nil {
		return err
	}

	for {
		replies := b.others.pollNodes(ctx, peersOf(b.data.Members()), b.sendHello)
		with, waitingFor, err := b.checkPeersRestored(local, replies)
		if err != nil {
			return err
		}
		if with != nil {
			if err := b.data.raiseTerm(highestTerm(local, replies)); err != nil {
				return err
			}
			return b.data.recordRestoredMembers(local, with)
		}

		b.reportWait(waitingFor)
		if !timeutil.Sleep(ctx, PeerPollInterval) {
			return ctx.Err()
		}
	}
}

// highestTerm returns the highest term among the peers that were restored from the same backup. Each restore picks a random term,
// but all nodes must start in the same term. Suppose that a voter with high latency had the highest term. In hashicorp/raft, a
// leader that sees a higher term steps down without adopting it. A candidate would adopt it, but that voter's replies might
// always arrive after the election is over. The voter would then depose every leader.
func highestTerm(local *restoreRecord, replies []PollResult) (term uint64) {
	for _, reply := range replies {
		if reply.Err == nil && local.sameBackup(reply.Hello.Restored) {
			term = max(term, reply.Hello.Term)
		}
	}
	return term
}

// checkPeersRestored evaluates one poll of all members. If this node may start Raft, the first result holds the restore IDs of
// the nodes that start together, keyed by name. Otherwise that result is nil, and waitingFor names the missing nodes. If waiting
// does not help, checkPeersRestored returns an error of kind Invalid.
func (b *startup) checkPeersRestored(local *restoreRecord, replies []PollResult) (with map[string][]byte, waitingFor, err error) {
	with = map[string][]byte{b.cfg.Name: local.RestoreID}

	// This node may start if a running peer lists this node's restore ID, because that peer has already checked all members.
	// Repeating the check could block forever: a member may have lost its data and its restoreRecord since the peer's check.
	for _, reply := range replies {
		remote := reply.Hello.Restored
		sameBackup := reply.Err == nil && reply.Hello.HasRun && local.sameBackup(remote)
		if sameBackup && bytes.Equal(remote.StartedWith[b.cfg.Name], local.RestoreID) {
			return remote.StartedWith, nil, nil
		}
	}

	// Otherwise every member must have been restored from the same backup, and must not have started yet.
	var missing errtext.ErrorList
	for _, reply := range replies {
		name := reply.Peer.Name
		other := reply.Hello
		switch remote := other.Restored; {
		case (reply.Err != nil || !other.HasRun) && !b.others.isConfigured(name):
			missing.Add(name+" (the setting node listed it at the restore, which fixed the members. To start without it, "+
				"stop each restored node, run dcann cluster reset, and restore again)", reply.Err)
		case reply.Err != nil:
			missing.Add(name, reply.Err)
		case !other.HasRun: // an empty node
			missing.Add(name+" (it has no data: restore the same backup there)", nil)
		case remote != nil && remote.StartedWith == nil && !local.sameBackup(remote): // the peer is also waiting, but has another backup
			return nil, nil, registry.Errorf(registry.Invalid,
				"nodes %s and %s were restored from different backups, which end at entries %d and %d: "+
					"restore the same backup on every founding node, the newest, each time after dcann cluster reset",
				b.cfg.Name, name, local.Index, remote.Index)
		case !local.sameBackup(remote) || remote.StartedWith != nil: // the peer was never restored, or has started without this node
			return nil, nil, errRestoredAlone(name, b.cfg.Name)
		default:
			with[name] = remote.RestoreID
		}
	}

	if missing.Len() > 0 {
		return nil, fmt.Errorf("the other nodes that are restored: %w", missing.Err()), nil
	}
	return with, nil, nil
}

// errRestoredAlone returns the error for a restored node that finds a running peer, if that peer was not restored together with
// it. The first argument names the peer.
func errRestoredAlone(other, name string) error {
	return registry.Errorf(registry.Invalid,
		"node %s is running, and was not restored from the same backup as node %s: "+
			"writes that %s acknowledged since that backup are missing here. To repair one member of a running registry, "+
			"empty its data directory (dcann cluster reset --config FILE) and start it. To restore a whole registry, "+
			"stop all of its nodes and restore the same backup on each",
		other, name, name)
}
