package telemetry

import (
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// This file has the metrics of a server's traffic to the registries: its hedged requests, its circuit breakers, and
// the logs that it follows.

// LogLagGauge returns a gauge of each followed log's lag. Pass resolver.Resolver.FollowLag as lags.
func LogLagGauge(lags func() map[registry.Country]time.Duration) metric.CollectorFunc {
	return func(s metric.SampleWriter) {
		for country, lag := range lags() {
			s.Gauge("dcann_resolver_follow_lag_seconds",
				"Time since the log of a followed country was last read and verified to its end.",
				lag.Seconds(), "country", string(country))
		}
	}
}

// TransportStatsFunc returns a resolver's transport statistics by country. It has the signature of resolver.Resolver.Stats.
type TransportStatsFunc func() map[registry.Country]resolver.CountryStats

// TransportMetrics is a prometheus.Collector for hedged requests and circuit breaker states. With several resolvers, it sums
// their hedges, and reports the worst breaker state. It is safe for concurrent use.
type TransportMetrics struct {
	metric.CollectorFunc
	mu      sync.Mutex
	sources []TransportStatsFunc
}

// NewTransportMetrics returns a collector for one resolver's transport statistics.
func NewTransportMetrics(source TransportStatsFunc) *TransportMetrics {
	m := &TransportMetrics{sources: []TransportStatsFunc{source}}
	m.CollectorFunc = m.collect
	return m
}

// AddSource includes another resolver of the same server in the metrics.
func (m *TransportMetrics) AddSource(source TransportStatsFunc) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sources = append(m.sources, source)
}

func (m *TransportMetrics) collect(s metric.SampleWriter) {
	const hedgesHelp = "Hedged requests, by kind: a copy of a stalled request, or an attempt at a further URL beside a slow one."
	for country, stats := range m.total() {
		s.Counter("dcann_resolver_hedges_total", hedgesHelp, uint64(stats.Copies), "country", string(country), "kind", "copy")
		s.Counter("dcann_resolver_hedges_total", hedgesHelp, uint64(stats.Attempts), "country", string(country), "kind", "attempt")
		s.Gauge("dcann_resolver_breaker_state", "State of a country's circuit breaker: 0 is closed, 1 half open, and 2 open.",
			float64(stats.Breaker), "country", string(country))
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
