// Package health decides whether this node is healthy enough to lead its cluster.
//
// A leader needs five abilities (wire.Ability): network, clock, store, sign and publish. A fault (wire.HealthFault) affects one
// of them. The fault's grade (wire.Fitness) says whether the node is impaired or unable to lead.
//
// ConnectivityCheck, Clocks and StorageCheck each probe one ability in the background and cache the result. Monitor combines
// these results, and those of other packages, into one Assessment. Package handover acts on the Assessment. Start reading at
// Monitor. The rules are in node/cluster/DESIGN.md, "Health".
package health
