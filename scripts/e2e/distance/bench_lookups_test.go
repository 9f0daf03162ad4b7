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

// uncachedLookups compares lookups through a resolver with direct requests to the node, from the same site.
func (b *bench) uncachedLookups() {
	perRound := int(distance.LookupRate * b.duration.Seconds())
	ids := b.country.CreatePassports(b.rounds*perRound, b.rounds*perRound)
	resolver := b.company.StartResolver("")
	resolver.Connect(b.country)
	stop := b.country.StartWriteLoad(distance.WriteRate)
	defer stop()

	askNode := func(id registry.ID) {
		_, err := b.company.Get(b.country.URL() + wire.RecordPath(id))
		b.Must(err)
	}
	b.timeEach(ids[:perRound], askNode) // opens the baseline's connections

	var verified, unverified, ratios []float64
	var failures []error
	for round := range slices.Chunk(ids, perRound) {
		ours := resolver.LookUpAtRate(distance.LookupRate, round)
		reference := b.timeEach(round, askNode)
		verified = append(verified, ours.Millis...)
		failures = append(failures, ours.Failures...)
		unverified = append(unverified, reference...)
		ratios = append(ratios, median(ours.Millis)/median(reference))
	}

	logFirst(failures)
	report(fmt.Sprintf("%d uncached lookups a second: failures; median against an unverified lookup", distance.LookupRate),
		"none; ≤ 1.3",
		fmt.Sprintf("%d of %d; %.2f", len(failures), len(ids), median(ratios)),
		fmt.Sprintf("%.0f ms against %.0f ms; p99 %.0f ms", median(verified), median(unverified), p99(verified)))
}

// timeEach runs the callback for each passport at distance.LookupRate, and returns the latencies in milliseconds.
func (b *bench) timeEach(ids []registry.ID, ask func(registry.ID)) []float64 {
	times := make([]float64, len(ids))
	b.AtRate(distance.LookupRate, len(ids), func(i int) {
		times[i] = 1000 * seconds(func() { ask(ids[i]) })
	})
	return times
}

func p99(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)*99/100] }

// firstLookups times a new resolver's first lookup, and its next one after an idle minute. Each round has its own resolver. The
// rounds overlap, so that their idle minutes run concurrently.
func (b *bench) firstLookups() {
	const stagger = 3 * time.Second
	ids := b.country.CreatePassports(b.batchSize()+2*b.rounds, 2*b.rounds)
	stop := b.country.StartWriteLoad(distance.WriteRate)
	defer stop()

	start := make([]float64, b.rounds)
	first := make([]float64, b.rounds)
	quiet := make([]float64, b.rounds)
	var firstFailed, quietFailed atomic.Int64
	b.RunInParallel(b.rounds, func(i int) {
		b.Sleep(time.Duration(i) * stagger)
		var resolver *distance.Server
		start[i] = seconds(func() { resolver = b.company.StartResolver("") })
		first[i] = b.untilAnswered(resolver, ids[2*i], &firstFailed)

		b.Sleep(distance.IdleTime)
		quiet[i] = b.untilAnswered(resolver, ids[2*i+1], &quietFailed)
	})

	report("first contact", "≤ 6 round trips", fmt.Sprintf("%.1f", median(first)/distance.RoundTrip.Seconds()),
		fmt.Sprintf("%.2f s, at most %.2f s; %d tries failed; before it, %.1f s to start and fetch the root zone",
			median(first), slices.Max(first), firstFailed.Load(), median(start)))
	report("the first lookup after a quiet minute", "≤ 5 round trips",
		fmt.Sprintf("%.1f", median(quiet)/distance.RoundTrip.Seconds()),
		fmt.Sprintf("%.2f s, at most %.2f s; %d tries failed", median(quiet), slices.Max(quiet), quietFailed.Load()))
}

// untilAnswered retries a lookup until it succeeds, and returns the elapsed seconds. Each failure increments the given counter.
func (b *bench) untilAnswered(resolver *distance.Server, id registry.ID, failed *atomic.Int64) float64 {
	return seconds(func() {
		b.Await("an answer", func() error {
			err := resolver.CheckLookup(id)
			if err != nil {
				failed.Add(1)
			}
			return err
		})
	})
}

func (s settings) batchSize() int { return min(s.passports, 1000) }

// coldBatches compares a batch at a busy registry with the same batch at an idle one. Each batch has a new resolver.
func (b *bench) coldBatches() {
	ids := b.country.CreatePassports(b.batchSize(), b.batchSize())
	resolvers := make([]*distance.Server, 2*b.rounds)
	b.RunInParallel(len(resolvers), func(i int) { resolvers[i] = b.company.StartResolver("") })

	fewest := len(ids)
	timeBatch := func(resolver *distance.Server) float64 {
		resolver.Connect(b.country)
		var failures []error
		took := seconds(func() { failures = resolver.Batch(ids) })
		logFirst(failures)
		fewest = min(fewest, len(ids)-len(failures))
		resolver.Shutdown()
		return took
	}

	var idle, busy, ratios []float64
	for i := range b.rounds {
		b.country.AwaitPublication()
		idle = append(idle, timeBatch(resolvers[2*i]))

		stop := b.country.StartWriteLoad(distance.WriteRate)
		busy = append(busy, timeBatch(resolvers[2*i+1]))
		stop()
		ratios = append(ratios, busy[i]/idle[i])
	}

	report(fmt.Sprintf("a cold batch of %d: endpoints in the worst round; time against an idle registry", len(ids)), "all; ≤ 1.25",
		fmt.Sprintf("%d; %.2f", fewest, median(ratios)),
		fmt.Sprintf("%.1f s against %.1f s", median(busy), median(idle)))
}
