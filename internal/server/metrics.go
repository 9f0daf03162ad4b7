package server

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/vfsutil"
)

// monitor registers the metrics that every server has (docs/reference/metrics.md). Those that a node has too mean the same
// there, so one alert serves all programs. The server must have a listener.
func (h *HTTP) monitor(metrics prometheus.Registerer) {
	s := h.Listener
	metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))

	metrics.MustRegister(readiness.Metrics{Ready: "dcann_ready", Checks: h.Checks})
	metrics.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		gauge := func(name, help string, value float64, labels prometheus.Labels) {
			ch <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, labels), prometheus.GaugeValue, value)
		}
		gauge("dcann_build_info", "1, with the release that runs.", 1, prometheus.Labels{"version": h.Version})

		free, _ := vfsutil.Free(s.Data()) // 0 after an error
		gauge("dcann_disk_free_bytes", "Bytes that may still be written where the data is.", float64(free), nil)
		if cert := s.Certificate(); cert != nil {
			public := prometheus.Labels{"certificate": "public"}
			gauge("dcann_certificate_expiry_timestamp_seconds", "When the first certificate of the HTTPS chain expires.",
				float64(cert.Expires().Unix()), public)
			gauge("dcann_certificate_warning", "1 if a certificate in the chain is not valid, or expires soon.",
				OneIf(cert.ValidityWarning() != ""), public)
		}

		open, gaveWay, refused := s.Connections().Counts()
		gauge("dcann_http_connections", "Connections to the public address.", float64(open), nil)
		ch <- prometheus.MustNewConstMetric(closedMetric, prometheus.CounterValue, float64(gaveWay), "waiting")
		ch <- prometheus.MustNewConstMetric(closedMetric, prometheus.CounterValue, float64(refused), "new")
	}))
}

var closedMetric = prometheus.NewDesc("dcann_http_connections_closed_total",
	"Connections to the public address that were closed because there were too many.", []string{"which"}, nil)

// OpenLastBackup reads the time of the server's last good backup, and registers its metric. A role that has backups calls it once.
func (h *HTTP) OpenLastBackup() *lastbackup.Record {
	record := lastbackup.Open(h.Listener.Data())
	options := prometheus.GaugeOpts{Name: lastbackup.Metric, Help: lastbackup.Help}
	h.Metrics.MustRegister(prometheus.NewGaugeFunc(options, record.Seconds))
	return record
}

// OneIf returns the value of a gauge that is true or false.
func OneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
