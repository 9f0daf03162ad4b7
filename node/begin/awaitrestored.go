package begin

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
)

// awaitRestored blocks until a restored node may run Raft. It returns at once on any other node.
func (b *beginning) awaitRestored(ctx context.Context) error {
	mine, err := b.data.restoreRecord()
	if err != nil || mine == nil || mine.With != nil {
		return err
	}
	said := ""
	for {
		with, what, err := b.othersRestored(ctx, mine)
		if err != nil {
			return err
		}
		if with != nil {
			return b.data.recordRestoredMembers(mine, with)
		}
		if what != said {
			said = what
			b.cfg.OnWait(what)
		}
		select {
		case <-time.After(Poll):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// othersRestored asks all members once. with holds the Life of every node that this one may begin with. It is
// nil if this node must wait, and what then says for whom. The error's kind is Invalid when waiting does not
// help.
func (b *beginning) othersRestored(ctx context.Context, mine *restoreRecord) (with map[string][]byte, what string, err error) {
	with = map[string][]byte{b.cfg.Name: mine.Life}
	replies := b.others.askNodes(ctx, peersOf(b.data.Members()), b.greet)
	same := func(r *restoreRecord) bool { return r != nil && r.Index == mine.Index && r.Hash == mine.Hash }
	// One node that has begun and recorded our life is enough. The others may have lost their data since, and
	// remember nothing.
	for _, m := range replies {
		r := m.Hello.Restored
		sameBackup := m.Err == nil && m.Hello.Begun && same(r)
		if sameBackup && bytes.Equal(r.With[b.cfg.Name], mine.Life) {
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
		case r != nil && r.With == nil && !same(r):
			return nil, "", registry.Errorf(registry.Invalid,
				"nodes %s and %s were restored from different backups, which end at entries %d and %d: "+
					"restore the same backup on every founding node, the newest, each time into an empty data directory",
				b.cfg.Name, name, mine.Index, r.Index)
		case !same(r) || r.With != nil:
			return nil, "", restoredAlone(name, b.cfg.Name)
		default:
			with[name] = r.Life
		}
	}
	if len(missing) > 0 {
		return nil, "the other nodes that are restored: " + strings.Join(missing, ", "), nil
	}
	return with, "", nil
}

func restoredAlone(other, name string) error {
	return registry.Errorf(registry.Invalid,
		"node %s is running, and was not restored from the same backup as node %s: "+
			"writes that %s acknowledged since that backup are missing here. To repair one member of a running registry, "+
			"empty its data directory and start it. To restore a whole registry, "+
			"stop all of its nodes and restore the same backup on each",
		other, name, name)
}
