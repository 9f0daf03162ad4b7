//go:build e2e && linux

package distance_test

import (
	"fmt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/scripts/e2e/distance"
)

// losslessCosts compares the resolvers of two binaries, which alternately query one busy registry over a lossless link.
func (b *bench) losslessCosts() {
	lookups := 5 * int(distance.LookupRate*b.duration.Seconds()) // the first lookups include the connections' handshakes
	ids := b.country.CreatePassports(b.batchSize()+lookups, b.batchSize()+lookups)
	batch := ids[:b.batchSize()]
	single := ids[len(batch):]

	sites := []*distance.Site{b.company, b.Site("reference")}
	sites[1].Program = b.otherProgram()
	stop := b.country.StartWriteLoad(distance.WriteRate)
	defer stop()

	var singleCosts, batchCosts [2]costs
	var singleTimes, batchTimes [2][]float64
	for range b.rounds {
		for i, site := range sites {
			b.costsAt(site, &singleCosts[i], single, func(resolver *distance.Server) []error {
				result := resolver.LookUpAtRate(distance.LookupRate, single)
				singleTimes[i] = append(singleTimes[i], median(result.Millis))
				return result.Failures
			})
			b.costsAt(site, &batchCosts[i], batch, func(resolver *distance.Server) (failures []error) {
				batchTimes[i] = append(batchTimes[i], 1000*seconds(func() { failures = resolver.Batch(batch) }))
				return failures
			})
		}
	}

	reportLossless(fmt.Sprintf("%d uncached lookups a second", distance.LookupRate), singleTimes, singleCosts)
	reportLossless(fmt.Sprintf("a cold batch of %d", len(batch)), batchTimes, batchCosts)
}

// costsAt starts a new resolver at the given site, passes it to the callback, and records the costs.
func (b *bench) costsAt(site *distance.Site, to *costs, ids []registry.ID, work func(*distance.Server) []error) {
	resolver := site.StartResolver("")
	resolver.Connect(b.country)
	defer resolver.Shutdown()

	b.addCosts(to, resolver, func() int {
		logFirst(work(resolver))
		return len(ids)
	})
}

func reportLossless(what string, millis [2][]float64, c [2]costs) {
	report(what+" without loss, against the other dcann: time; processor time; memory", "≤ 1.1 each",
		fmt.Sprintf("%.2f; %.2f; %.2f", medianRatio(millis[0], millis[1]), medianRatio(c[0].micros, c[1].micros),
			medianRatio(c[0].memory, c[1].memory)),
		fmt.Sprintf("%.0f ms against %.0f ms; %s", median(millis[0]), median(millis[1]), costDetails(c[0], c[1])))
}
