//go:build e2e && linux

package distance_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e/distance"
)

// The type costs holds measurements, with one value for each round.
type costs struct {
	micros []float64 // CPU time per passport, in µs
	memory []float64 // the resolver's peak memory, in MiB
}

// contender is one of the two compared binaries, with its simulated world and its measurements.
type contender struct {
	*bench
	ids           []registry.ID
	batch, cached costs
}

func newContender(b *bench) *contender {
	return &contender{bench: b, ids: b.country.CreatePassports(b.batchSize(), b.batchSize())}
}

// compareLookups measures lookup costs, alternating between two binaries. Each binary runs its own idle registry, and a resolver
// at the node's site.
func compareLookups(ourWorld, theirWorld *bench) {
	ours, theirs := newContender(ourWorld), newContender(theirWorld)
	for range ours.rounds {
		ours.round()
		theirs.round()
	}
	reportCosts("cached lookups", ours.cached, theirs.cached)
	reportCosts(fmt.Sprintf("a cold batch of %d", len(ours.ids)), ours.batch, theirs.batch)
}

func (c *contender) round() {
	resolver := c.country.Site.StartResolver("")
	resolver.Connect(c.country)

	c.addCosts(&c.batch, resolver, func() int { return c.resolveInBatches(resolver, c.ids) })

	for _, id := range c.ids { // a second lookup loads the result from the disk cache into memory
		c.Must(resolver.CheckLookup(id))
	}
	c.addCosts(&c.cached, resolver, func() int { return c.cachedLookups(resolver) })
	resolver.Shutdown()
}

// resolveInBatches resolves ids in batches, and returns len(ids). It fails unless each result is complete.
func (b *bench) resolveInBatches(resolver *distance.Server, ids []registry.ID) int {
	for batch := range slices.Chunk(ids, wire.MaxResolve) {
		if failures := resolver.Batch(batch); len(failures) > 0 {
			b.Must(failures[0])
		}
	}
	return len(ids)
}

// addCosts measures the cost of the callback, which returns how many passports it looked up. The CPU time covers both the
// resolver and the node.
func (b *bench) addCosts(to *costs, resolver *distance.Server, work func() int) {
	node := b.country.Nodes[0]
	before := b.cpuSeconds(resolver, node)
	count := work()
	used := b.cpuSeconds(resolver, node) - before

	to.micros = append(to.micros, 1e6*used/float64(count))
	to.memory = append(to.memory, b.peakMiB(resolver))
}

// cachedLookups sends lookups as fast as the resolver responds, and returns their number.
func (c *contender) cachedLookups(resolver *distance.Server) int {
	const connections = 32
	end := time.Now().Add(c.duration)

	var count atomic.Int64
	c.RunInParallel(connections, func(int) {
		for time.Now().Before(end) {
			id := c.ids[int(count.Add(1))%len(c.ids)]
			_, err := resolver.Site.Get(resolver.URL + wire.RecordPath(id))
			c.Must(err)
		}
	})
	return int(count.Load())
}

func reportCosts(what string, ours, theirs costs) {
	report(what+" on loopback, against the other dcann: processor time; memory", "≤ 1.1; ≤ 1.1",
		fmt.Sprintf("%.2f; %.2f", medianRatio(ours.micros, theirs.micros), medianRatio(ours.memory, theirs.memory)),
		costDetails(ours, theirs))
}

func costDetails(ours, theirs costs) string {
	return fmt.Sprintf("%.0f µs against %.0f µs for each passport; %.0f MiB against %.0f MiB",
		median(ours.micros), median(theirs.micros), median(ours.memory), median(theirs.memory))
}

// medianRatio divides our measurement by theirs for each round, and returns the median.
func medianRatio(ours, theirs []float64) float64 {
	ratios := make([]float64, len(ours))
	for i := range ratios {
		ratios[i] = ours[i] / theirs[i]
	}
	return median(ratios)
}
