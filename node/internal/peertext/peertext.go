// Package peertext has the parts of error messages by which a node recognises that its peer is stopping.
//
// These texts are protocol: nodes send them and search for them, so rewording one breaks a rolling upgrade.
package peertext

// ShuttingDown is the answer of a node that is being stopped. A follower passes it on to its client if it comes from the leader.
const ShuttingDown = "the node is shutting down: ask another"

// LeaderHungUp is what a follower tells its client if the leader closes the connection instead of answering a forwarded write.
const LeaderHungUp = "the connection to the leader has ended"
