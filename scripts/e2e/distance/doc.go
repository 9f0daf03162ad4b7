// Package distance runs three countries and their users as real processes, over simulated long-distance links. Its tests are the
// "distance" suite, and the bench_* files hold its benchmarks. It needs root on Linux.
//
// Each party has a Site: a network namespace whose only interface is a TUN device. The test process forwards the packets between
// the sites, and delays each one. Because of this delay, TCP and TLS handshakes and TCP's slow start take as long as between
// continents. A Link can also drop packets and limit the bandwidth. No packet reaches the machine's own network. Start reading at
// world_test.go.
package distance
