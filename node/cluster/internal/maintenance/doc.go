// Package maintenance runs the background tasks that keep a node's data durable, compact and correct.
//
// Routine runs the periodic tasks, such as flushing the state. Compactor truncates the Raft log, and Retention decides which
// entries it must keep. Scrubber removes erased data from disk.
//
// Watchdog detects a hung disk or a stuck Raft loop. Comparer checks that all members have the same state, using the hashes that
// each member's Hasher provides. Quarantine stops a node whose state is damaged or wrong, and keeps it from restarting on that
// state.
//
// Start reading at Routine; the rules are in node/cluster/DESIGN.md, "Two stores, one truth".
package maintenance
