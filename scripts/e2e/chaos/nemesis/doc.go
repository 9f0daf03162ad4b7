// Package nemesis does to a fleet what happens to machines. The same seed gives the same plan.
//
// Faults come in lanes that run at the same time, such as processes, wires and disks (kinds.go). Each lane
// injects all its kinds in random order before it begins again. So all kinds of a lane are equally frequent.
// A lane repairs what it broke before it goes on, and waits until writes are acknowledged again. If they are
// not, that is a violation.
//
// A fault that disables a voter claims it first (claims.go). All lanes together claim at most one voter at a
// time, so that a majority lives. Faults that need all nodes are the exception, such as a restart of all,
// swapped data or a clone: they claim all nodes.
//
// The seed decides the kinds of faults, their durations and variants, and which follower they strike. It does
// not decide which node leads.
//
// The faults in health_faults.go belong to no lane. They last until their caller heals them.
package nemesis
