// Package nemesis chooses machine faults and injects them into a fleet. The same seed gives the same plan.
//
// Faults are grouped into lanes, such as processes, network and disks (kinds.go). The lanes run concurrently. A lane injects each
// of its kinds of fault once, in random order, and then starts again. All kinds in a lane are therefore equally frequent. After
// each fault the lane repairs the damage, and waits until writes are acknowledged again. A failure to recover is a violation.
//
// Before a lane disables a voter, it claims that voter (claims.go). At most one voter is claimed at a time across all lanes, so
// that a quorum survives. The exceptions are faults that claim all nodes at once, such as a full restart, swapped data or a
// clone.
//
// The seed determines the kinds of faults, their durations and variants, and which follower they hit. It does not determine which
// node is the leader.
//
// The faults in health_faults.go belong to no lane. They last until their caller heals them.
package nemesis
