// Package cluster replicates the state machine of node/state over a Raft cluster and makes it durable. It owns
// the Raft log, proposes submitted writes, forwards what only the leader can do, and says whether a read is fresh enough. A
// node works alone, or with others over a Network.
//
// Open (start.go) starts a node, after package node/startup has bootstrapped or joined a cluster and checked the data. Cluster
// (cluster.go) is the facade of the running node, and parts.go connects its parts.
//
// A write passes through these files:
//
//	writes.go      validates it on the leader, or has forward.go send it there
//	proposer.go    batches it with other writes into one Raft entry; proposer_approval.go has the one exception
//	leadership.go  decides whether this node may propose, and supplies the entry's time
//
// A read passes through these:
//
//	reads.go       linearizable reads: waits for the read index, for which confirm.go asks a majority
//	freshness.go   bounded reads: tracks the state's staleness, with input from follower.go and report.go
//
// Calls from other nodes arrive in dispatch.go. All background work is in the packages below internal/: health, handover,
// membership, publish, maintenance and transport, which build on lifecycle and report.
//
// DESIGN.md beside this file has the responsibilities of these packages, the rules that keep a crash from losing anything, and
// the known hazards of the Raft library with their guards. Start reading at Cluster.
package cluster
