// Package fleet runs the nodes of a registry as real processes on one machine, and injects machine faults into them. It kills,
// freezes and restarts nodes, skews their clocks, and cuts the network links between them. It fills and slows their disks, and
// simulates power cuts. It starts a node on another node's data, or on an old copy of the node's own data. Package nemesis
// chooses the faults, and package load runs the clients.
//
// A fleet has three voters and a read replica. It sets them up with "dcann cluster init" and starts them with "dcann serve", as
// an operator would. A node that exits on its own is restarted, as under systemd.
//
// Two kinds of faults need root, with capabilities that most containers withhold. Each kind has its own switch in Config, so that
// a run without these faults cannot be mistaken for a run with them:
//
//   - Namespaces: every node has its own network namespace (wires.go), and all are on one bridge. To cut a link in one direction,
//     the sender is given a wrong Ethernet address for the receiver. The sender's packets are then dropped silently, and clients
//     still reach both nodes.
//   - Disks: every node has its own ext4 file system in an image file (disk.go). The file system can be filled and frozen. It can
//     also be shut down, which discards unsynced writes as a power cut does.
//
// Clock faults need a binary built with the chaos tag (clock.go).
//
// Namespaces, interfaces and file systems have names unique to the run, and are removed when the test ends. Start at New in
// fleet.go.
package fleet
