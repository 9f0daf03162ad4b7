// Package followwatch has the metric of a server whose resolver follows the logs of some countries.
package followwatch

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/registry"
)

// Metrics returns the gauge for the results of resolver.Resolver.FollowLag.
func Metrics(lags func() map[registry.Country]time.Duration) prometheus.Collector {
	desc := prometheus.NewDesc("dcann_resolver_follow_lag_seconds",
		"Time since the log of a followed country was last read and verified to its end.", []string{"country"}, nil)

	return prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		for country, lag := range lags() {
			ch <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, lag.Seconds(), string(country))
		}
	})
}
