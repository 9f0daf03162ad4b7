// Package fleet runs the nodes of a registry as real processes on one machine, and does to them what happens
// to machines. It kills, freezes and restarts them. It cuts their network cables. It fills and slows their
// disks, and cuts their power. It gives them the data of other nodes, or old data of their own. It sets their
// clocks wrong. Package nemesis decides what is done. Package fleet knows nothing of clients.
//
// There are three founding members and a read replica. dcann cluster init sets them up and dcann serve starts
// them, as an operator would. A node that ends by itself is started again, as systemd would.
//
// Two kinds of faults need root, and rights that root lacks in most containers. Each has its own
// switch in Config, so that a run without them cannot be mistaken for a run with them:
//
//   - Wires: every node has a network namespace of its own (wires.go). All are on one bridge. To cut a cable
//     in one direction, the sender is given a wrong Ethernet address for the receiver. Its packets are then
//     lost without an error, and clients still reach both nodes.
//   - Disks: every node has an ext4 file system of its own, in a file (disk.go). It can be filled and frozen.
//     It can also be shut down like a disk that loses power: what was not synced is gone.
//
// A clock can be wrong only in a binary that was built with the tag chaos (clock.go).
//
// Namespaces, interfaces and file systems have names unique to the run, and are removed when the test ends. Start at New
// in fleet.go.
package fleet
