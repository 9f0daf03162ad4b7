// Package faulty has faulty parts for real nodes. scripts/e2e/chaos uses a wrong clock as a fault that a registry
// must bear. It takes guards out of a node, such as the sync of its log, to show that it notices when one is
// missing.
//
// Only a dcann that is built with the tag chaos has this package. Apart from these parts, its nodes have the
// same code as any other.
package faulty

import (
	"fmt"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/raftlog"
)

// The variables of the environment that Parts reads.
const (
	clockVariable  = "DCANN_CHAOS_CLOCK"      // a file that says by how much the wall clock is wrong
	guardsVariable = "DCANN_CHAOS_GUARDS_OFF" // guards that the node lacks, separated by commas
	spoilVariable  = "DCANN_CHAOS_SPOIL"      // a file for spoilSignatures
)

// guards maps the name of each guard to the function that takes it out of a node.
var guards = map[string]func(*cluster.Config){
	"confirm": unconfirmed,
	"flush":   unflushed,
	"fsync":   unsynced,
}

// Parts returns the parts of a node that the environment asks for. It panics if the environment names an
// unknown guard.
func Parts(getenv func(string) string) (p node.Parts) {
	if path := getenv(clockVariable); path != "" {
		p.Clock = &fileClock{path: path}
	}

	var off []func(*cluster.Config)
	for name := range strings.FieldsFuncSeq(getenv(guardsVariable), func(r rune) bool { return r == ',' || r == ' ' }) {
		take, ok := guards[name]
		if !ok {
			panic(fmt.Sprintf("%s: there is no guard %q", guardsVariable, name))
		}
		off = append(off, take)
	}
	if path := getenv(spoilVariable); path != "" {
		off = append(off, spoilSignatures(path))
	}
	p.Wire = func(c *cluster.Config) {
		for _, take := range off {
			take(c)
		}
	}
	return p
}

// unsynced makes a node acknowledge what it has written to its Raft log before that is on the disk.
func unsynced(c *cluster.Config) {
	c.OpenLog = func(path string) (raftlog.File, error) {
		o := boltlog.Options(2 * settingtag.WithDefaults(cluster.Settings{}).LogBytes)
		o.NoSync = true
		return boltlog.Open(path, o)
	}
}

// unflushed cuts the Raft log wherever Raft asks, without making the state durable before.
func unflushed(c *cluster.Config) {
	c.StartRaft = func(conf *raft.Config, machine raft.FSM, log raft.LogStore, stable raft.StableStore, snaps raft.SnapshotStore, trans raft.Transport) (*raft.Raft, error) {
		return cluster.StartRaft(conf, lazyMachine{machine.(raft.BatchingFSM)}, log.(*raftlog.Guarded).Log, stable, snaps, trans)
	}
}

// lazyMachine makes snapshots that do not make the state durable.
type lazyMachine struct{ raft.BatchingFSM }

func (lazyMachine) Snapshot() (raft.FSMSnapshot, error) { return lazySnapshot{}, nil }

type lazySnapshot struct{}

func (lazySnapshot) Persist(sink raft.SnapshotSink) error { return sink.Close() }
func (lazySnapshot) Release()                             {}
