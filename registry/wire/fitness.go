package wire

// Fitness is a node's health grade, which says how well it can act as leader. It is empty if the node has
// not reported one.
type Fitness string

// The grades of Fitness, from best to worst.
const (
	Fit      Fitness = "fit"
	Impaired Fitness = "impaired" // with this node as leader, writes would be slow or have no proofs
	Unable   Fitness = "unable"   // with this node as leader, no write would succeed
)

// Ability is something that a leader must be able to do. Later releases may add others.
type Ability string

// The abilities that determine a node's health.
const (
	AbilityStore   Ability = "store"   // write entries and state to disk without undue delay
	AbilityClock   Ability = "clock"   // timestamp entries correctly
	AbilityNetwork Ability = "network" // reach a majority of the voters, and be reachable by them
	AbilitySign    Ability = "sign"    // sign a checkpoint with a key that clients accept
	AbilityPublish Ability = "publish" // get a checkpoint cosigned and published
)

// HealthFault is a fault that makes a node unhealthy.
type HealthFault struct {
	Ability Ability `json:"ability"` // the affected ability
	Fitness Fitness `json:"fitness"` // Impaired or Unable
	Reason  string  `json:"reason"`  // human-readable
}
