// Package countries runs a network of countries with a resolver, as real processes. It injects faults into the network, or
// measures it. scripts/countries is its command.
//
// In the chaos run, three countries of three nodes each witness each other. People change their passports and
// move them, while cables are cut, processes are killed, and one country lies. Each answer of two resolvers, one of which
// follows the logs, is held against what the people have signed.
//
// Routine things happen too: cosigners stop, keys rotate, policies
// change, a country is restored, and a fourth one leaves. A company reads at a gate under grants that come and go.
package countries

import (
	"context"
	"time"
)

// Chaos injects faults for the given time, and then until each kind has struck. It needs root, for network namespaces.
// binary is the dcann to run; if it is empty, this tree is built.
//
// Chaos fails after a wrong answer, a stale one without its mark, a lie that was not caught, a read after a
// revocation, or a refusal without an excuse (see excuses.go). The directory with all logs then stays.
func Chaos(ctx context.Context, binary string, length time.Duration, seed uint64) error {
	return withNetwork(ctx, true, binary, func(n *network) { chaos(n, length, seed) })
}

// Bench prints the figures of a resolver in front of ten countries on loopback. Each comparison has five rounds.
func Bench(ctx context.Context, binary string, passports int, round time.Duration) error {
	return withNetwork(ctx, false, binary, func(n *network) { bench(n, passports, round) })
}

// ColdBatches prints the medians of the time and the processor time of batches that find the resolver's cache empty.
// The third figure is the time of the same lookups straight at the nodes.
func ColdBatches(ctx context.Context, binary string, passports, batches int) error {
	return withNetwork(ctx, false, binary, func(n *network) { coldBatches(n, max(passports, 10), batches) })
}
