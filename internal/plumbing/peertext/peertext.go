// Package peertext has the parts of error messages by which a node recognises that its peer runs an older release, or is stopping.
package peertext

// These texts are protocol. Released nodes send them and search for them, so rewording one breaks rolling upgrades.
const (
	UnknownMethod     = "does not know"
	UnknownSignedType = "this type of signed message is unknown to this release"
)

// ShuttingDown is the answer of a node that is being stopped. A follower passes it on to its client if it comes from the leader.
const ShuttingDown = "the node is shutting down: ask another"

// LeaderHungUp is what a follower tells its client if the leader closes the connection instead of answering a forwarded write.
const LeaderHungUp = "the connection to the leader has ended"
