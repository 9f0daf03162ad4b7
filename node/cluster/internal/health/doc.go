// Package health decides whether this node is healthy enough to lead its cluster.
//
// A leader needs five abilities (wire.Ability): network, clock, store, sign and publish. A fault takes one of them away, and
// leaves the node either impaired or unable to lead. The admin API calls a fault a wire.HealthFault, and the grade a
// wire.Fitness.
//
// Contacts, Clocks and Storage each probe one ability in the background and keep the result. Monitor combines these results,
// and those of other packages, into one Assessment. Package handover acts on it. Start reading at Monitor; the rules are in
// node/cluster/DESIGN.md, "Health".
package health
