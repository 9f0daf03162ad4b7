package lookup

import (
	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	cached   *prometheus.CounterVec
	hits     prometheus.Counter
	misses   prometheus.Counter
	limited  *prometheus.CounterVec
	ids      prometheus.Counter
	registry *prometheus.Registry
}

// routeMetrics are the metrics of one route. They are looked up by their labels once, not for each request.
type routeMetrics struct {
	ok      prometheus.Counter
	seconds prometheus.Observer
}

func newMetrics(reg *prometheus.Registry) *metrics {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "dcann_http_requests_total", Help: "Requests answered, by route and status."}, []string{"route", "status"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "dcann_http_request_seconds", Help: "Time from a request's headers to its answer.",
			Buckets: []float64{50e-6, 200e-6, 1e-3, 5e-3, 25e-3, 100e-3, 500e-3, 2.5, 10}}, []string{"route"}),
		cached: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "dcann_http_rendered_total", Help: "Lookups of rendered answers, by result."}, []string{"result"}),
		limited: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "dcann_http_limited_total", Help: "Requests refused, by the rate or budget that they were beyond."}, []string{"limit"}),
		ids: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "dcann_http_batch_identifiers_total", Help: "Identifiers resolved in batches."}),
		registry: reg,
	}

	m.hits = m.cached.WithLabelValues("hit")
	m.misses = m.cached.WithLabelValues("miss")
	for _, rate := range []string{"requests", "creations", "scrapes"} {
		// Start the counter at 0, so that the first rejection shows as an increase.
		m.limited.WithLabelValues(rate)
	}

	reg.MustRegister(m.requests, m.seconds, m.cached, m.limited, m.ids)
	return m
}

// inUse registers a gauge for how much of a budget is in use.
func (m *metrics) inUse(budget string, value func() float64) {
	m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dcann_http_in_use", Help: "What the requests under way hold of a budget.",
		ConstLabels: prometheus.Labels{"budget": budget}}, value))
}

func (m *metrics) route(name string) *routeMetrics {
	return &routeMetrics{ok: m.requests.WithLabelValues(name, "200"), seconds: m.seconds.WithLabelValues(name)}
}
