// Package faulty injects faults into real nodes, for scripts/e2e/chaos. It provides a skewed clock, which a registry must
// tolerate. It can also disable safety mechanisms ("guards"), such as the Raft log's fsync, to prove that the chaos test detects
// their absence.
//
// Only a dcann built with the "chaos" tag includes this package. Apart from these faults, the nodes of such a build run the same
// code as those of any other build.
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

// The environment variables that PartsFromEnv reads.
const (
	clockVariable  = "DCANN_CHAOS_CLOCK"      // names the file that holds the wall clock's offset
	guardsVariable = "DCANN_CHAOS_GUARDS_OFF" // comma-separated guards to disable
	spoilVariable  = "DCANN_CHAOS_SPOIL"      // names the file that controls corruptSignatures
)

// The table "guards" maps the name of each safety mechanism to the function that disables the mechanism.
var guards = map[string]func(*cluster.Config){
	"confirm": skipLeaderConfirmation,
	"flush":   skipStateFlush,
	"fsync":   skipLogSync,
}

// PartsFromEnv returns the faulty node components that the environment selects. It panics if the environment names an unknown
// guard.
func PartsFromEnv(getenv func(string) string) (p node.Parts) {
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
		off = append(off, corruptSignatures(path))
	}
	p.ConfigureCluster = func(c *cluster.Config) {
		for _, take := range off {
			take(c)
		}
	}
	return p
}

// skipLogSync makes a node acknowledge Raft log writes before they are synced to disk.
func skipLogSync(c *cluster.Config) {
	c.OpenLog = func(path string) (raftlog.File, error) {
		o := boltlog.NewBoltOptions(2 * settingtag.WithDefaults(cluster.Settings{}).LogBytes)
		o.NoSync = true
		return boltlog.Open(path, o)
	}
}

// skipStateFlush lets Raft truncate its log without flushing the state to disk first.
func skipStateFlush(c *cluster.Config) {
	c.StartRaft = func(conf *raft.Config, machine raft.FSM, log raft.LogStore, stable raft.StableStore, snaps raft.SnapshotStore, trans raft.Transport) (*raft.Raft, error) {
		return cluster.StartRaft(conf, lazyMachine{machine.(raft.BatchingFSM)}, log.(*raftlog.GuardedLog).Log, stable, snaps, trans)
	}
}

// lazyMachine is an FSM whose snapshots do not flush the state.
type lazyMachine struct{ raft.BatchingFSM }

func (lazyMachine) Snapshot() (raft.FSMSnapshot, error) { return lazySnapshot{}, nil }

type lazySnapshot struct{}

func (lazySnapshot) Persist(sink raft.SnapshotSink) error { return sink.Close() }
func (lazySnapshot) Release()                             {}
