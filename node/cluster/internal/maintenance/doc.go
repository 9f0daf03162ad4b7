// Package maintenance looks after the data of a running node, in the background.
//
// Routine runs the periodic tasks, such as flushing the state. Compactor keeps the Raft log short, and Retention says which entries
// it must keep. Scrubber removes erased data from disk.
//
// Watchdog notices a hanging disk or a stuck Raft loop. Comparer checks that all members have the same state.
// Hasher is its counterpart on each member. Quarantine stops a node whose state is damaged or wrong, and keeps it from
// restarting on that state.
//
// Start reading at Routine; the rules are in node/cluster/DESIGN.md, "Two stores, one truth".
package maintenance
