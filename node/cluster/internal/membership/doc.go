// Package membership decides which nodes belong to the cluster, and which of them vote.
//
// Changer carries out an operator's join, remove and transfer, and admits members that have lost their data. Autopilot
// promotes the members that have caught up and that Eligibility accepts, and removes dead voters.
//
// The other types protect this node's own membership. StartupCheck finds out whether its data were rolled back, DuplicateDetector
// whether a second process uses its name, and Self whether it was removed. Discovery keeps it in contact with nodes that Raft
// does not reach.
//
// Start reading at Changer; the rules are in node/cluster/DESIGN.md, "Membership".
package membership
