// Package node wires up one node of a registry: the state on disk, Raft, the HTTP server, the listeners and periodic maintenance.
// The rules for records are in package registry.
//
// Start reading at Config, whose comments are the manual, and at Open and Run in node.go. The main files are:
//
//   - session.go opens the state, the cluster and the API server, and reopens them after a snapshot is installed;
//   - mesh.go carries Raft messages and calls to the other nodes;
//   - policy.go proposes the first policy, and checks the settings against the current policy;
//   - admin.go serves the admin API;
//   - zone.go and witnesses.go connect the node to the root zone and to witnesses;
//   - checks.go, selfcheck.go and fault_tolerance.go have the checks behind /readyz and "dcann cluster status";
//   - offline.go restores and recovers a stopped node.
//
// The subpackages return their errors to this package. Three of them also log, with a logger passed from here: api logs the
// details of failures that it hides from clients, cluster logs Raft's messages, and peer logs refused connections.
package node
