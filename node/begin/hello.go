package begin

import (
	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry/state"
)

// HelloRequest is what a node says of itself when it greets another.
type HelloRequest struct {
	// Begun says that the sender is a member of a cluster that has begun, and counts on the node that it
	// greets.
	Begun bool `cbor:"1,keyasint,omitempty"`
	// Address is where the sender is reached.
	Address string `cbor:"2,keyasint,omitempty"`
	// Process is the sender's Others.Process.
	Process uint64 `cbor:"3,keyasint,omitempty"`
}

// HelloReply is what a node tells another one about itself, and what it knows of the asker.
type HelloReply struct {
	Begun   bool         `cbor:"1,keyasint"` // the node has entries after the bootstrap entry
	Nodes   []calls.Peer `cbor:"2,keyasint"` // the founding members in the node's settings
	Replica bool         `cbor:"3,keyasint"`

	Restored *restoreRecord `cbor:"4,keyasint,omitempty"` // nil if it was not restored from a backup

	// Voters are the voters that it knows of. Before it has begun, they are all nodes that others told it of.
	// The leader may be a node that the asker's settings do not name.
	Voters []calls.Peer `cbor:"5,keyasint,omitempty"`

	Level    uint32 `cbor:"6,keyasint,omitempty"` // feature level of the node's state (DESIGN 8)
	MaxLevel uint32 `cbor:"7,keyasint,omitempty"` // the highest level that the node's release supports
	Version  string `cbor:"8,keyasint,omitempty"` // the node's software version

	Reached  Reach  `cbor:"9,keyasint"`            // the high-water mark that the node has recorded for the caller
	Process  uint64 `cbor:"10,keyasint,omitempty"` // Others.Process
	Registry []byte `cbor:"11,keyasint,omitempty"` // state.Store.Registry; nil before level 2
	Founded  bool   `cbor:"12,keyasint,omitempty"` // the node has data, at least the bootstrap entry
	Changed  uint64 `cbor:"13,keyasint,omitempty"` // index of the node's newest committed configuration
	Forgot   bool   `cbor:"14,keyasint,omitempty"` // the node's data were rolled back; it is waiting for admission
}

// Introduce answers the hello of node from.
func (o *Others) Introduce(from string) (HelloReply, error) {
	begun, err := o.data.HasBegun()
	if err != nil {
		return HelloReply{}, err
	}
	r, err := o.data.restoreRecord()
	answer := HelloReply{
		Begun: begun, Nodes: o.cfg.Nodes, Replica: o.cfg.Replica, Restored: r,
		Level: o.data.State.Level(), MaxLevel: state.MaxLevel, Version: o.cfg.Version, Voters: o.told.all(),
		Reached: o.data.Reaches.Known(from), Process: o.Process, Registry: o.data.Registry(),
	}
	if answer.Begun {
		answer.Voters = o.voters()
		_, answer.Changed = o.data.CommittedMembers()
	}

	empty, emptyErr := o.data.empty()
	answer.Founded = !empty && emptyErr == nil
	return answer, err
}

// AdmitRequest asks a leader to admit the sender.
type AdmitRequest struct {
	Process uint64 `cbor:"1,keyasint,omitempty"` // Others.Process
}

// AdmitReply allows a node without data to run Raft.
type AdmitReply struct {
	// Term is the term in which the node was admitted. The node ignores leaders of earlier terms: after a
	// recovery, former members may still run with their old data, and count on this node.
	Term uint64 `cbor:"1,keyasint"`

	// Recovered is the admitting node's record of a recovery, without the nodes that are members again. The
	// newcomer drops Raft messages from the former members that remain in it. Otherwise it would tell them
	// its term and vote for them, and they could lead and take it over.
	Recovered *RecoveryRecord `cbor:"2,keyasint,omitempty"`
}
