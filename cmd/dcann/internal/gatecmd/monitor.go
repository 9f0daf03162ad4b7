package gatecmd

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/gate"
)

//go:embed openapi.yaml
var openAPI []byte

// The gate is asked every readyEvery whether it is ready, and may take readyTimeout to answer. Requests for
// readyz get the last answer, so strangers cannot make work for the store with them.
const (
	readyEvery   = time.Second
	readyTimeout = 10 * time.Second
)

// monitor counts the requests to a gate, and knows whether the gate is ready.
type monitor struct {
	metrics  *prometheus.Registry
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	health   atomic.Pointer[health]
}

// health is the result of one look at a gate.
type health struct {
	notReady error
	warnings []string
	reserved string // the path of the issuer, or "/" until that is known, and dcann/
	at       time.Time
}

func newMonitor(a *cli.Session, s *service.Service) *monitor {
	m := &monitor{
		metrics: prometheus.NewRegistry(),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_gate_requests_total",
			Help: "Requests to the public address, by route, status and the reason of a refusal."},
			[]string{"route", "code", "reason"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "dcann_gate_request_seconds",
			Help: "Time until the last byte of an answer.", Buckets: prometheus.ExponentialBuckets(0.001, 4, 9)}, []string{"route"}),
	}
	m.health.Store(&health{notReady: errors.New("the gate is starting"), reserved: "/" + vault.PathReserved, at: time.Now()})
	gauge := func(name, help string, value func() float64) {
		m.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
	}
	m.metrics.MustRegister(m.requests, m.seconds)
	process.Monitor(m.metrics, a, s, func() (string, error) { return strings.Join(m.health.Load().warnings, "; "), m.notReady() })
	gauge("dcann_gate_ready", "1 if the gate is ready, like dcann_ready.", func() float64 { return process.OneIf(m.notReady() == nil) })
	gauge("dcann_gate_warnings", "Warnings that /readyz gives.",
		func() float64 { return float64(len(m.health.Load().warnings)) })
	if cert := s.Certificate(); cert != nil {
		gauge("dcann_gate_certificate_expiry_seconds", "Unix time at which the certificate expires.",
			func() float64 { return float64(cert.Leaf().NotAfter.Unix()) })
	}
	return m
}

// count implements gate.Config.OnAnswer.
func (m *monitor) count(route string, status int, reason grant.Reason, took time.Duration) {
	m.requests.WithLabelValues(route, strconv.Itoa(status), string(reason)).Inc()
	m.seconds.WithLabelValues(route).Observe(took.Seconds())
}

// look asks the gate whether it is ready, and logs what has changed. zone is a warning of the root zone, or "".
func (m *monitor) look(ctx context.Context, g *gate.Gate, zone string, log *slog.Logger) {
	asking, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	old := m.health.Load()
	h := &health{reserved: old.reserved}
	if h.warnings, h.notReady = g.Ready(asking); ctx.Err() != nil {
		return
	}
	if zone != "" {
		h.warnings = append(h.warnings, zone)
	}
	if issuer, err := url.Parse(g.Issuer()); err == nil && issuer.Path != "" {
		h.reserved = issuer.Path + vault.PathReserved
	}
	h.at = time.Now()
	m.health.Store(h)
	switch {
	case h.notReady == nil && old.notReady != nil:
		log.Info("ready", "issuer", g.Issuer())
	case h.notReady != nil && (old.notReady == nil || old.notReady.Error() != h.notReady.Error()):
		log.Warn("not ready", "why", h.notReady)
	}
	for _, warning := range h.warnings {
		if warning != zone && !slices.Contains(old.warnings, warning) { // the zone has a reporter of its own
			log.Warn("the gate cannot do all its work", "why", warning)
		}
	}
}

// notReady returns why the gate is not ready, or nil.
func (m *monitor) notReady() error {
	h := m.health.Load()
	if err := m.stuck(); err != nil {
		return err
	}
	return h.notReady
}

// stuck returns an error if the last look at the gate has not ended in time, as when its disk hangs.
func (m *monitor) stuck() error {
	if since := time.Since(m.health.Load().at); since > 2*readyTimeout {
		return fmt.Errorf("the store has not answered for %s", since.Round(time.Second))
	}
	return nil
}

// handler returns the routes for the provider's monitoring.
func (m *monitor) handler() *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+wire.PathLive, func(w http.ResponseWriter, _ *http.Request) { text(w, http.StatusOK, "ok") })
	mux.HandleFunc("GET "+wire.PathReady, func(w http.ResponseWriter, _ *http.Request) {
		if err := m.notReady(); err != nil {
			text(w, http.StatusServiceUnavailable, "not ready: "+err.Error())
			return
		}
		text(w, http.StatusOK, strings.Join(append([]string{"ok"}, m.health.Load().warnings...), "\nwarning: "))
	})
	mux.Handle("GET "+wire.PathMetrics, promhttp.HandlerFor(m.metrics, promhttp.HandlerOpts{MaxRequestsInFlight: 4}))
	return mux
}

// public returns the handler of the public address. Its own routes lie below dcann/, where no place can be.
// The metrics are not among them: they would tell strangers when the customers of a small vault are active.
func (m *monitor) public(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		route, reserved := strings.CutPrefix(r.URL.Path, m.health.Load().reserved)
		switch {
		case !reserved || r.Method != http.MethodGet && r.Method != http.MethodHead:
			next.ServeHTTP(w, r)
		case route == "readyz" && m.notReady() != nil:
			text(w, http.StatusServiceUnavailable, "not ready")
		case route == "readyz" || route == "livez":
			text(w, http.StatusOK, "ok")
		case route == "openapi.yaml":
			w.Header().Set("Access-Control-Allow-Origin", "*")
			w.Header().Set("Content-Type", wire.TypeYAML)
			_, _ = w.Write(openAPI) // an error means that the client has gone
		default:
			next.ServeHTTP(w, r)
		}
	})
}

func text(w http.ResponseWriter, status int, line string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	fmt.Fprintln(w, line)
}
