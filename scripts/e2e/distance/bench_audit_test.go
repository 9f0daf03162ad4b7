//go:build e2e && linux

package distance_test

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e/distance"
)

// firstAudits times "dcann audit --once", starting from an empty directory. The baseline is the same audit at the node's own
// site.
func (b *bench) firstAudits() {
	b.country.CreatePassports(b.passports, 0)
	b.WriteFile("trust.txt", b.company.Run("zone trust %s"+distance.ZoneFlags, b.country.Code)+"\n")
	stop := b.country.StartWriteLoad(distance.WriteRate)
	defer stop()

	audit := func(site *distance.Site, data string) float64 {
		return seconds(func() { site.Run("audit --once --trust trust.txt --data %s %s", data, b.country.URL()) })
	}

	var sizes, times, nearTimes, rates []float64
	for i := range b.rounds {
		sizes = append(sizes, b.logSize())
		times = append(times, audit(b.company, fmt.Sprint("audit-", i)))
		nearTimes = append(nearTimes, audit(b.country.Site, fmt.Sprint("near-audit-", i)))
		rates = append(rates, sizes[i]/times[i])
	}

	report("a first audit, entries a second", "", fmt.Sprintf("%.0f", median(rates)),
		fmt.Sprintf("%.0f entries in %.1f s; %.1f s at the node's own site", median(sizes), median(times),
			median(nearTimes)))
}

// logSize returns the number of published entries, which is the second line of a checkpoint.
func (b *bench) logSize() float64 {
	checkpoint, err := b.country.Site.Get(b.country.URL() + wire.PathCheckpoint)
	b.Must(err)
	size, err := strconv.ParseFloat(strings.Split(string(checkpoint), "\n")[1], 64)
	b.Must(err)
	return size
}
