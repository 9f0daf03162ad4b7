//go:build linux

package main

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/dcann/dcann/internal/e2e/distance"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/bench/internal/measure"
)

// firstAudits times dcann audit --once with an empty directory, from its start to its end.
func (b *bench) firstAudits() {
	b.country.Fill(b.passports, 0)
	b.WriteFile("trust.txt", b.company.Run("zone trust %s"+distance.ZoneFlags, b.country.Code)+"\n")
	stop := b.country.KeepBusy(distance.WriteRate)
	defer stop()

	var sizes, times, rates []float64
	for i := range b.rounds {
		sizes = append(sizes, b.logSize())
		times = append(times, seconds(func() { b.company.Run("audit --once --trust trust.txt --data audit-%d %s", i, b.country.URL()) }))
		rates = append(rates, sizes[i]/times[i])
	}

	report("a first audit, entries a second", "≥ 20000", fmt.Sprintf("%.0f", measure.Median(rates)),
		fmt.Sprintf("%.0f entries in %.1f s", measure.Median(sizes), measure.Median(times)))
}

// logSize returns the number of published entries, which is the second line of a checkpoint.
func (b *bench) logSize() float64 {
	checkpoint, err := b.country.Site.Get(b.country.URL() + wire.PathCheckpoint)
	b.Must(err)
	size, err := strconv.ParseFloat(strings.Split(string(checkpoint), "\n")[1], 64)
	b.Must(err)
	return size
}
