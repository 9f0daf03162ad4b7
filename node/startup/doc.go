// Package startup gets a node ready for Raft. It opens the node's data and connects the node to its peers. A node without data
// founds (bootstraps) a new cluster, or is admitted to an existing one. A node with data checks that its Raft log, its state and
// its identity are consistent. The result is a PreparedNode, from which package cluster starts Raft.
//
//	data.go, identity.go, consistency.go  the data on disk, its owner, and checks of Raft log against state
//	highwater.go                          detects data that were rolled back to an older copy
//	peers.go, poll.go, hello.go           calls to the other nodes, before and while Raft runs
//	bootstrap.go                          how a node without data founds or joins a cluster
//	restore*.go                           how nodes start from a backup
//	recover*.go                           how one node continues after the majority is lost
//
// Start reading at PrepareNode. node/cluster/DESIGN.md has the rules, and what goes wrong without them.
package startup
