// Package lifecycle tracks the phases of a running cluster node, so that its goroutines start and stop in order.
//
// A node first starts Raft (Raft), then takes part in it (Participation), may lead for some terms (LeaderTerm), and at
// last is closed or fails (Lifetime). The package also has the small synchronization types that the node's background
// loops need. Start reading at Lifetime.
package lifecycle
