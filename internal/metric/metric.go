// Package metric exports values that a server already tracks as Prometheus metrics. Each metric is declared at the place where
// its value is read.
package metric

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
)

// CollectorFunc is a prometheus.Collector that is called for each scrape.
type CollectorFunc func(SampleWriter)

// Describe sends no descriptors, because collecting them would call f while the server is still starting.
func (f CollectorFunc) Describe(chan<- *prometheus.Desc) {}

func (f CollectorFunc) Collect(metrics chan<- prometheus.Metric) { f(SampleWriter{metrics}) }

// SampleWriter collects the samples of one scrape. Labels are passed as alternating names and values.
type SampleWriter struct{ to chan<- prometheus.Metric }

func (s SampleWriter) Gauge(name, help string, value float64, labelPairs ...string) {
	s.to <- prometheus.MustNewConstMetric(describe(name, help, labelPairs), prometheus.GaugeValue, value)
}

func (s SampleWriter) Counter(name, help string, value uint64, labelPairs ...string) {
	s.to <- prometheus.MustNewConstMetric(describe(name, help, labelPairs), prometheus.CounterValue, float64(value))
}

// Histogram adds a histogram. buckets maps each upper bound to its cumulative count.
func (s SampleWriter) Histogram(name, help string, count uint64, sum float64, buckets map[float64]uint64) {
	s.to <- prometheus.MustNewConstHistogram(describe(name, help, nil), count, sum, buckets)
}

func describe(name, help string, pairs []string) *prometheus.Desc {
	labels := prometheus.Labels{}
	for pair := range slices.Chunk(pairs, 2) {
		labels[pair[0]] = pair[1]
	}
	return prometheus.NewDesc(name, help, nil, labels)
}

// BoolToFloat converts a boolean to a gauge value: 1 if b is true, and otherwise 0.
func BoolToFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
