package cluster

import (
	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/transport"
	"github.com/dcann/dcann/node/raftlog"
)

// The wiring type holds the parts that Raft is started with. A test disables a safety check by replacing a wrapper with the part
// that it wraps.
type wiring struct {
	machine raft.FSM
	log     raft.LogStore
	trans   raft.Transport
}

// rewire applies changes to the parts with which the node starts Raft.
func rewire(c *Config, changes ...func(*wiring)) {
	start := c.withDefaults().StartRaft
	c.StartRaft = func(conf *raft.Config, machine raft.FSM, log raft.LogStore, stable raft.StableStore, snaps raft.SnapshotStore, trans raft.Transport) (*raft.Raft, error) {
		w := wiring{machine, log, trans}
		for _, change := range changes {
			change(&w)
		}
		return start(conf, w.machine, w.log, stable, snaps, w.trans)
	}
}

// withoutLogGuard removes the safety checks that wrap the Raft log.
func withoutLogGuard(w *wiring) { w.log = w.log.(*raftlog.GuardedLog).Log }

// withoutSnapshotFlush makes Raft's snapshots skip the flush of the state.
func withoutSnapshotFlush(w *wiring) { w.machine = lazyMachine{w.machine.(raft.BatchingFSM)} }

type lazyMachine struct{ raft.BatchingFSM }

func (m lazyMachine) Snapshot() (raft.FSMSnapshot, error) { return lazySnapshot{}, nil }

type lazySnapshot struct{}

func (lazySnapshot) Persist(sink raft.SnapshotSink) error { return sink.Close() }
func (lazySnapshot) Release()                             {}

// acceptFormerMembers disables the filters that drop Raft messages from former members.
func acceptFormerMembers(w *wiring) {
	filter := w.trans.(*transport.FilteringTransport)
	filter.FormerMembers = nil
	filter.Trusts = func(string) bool { return true }
}

// withoutRPCFilter connects Raft to the network without any filter.
func withoutRPCFilter(w *wiring) {
	f := w.trans.(*transport.FilteringTransport)
	w.trans = f.Transport
	f.Transport = deaf{f.Transport}
}

// The type deaf is a transport that never delivers an incoming RPC.
type deaf struct{ raft.Transport }

func (deaf) Consumer() <-chan raft.RPC { return nil }
