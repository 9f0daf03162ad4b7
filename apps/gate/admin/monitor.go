package admin

import (
	"context"
	_ "embed"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

//go:embed openapi.yaml
var openAPI []byte

// The gate is asked every readyEvery whether it is ready, and may take readyTimeout to answer. Requests for
// readyz get the last answer, so strangers cannot make work for the store with them.
const (
	readyEvery   = time.Second
	readyTimeout = 10 * time.Second
)

// Monitor counts the requests to a gate, and knows whether the gate is ready.
type Monitor struct {
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	dirs     []string // in which the gate creates files
	health   atomic.Pointer[health]
}

// health is the result of one look at a gate.
type health struct {
	checks   readiness.List
	inodes   inodes
	reserved string // the path of the issuer, or "/" until that is known, and dcann/
	at       time.Time
}

// NewMonitor registers the metrics of requests. dirs are the directories in which the gate creates files.
func NewMonitor(metrics prometheus.Registerer, dirs ...string) *Monitor {
	m := &Monitor{
		dirs: dirs,
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_gate_requests_total",
			Help: "Requests to the public address, by route, status and the reason of a refusal."},
			[]string{"route", "code", "reason"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "dcann_gate_request_seconds",
			Help: "Time until the last byte of an answer.", Buckets: prometheus.ExponentialBuckets(0.001, 4, 9)}, []string{"route"}),
	}
	m.health.Store(&health{reserved: "/" + vault.PathReserved, at: time.Now()})
	metrics.MustRegister(m.requests, m.seconds)
	return m
}

// Count implements gate.Config.OnAnswer.
func (m *Monitor) Count(route string, status int, reason grant.Reason, took time.Duration) {
	m.requests.WithLabelValues(route, strconv.Itoa(status), string(reason)).Inc()
	m.seconds.WithLabelValues(route).Observe(took.Seconds())
}

// Run looks at the gate regularly, until ctx ends.
func (m *Monitor) Run(ctx context.Context, g *gate.Gate, log *slog.Logger) {
	timeutil.Every(ctx, readyEvery, func() { m.look(ctx, g, log) })
}

// look asks the gate whether it is ready, and logs new warnings.
func (m *Monitor) look(ctx context.Context, g *gate.Gate, log *slog.Logger) {
	asking, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	old := m.health.Load()
	h := &health{reserved: old.reserved, checks: g.Checks(asking), inodes: scarcestInodes(m.dirs)}
	if ctx.Err() != nil {
		return
	}
	h.checks = append(h.checks, readiness.Warn.If("inodes", h.inodes.low(), inodeWarning))

	if issuer, err := url.Parse(g.Issuer()); err == nil && issuer.Path != "" {
		h.reserved = issuer.Path + vault.PathReserved
	}
	h.at = time.Now()
	m.health.Store(h)

	for _, warning := range h.checks.Warnings() {
		if !slices.Contains(old.checks.Warnings(), warning) {
			log.Warn("the gate is degraded", "why", warning)
		}
	}
}

// Checks returns the result of the last look.
func (m *Monitor) Checks() readiness.List {
	last := m.health.Load().checks
	err := m.Stuck()
	if err == nil && last == nil {
		err = fmt.Errorf("the gate %w", readiness.ErrStarting)
	}
	return append(readiness.List{readiness.Fail.Check("responsive", err)}, last...)
}

// Stuck returns an error if the last look at the gate has not ended in time, as when its disk hangs.
func (m *Monitor) Stuck() error {
	if since := time.Since(m.health.Load().at); since > 2*readyTimeout {
		return fmt.Errorf("the store has not answered for %s", since.Round(time.Second))
	}
	return nil
}

// Reserved returns the path of the gate's own routes, where no place can be.
func (m *Monitor) Reserved() string { return m.health.Load().reserved }

// WithOpenAPI adds the route of the OpenAPI file.
func (m *Monitor) WithOpenAPI(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != m.Reserved()+"openapi.yaml" || r.Method != http.MethodGet && r.Method != http.MethodHead {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Access-Control-Allow-Origin", "*")
		w.Header().Set("Content-Type", wire.TypeYAML)
		_, _ = w.Write(openAPI) // an error means that the client has gone
	})
}
