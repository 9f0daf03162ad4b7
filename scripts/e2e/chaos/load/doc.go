// Package load is the clients of a registry under fault. They make passports, change them by signed
// operations and read them, at any node and with every consistency. They record each call for package check.
//
// A desk is a few clients that compete for one passport at a time. A passport gets at most ten operations,
// which is the limit for one hour. After some dozens of calls, or when it is old, it is handed
// over to be judged, and the desk begins a new one. So every history is short enough to be judged, and the
// registry grows to many passports. All desks share one rate of calls. It is so low that the load itself
// causes no faults.
//
// Clients know the nodes' addresses and nothing else. They do not know which node leads, or is frozen or cut
// off. That is why they also ask deposed leaders.
//
// Start at Load in load.go; caller.go makes the requests.
package load
