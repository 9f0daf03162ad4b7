package begin

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
)

// awaitRestored blocks a node that was restored from a backup until it may start Raft: all other members must have
// been restored from the same backup (see restoreRecord). On any other node it returns at once.
func (b *startup) awaitRestored(ctx context.Context) error {
	own, err := b.data.restoreRecord()
	if err != nil || own == nil || own.With != nil {
		return err
	}

	reported := ""
	for {
		with, waitingFor, err := b.checkPeersRestored(ctx, own)
		if err != nil {
			return err
		}
		if with != nil {
			return b.data.recordRestoredMembers(own, with)
		}

		if waitingFor != reported {
			reported = waitingFor
			b.cfg.OnWait(waitingFor)
		}
		select {
		case <-time.After(Poll):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// checkPeersRestored polls all members once. If this node may start Raft, with maps the name of each node that it
// starts with to that node's restore ID (restoreRecord.Life). Otherwise with is nil, and waitingFor names the nodes
// that are missing. The error's kind is Invalid when waiting does not help.
func (b *startup) checkPeersRestored(ctx context.Context, own *restoreRecord) (with map[string][]byte, waitingFor string, err error) {
	with = map[string][]byte{b.cfg.Name: own.Life}
	replies := b.others.pollNodes(ctx, peersOf(b.data.Members()), b.sendHello)
	fromSameBackup := func(r *restoreRecord) bool { return r != nil && r.Index == own.Index && r.Hash == own.Hash }

	// A node that has already started, and recorded this node's restore ID, is proof enough. The other nodes may have
	// lost their data since then, and with it their records.
	for _, m := range replies {
		r := m.Hello.Restored
		sameBackup := m.Err == nil && m.Hello.Begun && fromSameBackup(r)
		if sameBackup && bytes.Equal(r.With[b.cfg.Name], own.Life) {
			return r.With, "", nil
		}
	}

	// Otherwise every member must have been restored from the same backup, and must not have started yet.
	var missing []string
	for _, m := range replies {
		name := m.Peer.Name
		other := m.Hello
		switch r := other.Restored; {
		case m.Err != nil:
			missing = append(missing, fmt.Sprintf("%s (%v)", name, m.Err))
		case !other.Begun:
			missing = append(missing, name+" (it has no data: restore the same backup there)")
		case r != nil && r.With == nil && !fromSameBackup(r):
			return nil, "", registry.Errorf(registry.Invalid,
				"nodes %s and %s were restored from different backups, which end at entries %d and %d: "+
					"restore the same backup on every founding node, the newest, each time into an empty data directory",
				b.cfg.Name, name, own.Index, r.Index)
		case !fromSameBackup(r) || r.With != nil:
			return nil, "", errRestoredAlone(name, b.cfg.Name)
		default:
			with[name] = r.Life
		}
	}

	if len(missing) > 0 {
		return nil, "the other nodes that are restored: " + strings.Join(missing, ", "), nil
	}
	return with, "", nil
}

// errRestoredAlone is the error for the restored node name, whose peer other is running without that restore.
func errRestoredAlone(other, name string) error {
	return registry.Errorf(registry.Invalid,
		"node %s is running, and was not restored from the same backup as node %s: "+
			"writes that %s acknowledged since that backup are missing here. To repair one member of a running registry, "+
			"empty its data directory and start it. To restore a whole registry, "+
			"stop all of its nodes and restore the same backup on each",
		other, name, name)
}
