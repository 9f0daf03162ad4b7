// Package lifecycle tracks the phases of a running cluster node, so that its goroutines start and stop in order.
//
// Each phase has a type:
//   - Lifetime spans the whole run, until the node is closed or fails. It owns the background goroutines. Start reading here.
//   - Raft is a handle to the Raft library's instance, and reports whether that instance has started.
//   - RaftParticipation begins later, once the node has checked that its data is not an old copy. Only then may the node vote.
//   - LeaderTerm is a period in which the node leads and may propose entries.
//
// The package also provides the small synchronization types that the node's background loops need.
package lifecycle
