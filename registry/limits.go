package registry

import "time"

// MaxStaleness limits how far a read with bounded staleness may lag behind the leader. A node rejects such reads if it has not
// heard from the leader for longer than this. Both registry/wire and node/cluster use the constant.
const MaxStaleness = 5 * time.Second

// Size limits of a record (FORMAT.md, "Records"). They are part of the format, and not configurable. Changing a limit changes the
// rules, so it needs a new cluster version.
const (
	MaxRotation  = 5
	MaxKeys      = 16
	MaxStrands   = 64
	MaxTags      = 16
	MaxClasses   = 16  // terms in one list of classes or purposes
	MaxEndpoints = 8   // per provider
	MaxUses      = 32  // per company
	MaxName      = 200 // bytes of an organisation's name
	MaxURL       = 512 // bytes of an endpoint's URL
)

// Size limits of signed objects, in bytes, checked before parsing.
const (
	MaxPayload   = 8 << 10  // decoded JWS payload of an operation
	MaxOperation = 32 << 10 // whole SD-JWT of an operation, as sent
	MaxStatement = 8 << 10  // compact JWS of a status, an acceptance or a policy
)

// MaxPolicyKeys is how many keys of each kind a policy may have.
const MaxPolicyKeys = 5
