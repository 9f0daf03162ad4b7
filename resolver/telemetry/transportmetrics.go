package telemetry

import (
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// This file has the metrics of a server's traffic to the registries: its hedged requests, and its circuit breakers.

var (
	hedgesDesc = prometheus.NewDesc("dcann_resolver_hedges_total",
		"Hedged requests, by kind: a copy of a stalled request, or an attempt at a further URL beside a slow one.",
		[]string{"country", "kind"}, nil)
	breakerDesc = prometheus.NewDesc("dcann_resolver_breaker_state",
		"State of a country's circuit breaker: 0 is closed, 1 half open, and 2 open.", []string{"country"}, nil)
)

// TransportSource is resolver.Resolver.Stats.
type TransportSource func() map[registry.Country]resolver.CountryStats

// TransportMetrics is a prometheus.Collector. Of several resolvers, it sums the hedges, and shows the worst state. It is safe
// for concurrent use.
type TransportMetrics struct {
	mu      sync.Mutex
	sources []TransportSource
}

// NewTransportMetrics returns the metrics of a resolver.
func NewTransportMetrics(source TransportSource) *TransportMetrics {
	return &TransportMetrics{sources: []TransportSource{source}}
}

// Add includes a further resolver of the same server.
func (m *TransportMetrics) Add(source TransportSource) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sources = append(m.sources, source)
}

// Describe implements prometheus.Collector.
func (m *TransportMetrics) Describe(ch chan<- *prometheus.Desc) {
	ch <- hedgesDesc
	ch <- breakerDesc
}

// Collect implements prometheus.Collector.
func (m *TransportMetrics) Collect(ch chan<- prometheus.Metric) {
	for country, s := range m.total() {
		ch <- prometheus.MustNewConstMetric(hedgesDesc, prometheus.CounterValue, float64(s.Copies), string(country), "copy")
		ch <- prometheus.MustNewConstMetric(hedgesDesc, prometheus.CounterValue, float64(s.Attempts), string(country), "attempt")
		ch <- prometheus.MustNewConstMetric(breakerDesc, prometheus.GaugeValue, float64(s.Breaker), string(country))
	}
}

func (m *TransportMetrics) total() map[registry.Country]resolver.CountryStats {
	m.mu.Lock()
	sources := slices.Clone(m.sources)
	m.mu.Unlock()

	total := map[registry.Country]resolver.CountryStats{}
	for _, source := range sources {
		for country, s := range source() {
			sum := total[country]
			sum.Copies += s.Copies
			sum.Attempts += s.Attempts
			sum.Breaker = max(sum.Breaker, s.Breaker)
			total[country] = sum
		}
	}
	return total
}
