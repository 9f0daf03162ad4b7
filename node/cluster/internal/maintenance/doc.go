// Package maintenance runs the background tasks that keep a node's data durable, compact and correct.
//
// PeriodicTasks runs the recurring tasks, such as flushing the state. RaftLogCompactor truncates the Raft log, and
// RaftLogRetention decides which entries must be kept. Scrubber removes erased data from disk.
//
// Watchdog detects a hung disk or a stuck Raft loop. StateComparer checks that all members have the same state, using the hashes
// that each member's StateHasher provides. Quarantine stops a node whose state is damaged or wrong, and keeps it from restarting
// on that state.
//
// Start reading at PeriodicTasks. The rules are in node/cluster/DESIGN.md, "Two stores, one truth".
package maintenance
