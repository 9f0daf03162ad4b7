//go:build e2e && linux

// Package countries runs a network of countries with a resolver, as real processes. Its tests inject faults into the network, and
// its benchmarks measure it.
//
// In the chaos run, three countries of three nodes each witness each other. People change their passports and
// move them, while cables are cut, processes are killed, and one country lies. Each answer of two resolvers, one of which
// follows the logs, is held against what the people have signed.
//
// Routine things happen too: cosigners stop, keys rotate, policies
// change, a country is restored, and a fourth one leaves. A company reads at a gate under grants that come and go.
package countries

import (
	"flag"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

var (
	duration = flag.Duration("d", 2*time.Minute, "how long the events of TestChaos go on; each kind happens at least once")
	seed     = flag.Uint64("seed", testkit.FaultSeed(), "decides the order of the events")

	passports = flag.Int("passports", 10_000, "the passports of a benchmark, in all ten countries")
	round     = flag.Duration("round", 2*time.Second, "how long each of five rounds of a comparison lasts in BenchmarkResolver")
	rounds    = flag.Int("rounds", 5, "the batches of BenchmarkColdBatch")
)

func TestMain(m *testing.M) {
	proc.Isolate()
	defer proc.RemoveBinaries()
	m.Run()
}

// TestChaos fails after a wrong answer, a stale one without its mark, a lie that was not caught, a read after a
// revocation, or a refusal without an excuse (see excuses_test.go).
func TestChaos(t *testing.T) {
	sitetest.SkipIfShort(t)
	withNetwork(t, true, func(n *network) { chaos(n, *duration, *seed) })
}

// BenchmarkResolver prints the figures of a resolver in front of ten countries on loopback.
func BenchmarkResolver(b *testing.B) {
	withNetwork(b, false, func(n *network) { bench(n, *passports, *round) })
}

// BenchmarkColdBatch prints a row of scripts/bench.sh --table, for batches that find the resolver's cache empty.
func BenchmarkColdBatch(b *testing.B) {
	withNetwork(b, false, func(n *network) { coldBatches(n, max(*passports, 10), *rounds) })
}
