package connectorcmd

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/apps/connector"
)

func describe(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("dcann_connector_"+name, help, labels, nil)
}

var (
	begun    = describe("logins_begun_total", "Logins whose page was shown.")
	logins   = describe("logins_total", "Logins by their end: signed-in, denied, refused or failed.", "result")
	notices  = describe("notices_total", "Notices from vaults.")
	refused  = describe("notices_refused_total", "Notices that their senders must repeat.")
	fetches  = describe("fetches_total", "Pages of news that vaults were asked for.")
	failures = describe("fetch_failures_total", "Pages of news that could not be read.")
	jobs     = describe("job_failures_total", "Tries of background jobs that failed, and will be repeated.")
	vaults   = describe("vaults_failing", "Vaults with permissions whose news cannot be read.")
	feeds    = describe("feeds_failing", "Registries whose events cannot be followed.")
	sent     = describe("webhooks_total", "Tries to deliver a webhook: delivered or failed.", "application", "result")
	pending  = describe("webhooks_pending", "Events that an application has not taken yet.", "application")
	oldest   = describe("webhook_oldest_seconds", "Age of the oldest of these events.", "application")
	failing  = describe("webhook_failing", "1 while an event has failed for five minutes or more.", "application")
)

// metrics shows the numbers of a connector to Prometheus (docs/reference/metrics.md).
func metrics(c *connector.Connector) prometheus.Collector {
	return prometheus.CollectorFunc(func(to chan<- prometheus.Metric) {
		count := func(d *prometheus.Desc, n uint64, labels ...string) {
			to <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(n), labels...)
		}
		gauge := func(d *prometheus.Desc, value float64, labels ...string) {
			to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
		}

		l := c.Login.Stats()
		n := c.News.Stats()
		count(begun, l.Begun)
		count(logins, l.SignedIn, "signed-in")
		count(logins, l.Denied, "denied")
		count(logins, l.Refused, "refused")
		count(logins, l.Failed, "failed")

		count(notices, n.Notices)
		count(refused, n.NoticesRefused)
		count(fetches, n.Fetches)
		count(failures, n.FetchFailures)
		count(jobs, n.JobFailures)
		gauge(vaults, float64(n.VaultsFailing))
		gauge(feeds, float64(n.FeedsFailing))

		for application, w := range c.Webhooks.Stats() {
			count(sent, w.Delivered, application, "delivered")
			count(sent, w.Failed, application, "failed")
			gauge(pending, float64(w.Pending), application)
			gauge(oldest, w.Oldest.Seconds(), application)
			gauge(failing, map[bool]float64{true: 1}[w.Failing], application)
		}
	})
}

func countRequests(metrics prometheus.Registerer, api http.Handler) http.Handler {
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_connector_api_requests_total",
		Help: "Requests to the API, by status."}, []string{"code"})
	metrics.MustRegister(requests)
	return promhttp.InstrumentHandlerCounter(requests, api)
}
