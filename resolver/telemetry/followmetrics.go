package telemetry

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/registry"
)

// This file has the metric of a server whose resolver follows the logs of some countries.

// FollowMetrics returns the gauge for the results of resolver.Resolver.FollowLag.
func FollowMetrics(lags func() map[registry.Country]time.Duration) prometheus.Collector {
	desc := prometheus.NewDesc("dcann_resolver_follow_lag_seconds",
		"Time since the log of a followed country was last read and verified to its end.", []string{"country"}, nil)

	return prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		for country, lag := range lags() {
			ch <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, lag.Seconds(), string(country))
		}
	})
}
