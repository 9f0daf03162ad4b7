// Package load runs the clients of a registry under fault injection. The clients create passports, update them with signed
// operations, and read them at any node and at every consistency level. The clients record each call for package history.
//
// A desk is a small group of clients that compete for one passport at a time. A passport gets at most ten operations, which is
// the hourly limit. After a few dozen calls, or when the passport is old, the desk hands the passport's history to the checker
// and creates a new passport. This keeps every history short enough to check, and lets the registry grow to many passports. All
// desks share one call rate, which is low enough that the load itself causes no faults.
//
// Clients know only the nodes' addresses. They do not know which node is the leader, or which nodes are frozen or partitioned.
// They therefore also send requests to deposed leaders.
//
// Start reading at Workload in load.go. The code in caller.go sends the requests.
package load
