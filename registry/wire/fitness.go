package wire

// Fitness says how well a node can lead. It is empty if the node has not said, as one of an earlier release.
type Fitness string

// The grades of Fitness, from best to worst.
const (
	Fit      Fitness = "fit"
	Impaired Fitness = "impaired" // under it, writes would be slow or not proved
	Unable   Fitness = "unable"   // under it, nothing would be written
)

// Ability is something that a leader must be able to do. Later releases may add others.
type Ability string

// The abilities on which a node is judged.
const (
	AbilityStore   Ability = "store"   // write entries and state to its disk, in time
	AbilityClock   Ability = "clock"   // give entries the right time
	AbilityNetwork Ability = "network" // call a majority of the voters, and be called by them
	AbilitySign    Ability = "sign"    // sign a checkpoint with a key that clients accept
	AbilityPublish Ability = "publish" // get a checkpoint cosigned and published
)

// Sickness is one reason why a node is not fit.
type Sickness struct {
	Ability Ability `json:"ability"` // what the node lacks
	Fitness Fitness `json:"fitness"` // Impaired or Unable
	Reason  string  `json:"reason"`  // for people
}
