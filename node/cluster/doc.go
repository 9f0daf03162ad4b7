// Package cluster replicates the state machine of node/state over a Raft cluster and makes it durable. The package owns the Raft
// log, and proposes submitted writes. It forwards to the leader the requests that only the leader can handle, and decides whether
// a read is fresh enough. A node works alone, or with others over a Network.
//
// Open (start.go) starts a node, after package node/startup has bootstrapped or joined a cluster and checked the data. Cluster
// (cluster.go) is the facade of the running node, and parts.go connects its parts.
//
// A write passes through these files:
//
//	writes.go      validates it on the leader; a follower sends it to the leader with forward.go
//	proposer.go    batches it with other writes into one Raft entry, unless it is an approval (proposer_approval.go)
//	leadership.go  decides whether this node may propose, and supplies the entry's time
//
// A read passes through these:
//
//	reads.go       linearizable reads: waits for the read index; confirm.go checks leadership with a majority
//	freshness.go   bounded reads: tracks the state's staleness, with input from follower.go and report.go
//
// Calls from other nodes arrive in dispatch.go. All background work is in the packages below internal/: health, handover,
// membership, publish, maintenance and transport. These build on the packages lifecycle and report.
//
// DESIGN.md in this directory describes the responsibilities of these packages, and the rules that keep a crash from losing
// anything. It also lists the known hazards of the Raft library, and the guard against each. Start reading at Cluster.
package cluster
