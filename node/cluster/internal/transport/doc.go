// Package transport sits between hashicorp/raft and the network.
//
// FilteringTransport is the raft.Transport that Raft uses. It holds back or corrects the messages that would trigger known
// defects of hashicorp/raft v1.7.3, and keeps a node out of elections while the node must not lead. FormerMemberFilter drops
// messages from nodes that were left behind in a recovery from quorum loss. ReplicationTracker tracks whether a leader's entries
// arrive.
//
// Start reading at FilteringTransport. node/cluster/DESIGN.md, "Hazards", lists each defect with its test.
package transport
