// Package peertext has the parts of error messages by which a node recognises that its peer runs an older release.
package peertext

// These texts are protocol. Released nodes send them and search for them, so rewording one breaks rolling upgrades.
const (
	UnknownMethod     = "does not know"
	UnknownSignedType = "this type of signed message is unknown to this release"
)
