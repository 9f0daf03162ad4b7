// Package distance runs three countries and their users as real processes that are far from each other. Its tests are the
// suite distance, and the files bench_* measure with it. It needs root on Linux.
//
// Each party has a Site: a network namespace whose only link is a TUN device. This program carries the packets between the
// sites, and delays each one. A Line can also lose packets, and limit the bandwidth.
// So the handshakes of TCP and TLS, and TCP's slow start, take as long as between continents.
// No packet reaches the machine's own network. Start reading at world_test.go.
package distance
