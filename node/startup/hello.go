package startup

import (
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/state"
)

// This file defines the messages of two calls between nodes. With "hello", two nodes exchange their status. With "admit", a node
// without data asks to join a running cluster. A cluster "has run" once its Raft log has an entry after the first one, the
// bootstrap entry.

// HelloRequest describes the sender of a hello call.
type HelloRequest struct {
	// HasRun is true if the sender is a member of a cluster that has run, and expects the receiver to be a member too.
	HasRun  bool   `cbor:"1,keyasint,omitempty"`
	Address string `cbor:"2,keyasint,omitempty"`
	// ProcessID is the start time of the sender's process. It distinguishes two processes with the same node name.
	ProcessID uint64 `cbor:"3,keyasint,omitempty"`
	// Term is the sender's Raft term if HasRun is true. It is 0 if unknown.
	Term uint64 `cbor:"4,keyasint,omitempty"`
}

// HelloReply is the response to a hello call: the responding node's status, and its information about the caller.
type HelloReply struct {
	HasRun  bool           `cbor:"1,keyasint"` // the node has entries after the bootstrap entry
	Nodes   []peerrpc.Peer `cbor:"2,keyasint"` // the founding members in the node's settings
	Replica bool           `cbor:"3,keyasint"`

	Restored *restoreRecord `cbor:"4,keyasint,omitempty"` // nil if the node was not restored from a backup

	// Voters lists the voters known to the responding node. The caller needs them because the caller's settings may not name the
	// leader. If HasRun is false, Voters lists the peers that the responding node has learned of from other nodes.
	Voters []peerrpc.Peer `cbor:"5,keyasint,omitempty"`

	ClusterVersion    uint32 `cbor:"6,keyasint,omitempty"` // cluster version of the node's state
	MaxClusterVersion uint32 `cbor:"7,keyasint,omitempty"` // the highest cluster version that the node's release supports
	Version           string `cbor:"8,keyasint,omitempty"` // the node's software version

	// CallerHighWaterMark is the last entry that the caller is known to have applied. If the caller's data end before that entry,
	// they were rolled back to an older copy.
	CallerHighWaterMark HighWaterMark `cbor:"9,keyasint"`

	ProcessID          uint64 `cbor:"10,keyasint,omitempty"` // start time of the node's process, as in HelloRequest
	RegistryID         []byte `cbor:"11,keyasint,omitempty"` // random ID of the node's registry; nil below cluster version 2
	HasData            bool   `cbor:"12,keyasint,omitempty"` // the node has data, at least the bootstrap entry
	ConfigurationIndex uint64 `cbor:"13,keyasint,omitempty"` // index of the node's newest committed configuration
	RolledBack         bool   `cbor:"14,keyasint,omitempty"` // the node's data were rolled back, so the node is waiting for admission

	FoundingRequested bool `cbor:"15,keyasint,omitempty"` // an operator is running "dcann cluster found" on the node
	LeftBehind        bool `cbor:"16,keyasint,omitempty"` // a recovery of the node's cluster dropped the caller

	Term uint64 `cbor:"17,keyasint,omitempty"` // the node's Raft term; 0 unless Restored is set
}

// BuildHelloReply builds the reply to a hello call from the named peer.
func (o *Peers) BuildHelloReply(peerName string) (HelloReply, error) {
	hasRun, err := o.data.HasEntriesAfterBootstrap()
	if err != nil {
		return HelloReply{}, err
	}

	restored, err := o.data.restoreRecord()
	answer := HelloReply{
		HasRun: hasRun, Nodes: o.cfg.Nodes, Replica: o.cfg.Replica, Restored: restored,
		ClusterVersion: o.data.State.ClusterVersion(), MaxClusterVersion: state.MaxClusterVersion,
		Version: o.cfg.Version, Voters: o.learned.all(),
		CallerHighWaterMark: o.data.HighWaterMarks.Get(peerName), ProcessID: o.ProcessID, RegistryID: o.data.RegistryID(),
	}
	answer.FoundingRequested = o.cfg.FoundingRequested != nil && o.cfg.FoundingRequested()
	if restored != nil {
		answer.Term, _ = o.data.Log.GetUint64(raftlog.CurrentTermStoreKey) // 0 means unknown
	}
	if answer.HasRun {
		answer.Voters = o.voters()
		_, answer.ConfigurationIndex = o.data.CommittedMembers()
	}

	empty, emptyErr := o.data.empty()
	answer.HasData = !empty && emptyErr == nil
	return answer, err
}

// AdmitRequest asks a leader to admit the sender.
type AdmitRequest struct {
	ProcessID uint64 `cbor:"1,keyasint,omitempty"` // start time of the sender's process, as in HelloRequest
}

// AdmitReply is the leader's response when it admits a node without data, which may then start Raft.
type AdmitReply struct {
	// Term is the term in which the node was admitted. The node ignores leaders of earlier terms. This matters after a recovery
	// from quorum loss, which keeps one member and drops all others. The dropped members may still be running, and their old
	// configuration may include the admitted node.
	Term uint64 `cbor:"1,keyasint"`

	// Recovered lists the members that were dropped in a recovery and have not rejoined. The admitted node ignores their Raft
	// messages. Without this rule, a dropped member could learn the current term from the admitted node, win that node's vote and
	// become its leader.
	Recovered *RecoveryRecord `cbor:"2,keyasint,omitempty"`
}
