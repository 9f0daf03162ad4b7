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

// The monitor checks the gate's readiness at intervals of readyEvery, and allows readyTimeout for each check. /readyz serves the
// cached result, so that unauthenticated requests cannot put load on the store.
const (
	readyEvery   = time.Second
	readyTimeout = 10 * time.Second
)

// Monitor records a gate's request metrics, and polls its readiness.
type Monitor struct {
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	dirs     []string // the directories in which the gate creates files
	health   atomic.Pointer[health]
}

// health is the result of one readiness poll.
type health struct {
	checks readiness.CheckList
	inodes inodes
	// The field "reserved" is the URL path of the gate's own routes: the path of the gate's base URL, followed by "dcann/". It is
	// "/dcann/" until the gate knows its base URL.
	reserved string
	at       time.Time
}

// NewMonitor returns a Monitor and registers its request metrics. The remaining arguments are the directories in which the gate
// creates files.
func NewMonitor(metrics prometheus.Registerer, writableDirs ...string) *Monitor {
	m := &Monitor{
		dirs: writableDirs,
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

// ObserveRequest records a finished request in the metrics. It is the callback for gate.Config.OnResponse.
func (m *Monitor) ObserveRequest(route string, httpStatus int, reason grant.Reason, duration time.Duration) {
	m.requests.WithLabelValues(route, strconv.Itoa(httpStatus), string(reason)).Inc()
	m.seconds.WithLabelValues(route).Observe(duration.Seconds())
}

// Run polls the gate's readiness until ctx ends.
func (m *Monitor) Run(ctx context.Context, g *gate.Gate, log *slog.Logger) {
	timeutil.RunPeriodically(ctx, readyEvery, func() { m.poll(ctx, g, log) })
}

// The method poll runs the gate's readiness checks once, stores the result, and logs new warnings.
func (m *Monitor) poll(ctx context.Context, g *gate.Gate, log *slog.Logger) {
	asking, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	old := m.health.Load()
	h := &health{reserved: old.reserved, checks: g.ReadinessChecks(asking), inodes: scarcestInodes(m.dirs)}
	if ctx.Err() != nil {
		return
	}
	h.checks = append(h.checks, readiness.Warn.NewConditionalCheck("inodes", h.inodes.low(), inodeWarning))

	if issuer, err := url.Parse(g.IssuerURL()); err == nil && issuer.Path != "" {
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

// ReadinessChecks returns the readiness checks from the last poll, plus a check that polling itself is not stuck.
func (m *Monitor) ReadinessChecks() readiness.CheckList {
	last := m.health.Load().checks
	err := m.CheckResponsive()
	if err == nil && last == nil {
		err = fmt.Errorf("the gate %w", readiness.ErrStarting)
	}
	return append(readiness.CheckList{readiness.Fail.NewCheck("responsive", err)}, last...)
}

// CheckResponsive returns an error if no readiness poll has finished recently, as when the gate's disk hangs.
func (m *Monitor) CheckResponsive() error {
	if since := time.Since(m.health.Load().at); since > 2*readyTimeout {
		return fmt.Errorf("the store has not answered for %s", since.Round(time.Second))
	}
	return nil
}

// ReservedPathPrefix returns the URL path prefix of the gate's own routes, which no customer's folder may use.
func (m *Monitor) ReservedPathPrefix() string { return m.health.Load().reserved }

// WithOpenAPIRoute returns a handler that serves the gate's OpenAPI file, and passes all other requests to next.
func (m *Monitor) WithOpenAPIRoute(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != m.ReservedPathPrefix()+"openapi.yaml" || r.Method != http.MethodGet && r.Method != http.MethodHead {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Access-Control-Allow-Origin", "*")
		w.Header().Set("Content-Type", wire.TypeYAML)
		_, _ = w.Write(openAPI) // an error means that the client has gone
	})
}
