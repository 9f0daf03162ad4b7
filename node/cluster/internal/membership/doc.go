// Package membership decides which nodes belong to the cluster, and which of them vote.
//
// Changer carries out an operator's requests to add a node, remove a node or transfer leadership. It also admits members that
// have lost their data. Autopilot promotes the members that have caught up, if VoterEligibility allows it, and removes dead
// voters.
//
// The other types protect this node's own membership. StartupCheck detects rolled-back data, DuplicateDetector detects a second
// process with the node's name, and OwnMembership tracks whether the node was removed. Discovery keeps the node in contact with
// nodes that Raft does not reach.
//
// Start reading at Changer. The rules are in node/cluster/DESIGN.md, "Membership".
package membership
