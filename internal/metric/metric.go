// Package metric shows Prometheus the numbers that a server keeps anyway. Each metric is declared where it gets its value.
package metric

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
)

// Func is a prometheus.Collector that is called for each scrape.
type Func func(Scrape)

// Describe describes nothing, because that would call f while its server is still opening.
func (f Func) Describe(chan<- *prometheus.Desc) {}

// Collect calls f.
func (f Func) Collect(to chan<- prometheus.Metric) { f(Scrape{to}) }

// Scrape takes the samples of one scrape. The labels of a sample are pairs of a name and a value.
type Scrape struct{ to chan<- prometheus.Metric }

// Gauge adds a sample of a gauge.
func (s Scrape) Gauge(name, help string, value float64, labels ...string) {
	s.to <- prometheus.MustNewConstMetric(describe(name, help, labels), prometheus.GaugeValue, value)
}

// Counter adds a sample of a counter.
func (s Scrape) Counter(name, help string, value uint64, labels ...string) {
	s.to <- prometheus.MustNewConstMetric(describe(name, help, labels), prometheus.CounterValue, float64(value))
}

// Histogram adds a histogram. buckets has the number of observations up to each bound.
func (s Scrape) Histogram(name, help string, count uint64, sum float64, buckets map[float64]uint64) {
	s.to <- prometheus.MustNewConstHistogram(describe(name, help, nil), count, sum, buckets)
}

func describe(name, help string, pairs []string) *prometheus.Desc {
	labels := prometheus.Labels{}
	for pair := range slices.Chunk(pairs, 2) {
		labels[pair[0]] = pair[1]
	}
	return prometheus.NewDesc(name, help, nil, labels)
}

// OneIf returns the value of a gauge that is true or false.
func OneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
