//go:build e2e && linux

// Package countries runs a network of countries with a resolver, as real processes. Its tests inject faults into the network, and
// its benchmarks measure the network.
//
// The chaos run has three countries, each with three nodes. The countries act as witnesses for each other. Holders update and
// move their passports, while links are cut, processes are killed, and one country serves false proofs. Two resolvers are
// queried, one of which follows the logs. Each response is checked against the operations that the holders signed.
//
// Routine events happen too: cosigners stop, keys rotate, policies change, a country is restored, and a fourth country leaves.
// Meanwhile a company reads from a gate, under grants that are issued and revoked.
package countries

import (
	"flag"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

var (
	duration = flag.Duration("d", 2*time.Minute, "how long the events of TestChaos go on; each kind happens at least once")
	seed     = flag.Uint64("seed", testkit.FaultSeed(), "decides the order of the events")

	passports = flag.Int("passports", 10_000, "the passports of a benchmark, in all ten countries")
	round     = flag.Duration("round", 2*time.Second, "how long each of five rounds of a comparison lasts in BenchmarkResolver")
	rounds    = flag.Int("rounds", 5, "the batches of BenchmarkColdBatch")
)

func TestMain(m *testing.M) {
	proc.ReexecInNamespaces()
	defer proc.RemoveBinaries()
	m.Run()
}

// TestChaos fails on a wrong response, a stale response that is not flagged as stale, an undetected false proof, a read after a
// revocation, or an error that no fault excuses (see excuses_test.go).
func TestChaos(t *testing.T) {
	testkit.SkipIfShort(t)
	withNetwork(t, true, func(n *network) { chaos(n, *duration, *seed) })
}

// BenchmarkResolver measures a resolver that serves ten countries over loopback, and prints the results.
func BenchmarkResolver(b *testing.B) {
	withNetwork(b, false, func(n *network) { bench(n, *passports, *round) })
}

// BenchmarkColdBatch measures batch lookups with an empty resolver cache. It prints one row for "scripts/bench.sh --table".
func BenchmarkColdBatch(b *testing.B) {
	withNetwork(b, false, func(n *network) { coldBatches(n, max(*passports, 10), *rounds) })
}
