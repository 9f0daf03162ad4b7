package connectorcmd

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/apps/connector"
	"github.com/dcann/dcann/internal/metric"
)

// The function metrics returns a collector that reports the connector's statistics to Prometheus (docs/reference/metrics.md).
func metrics(c *connector.Connector) metric.CollectorFunc {
	return func(s metric.SampleWriter) {
		l := c.Login.Stats()
		s.Counter("dcann_connector_logins_begun_total", "Logins whose page was shown.", l.Begun)
		ends := map[string]uint64{"signed-in": l.SignedIn, "denied": l.Denied, "refused": l.Refused, "failed": l.Failed}
		for result, n := range ends {
			s.Counter("dcann_connector_logins_total", "Logins by outcome: signed-in, denied, refused or failed.", n, "result", result)
		}

		n := c.Updates.Stats()
		s.Counter("dcann_connector_notices_total", "Notices from vaults.", n.Notices)
		s.Counter("dcann_connector_notices_refused_total", "Notices that their senders must repeat.", n.NoticesRefused)
		s.Counter("dcann_connector_fetches_total", "Pages of grant feeds that were requested from vaults.", n.Fetches)
		s.Counter("dcann_connector_fetch_failures_total", "Pages of grant feeds that could not be read.", n.FetchFailures)
		s.Counter("dcann_connector_job_failures_total", "Tries of background jobs that failed, and will be repeated.", n.JobFailures)
		s.Gauge("dcann_connector_vaults_failing", "Vaults with permissions whose grant feed cannot be read.", float64(n.VaultsFailing))
		s.Gauge("dcann_connector_feeds_failing", "Registries whose events cannot be followed.", float64(n.FeedsFailing))

		const triesHelp = "Tries to deliver a webhook: delivered or failed."
		for id, w := range c.Webhooks.Stats() {
			s.Counter("dcann_connector_webhooks_total", triesHelp, w.Delivered, "application", id, "result", "delivered")
			s.Counter("dcann_connector_webhooks_total", triesHelp, w.Failed, "application", id, "result", "failed")
			s.Gauge("dcann_connector_webhooks_pending", "Events that an application has not taken yet.",
				float64(w.Pending), "application", id)
			s.Gauge("dcann_connector_webhook_oldest_seconds", "Age of the oldest of these events.", w.Oldest.Seconds(), "application", id)
			s.Gauge("dcann_connector_webhook_failing", "1 while an event has failed for five minutes or more.",
				metric.BoolToFloat(w.Failing), "application", id)
		}
	}
}

func countRequests(metrics prometheus.Registerer, api http.Handler) http.Handler {
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_connector_api_requests_total",
		Help: "Requests to the API, by status."}, []string{"code"})
	metrics.MustRegister(requests)
	return promhttp.InstrumentHandlerCounter(requests, api)
}
