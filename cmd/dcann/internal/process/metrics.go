package process

import (
	"fmt"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/node/files"
	"github.com/dcann/dcann/registry/wire"
)

// Monitor registers the metrics that every server has (docs/monitoring.md). Those that a node has too mean the same
// there, so one alert serves all programs. s must have a listener. ready returns what /readyz says: a warning or "",
// and why the server is not ready. Each scrape calls it.
func Monitor(metrics prometheus.Registerer, a *cli.Session, s *service.Service, ready func() (warning string, _ error)) {
	_ = metrics.Register(collectors.NewGoCollector()) // a resolver has these two already
	_ = metrics.Register(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	metrics.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		gauge := func(name, help string, value float64, labels prometheus.Labels) {
			ch <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, labels), prometheus.GaugeValue, value)
		}
		gauge("dcann_build_info", "1, with the release that runs.", 1, prometheus.Labels{"version": a.Version})
		warning, err := ready()
		gauge("dcann_ready", "1 if /readyz is 200.", OneIf(err == nil), nil)
		gauge("dcann_warning", "1 if /readyz has a warning.", OneIf(warning != ""), nil)
		free, _ := files.Free(s.Data()) // 0 after an error
		gauge("dcann_disk_free_bytes", "Bytes that may still be written where the data is.", float64(free), nil)
		if cert := s.Certificate(); cert != nil {
			gauge("dcann_certificate_expiry_timestamp_seconds", "When the certificate for HTTPS ends.",
				float64(cert.Leaf().NotAfter.Unix()), prometheus.Labels{"certificate": "public"})
		}
		open, gaveWay, refused := s.Connections().Counts()
		gauge("dcann_http_connections", "Connections to the public address.", float64(open), nil)
		ch <- prometheus.MustNewConstMetric(closedMetric, prometheus.CounterValue, float64(gaveWay), "waiting")
		ch <- prometheus.MustNewConstMetric(closedMetric, prometheus.CounterValue, float64(refused), "new")
	}))
}

// Probes adds /livez and /readyz to mux. ready is as for Monitor. Anybody may ask, so what it returns must name no file.
func Probes(mux *http.ServeMux, ready func() (warning string, _ error)) {
	mux.HandleFunc("GET "+wire.PathLive, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET "+wire.PathReady, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		switch warning, err := ready(); {
		case err != nil:
			http.Error(w, "not ready: "+err.Error(), http.StatusServiceUnavailable)
		case warning != "":
			fmt.Fprintln(w, "ok, but", warning)
		default:
			fmt.Fprintln(w, "ok")
		}
	})
}

var closedMetric = prometheus.NewDesc("dcann_http_connections_closed_total",
	"Connections to the public address that were closed because there were too many.", []string{"which"}, nil)

// OneIf returns the value of a gauge that is true or false.
func OneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
