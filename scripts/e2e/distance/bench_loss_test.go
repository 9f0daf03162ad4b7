//go:build e2e && linux

package distance_test

import (
	"fmt"
	"log"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/scripts/e2e/distance"
)

// lossyLinks measures lookups and batches over lossy and slow links, with each congestion control algorithm. Each measurement
// uses a new resolver.
func (b *bench) lossyLinks() {
	lookups := int(distance.LookupRate*b.duration.Seconds()) * b.rounds
	count := max(distance.LowRateLookups+lookups, b.batchSize())
	ids := b.country.CreatePassports(count, count)
	stop := b.country.StartWriteLoad(distance.WriteRate)
	defer stop()

	for _, congestion := range []string{distance.CUBIC, distance.BBR} {
		b.SetCongestionControl(congestion)
		clean := b.lookUpOver(distance.LosslessLink, ids[:lookups])
		lossy := b.lookUpOver(distance.LossyLink, ids[:lookups])
		veryLossy := b.lookUpOver(distance.VeryLossyLink, ids[:lookups])

		resolver := b.connectedResolver()
		jump := resolver.LookUpAfterHeavyLoss(ids[:distance.LowRateLookups+lookups])
		resolver.Shutdown()

		report(fmt.Sprintf("%s, %d lookups a second at 0.5%% loss: answered; median against no loss", congestion, distance.LookupRate),
			"≥ 99.8%; ≤ 1.3",
			fmt.Sprintf("%.1f%%; %.2f", lossy.SuccessPercent(), median(lossy.Millis)/median(clean.Millis)),
			summary(lossy)+"; without loss "+summary(clean))
		report(congestion+", the same at 2%; a jump of the load after earlier loss", "≥ 98% each",
			fmt.Sprintf("%.1f%%; %.1f%%", veryLossy.SuccessPercent(), jump.SuccessPercent()), summary(veryLossy)+"; "+summary(jump))

		batch := ids[:b.batchSize()]
		lossyAnswers, lossyTime := b.batchOver(distance.VeryLossyLink, batch)
		thinAnswers, thinTime := b.batchOver(distance.SlowLink, batch)
		report(fmt.Sprintf("%s, a batch of %d at 10 Mbit/s and 2%%; at 2 Mbit/s without loss", congestion, len(batch)), "all; all",
			fmt.Sprintf("%d; %d", lossyAnswers, thinAnswers), fmt.Sprintf("%.0f s; %.0f s", lossyTime, thinTime))
	}
}

// connectedResolver returns a new resolver that has already contacted the country over a lossless link.
func (b *bench) connectedResolver() *distance.Server {
	b.company.SetLinks(distance.LosslessLink)
	resolver := b.company.StartResolver("")
	resolver.Connect(b.country)
	return resolver
}

func (b *bench) lookUpOver(link distance.Link, ids []registry.ID) distance.LookupResults {
	resolver := b.connectedResolver()
	defer resolver.Shutdown()

	b.company.SetLinks(link)
	lookups := resolver.LookUpAtRate(distance.LookupRate, ids)
	logFirst(lookups.Failures)
	return lookups
}

// batchOver resolves a batch over the given link. It returns the number of results with an endpoint, and the elapsed seconds.
func (b *bench) batchOver(link distance.Link, ids []registry.ID) (answered int, took float64) {
	resolver := b.connectedResolver()
	defer resolver.Shutdown()

	b.company.SetLinks(link)
	var failures []error
	took = seconds(func() { failures = resolver.Batch(ids) })
	logFirst(failures)
	return len(ids) - len(failures), took
}

func summary(l distance.LookupResults) string {
	return fmt.Sprintf("%d of %d failed, median %.0f ms, p99 %.0f ms", len(l.Failures), len(l.Millis), median(l.Millis),
		p99(l.Millis))
}

func logFirst(failures []error) {
	if len(failures) > 0 {
		log.Println("    the first failure:", failures[0])
	}
}
