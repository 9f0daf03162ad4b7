package registry

import "time"

// MaxStaleness is the limit for bounded reads: a node that has not heard from the leader for
// longer refuses them. Both the HTTP contract (registry/wire) and the Raft node (node/cluster) use it.
const MaxStaleness = 5 * time.Second

// Limits of the parts of a record (FORMAT.md, "Records"). They are part of the contract, not settings. A changed
// limit is a changed rule, so it needs a new cluster version.
const (
	MaxRotation  = 5
	MaxKeys      = 16
	MaxStrands   = 64
	MaxTags      = 16
	MaxClasses   = 16  // terms in one list of classes or purposes
	MaxEndpoints = 8   // per provider
	MaxUses      = 32  // per recipient
	MaxName      = 200 // bytes of an organisation's name
	MaxURL       = 512 // bytes of an endpoint's URL
)

// Limits of signed texts, in bytes, checked before they are parsed.
const (
	MaxPayload   = 8 << 10  // decoded JWS payload of an operation
	MaxOperation = 32 << 10 // whole SD-JWT of an operation, as sent
	MaxStatement = 8 << 10  // compact JWS of a status, an acceptance or a policy
)

// MaxPolicyKeys is how many keys of each kind a policy may have.
const MaxPolicyKeys = 5
