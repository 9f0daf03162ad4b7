package server

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/vfsutil"
)

// The method monitor registers the metrics that every server has (docs/reference/metrics.md). Nodes export metrics with the same
// names and meanings, so one alert covers all roles. The server must have a listener.
func (h *HTTP) monitor(metrics prometheus.Registerer) {
	metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	metrics.MustRegister(readiness.NewMetricsCollector("dcann_ready", h.Checks), metric.CollectorFunc(h.collect))
}

func (h *HTTP) collect(s metric.SampleWriter) {
	s.Gauge("dcann_build_info", "1, with the release that runs.", 1, "version", h.Version)

	free, _ := vfsutil.FreeBytes(h.Listener.DataDir()) // 0 after an error
	s.Gauge("dcann_disk_free_bytes", "Bytes that may still be written where the data is.", float64(free))
	if cert := h.Listener.Certificate(); cert != nil {
		s.Gauge("dcann_certificate_expiry_timestamp_seconds", "When the first certificate of the HTTPS chain expires.",
			float64(cert.ExpiryTime().Unix()), "certificate", "public")
		s.Gauge("dcann_certificate_warning", "1 if a certificate in the chain is not valid, or expires soon.",
			metric.BoolToFloat(cert.ValidityWarning() != ""), "certificate", "public")
	}

	const closedHelp = "Connections to the public address that were closed because there were too many."
	open, gaveWay, refused := h.Listener.Listener().ConnectionCounts()
	s.Gauge("dcann_http_connections", "Connections to the public address.", float64(open))
	s.Counter("dcann_http_connections_closed_total", closedHelp, gaveWay, "which", "waiting")
	s.Counter("dcann_http_connections_closed_total", closedHelp, refused, "which", "new")
}

// RegisterLastBackupMetric reads the time of the last good backup, and exports it as a metric. Each server with backups calls
// this method once.
func (h *HTTP) RegisterLastBackupMetric() *lastbackup.Timestamp {
	record := lastbackup.Open(h.Listener.DataDir())
	options := prometheus.GaugeOpts{Name: lastbackup.Metric, Help: lastbackup.Help}
	h.Metrics.MustRegister(prometheus.NewGaugeFunc(options, record.UnixSeconds))
	return record
}
