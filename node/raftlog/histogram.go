package raftlog

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// DurationHistogram is a point-in-time copy of a histogram of durations. A duration above the highest bucket is included only in
// Count and Sum.
type DurationHistogram struct {
	Count  uint64
	Sum    time.Duration
	Counts map[float64]uint64 // maps each bucket's upper bound, in seconds, to its cumulative count
}

// newHistogram returns a histogram of seconds. It is not registered with Prometheus: the node exports the result of
// readHistogram under its own metric name.
func newHistogram() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{Buckets: []float64{.001, .002, .005, .01, .025, .05, .1, .25, .5, 1, 5}})
}

// readHistogram copies the current values of h.
func readHistogram(h prometheus.Histogram) DurationHistogram {
	var m dto.Metric
	_ = h.Write(&m) // never fails for a histogram

	r := DurationHistogram{
		Count:  m.Histogram.GetSampleCount(),
		Sum:    time.Duration(m.Histogram.GetSampleSum() * float64(time.Second)),
		Counts: map[float64]uint64{},
	}
	for _, b := range m.Histogram.GetBucket() {
		r.Counts[b.GetUpperBound()] = b.GetCumulativeCount()
	}
	return r
}
