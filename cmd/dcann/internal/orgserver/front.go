package orgserver

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/registry/wire"
)

// front stands before the handlers of a role: it limits and counts requests, and answers monitors.
type front struct {
	env     *Env
	metrics *prometheus.Registry
	rates   *limit.Rates
	public  http.HandlerFunc
	parts   atomic.Pointer[Parts] // nil until the role is open
	waiting atomic.Pointer[error] // why it is not
}

// newFront also sets env.Metrics.
func newFront(s *settings, env *Env, listener *service.Service) *front {
	f := &front{env: env, metrics: prometheus.NewRegistry()}
	env.Metrics = f.metrics
	f.waiting.Store(new(errors.New("the server is starting")))
	if s.rate > 0 {
		f.rates = limit.NewRates(s.rate, max(1, 5*s.rate))
	}
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_" + s.name + "_requests_total",
		Help: "Requests to the public address, by status."}, []string{"code"})
	f.public = promhttp.InstrumentHandlerCounter(requests, http.HandlerFunc(f.answer))
	f.metrics.MustRegister(requests)
	process.Monitor(f.metrics, env.Session, listener, func() (string, error) {
		warnings, err := f.health()
		return strings.Join(warnings, "; "), err
	})
	return f
}

func (f *front) health() (warnings []string, notReady error) {
	switch parts := f.parts.Load(); {
	case parts == nil:
		return nil, *f.waiting.Load()
	case parts.Ready != nil:
		warnings, notReady = parts.Ready()
	}
	if zone := f.env.Registries.Warning(); zone != "" {
		warnings = append(warnings, zone)
	}
	return warnings, notReady
}

// answer answers at the public address. Metrics and reasons are not there: they would tell strangers who uses the server.
func (f *front) answer(w http.ResponseWriter, r *http.Request) {
	f.env.Clients.WarnOfProxy(r, f.env.Log)
	wait := f.rates.Take(f.env.Clients.Source(r), 1, time.Now())
	switch parts := f.parts.Load(); {
	case wait > 0:
		w.Header().Set("Retry-After", strconv.Itoa(int(wait/time.Second)+1))
		text(w, http.StatusTooManyRequests, "too many requests from this address")
	case r.URL.Path == wire.PathLive:
		text(w, http.StatusOK, "ok")
	case parts == nil || r.URL.Path == wire.PathReady && !f.ready():
		text(w, http.StatusServiceUnavailable, "not ready")
	case r.URL.Path == wire.PathReady:
		text(w, http.StatusOK, "ok")
	default:
		parts.Public.ServeHTTP(w, r)
	}
}

func (f *front) ready() bool {
	_, err := f.health()
	return err == nil
}

// admin answers the operator's calls.
func (f *front) admin(w http.ResponseWriter, r *http.Request) {
	switch parts := f.parts.Load(); {
	case parts == nil:
		text(w, http.StatusServiceUnavailable, "not ready: "+(*f.waiting.Load()).Error())
	case parts.Admin == nil:
		http.NotFound(w, r)
	default:
		parts.Admin.ServeHTTP(w, r)
	}
}

// monitor returns the routes for the operator's monitoring.
func (f *front) monitor() *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+wire.PathLive, func(w http.ResponseWriter, _ *http.Request) { text(w, http.StatusOK, "ok") })
	mux.HandleFunc("GET "+wire.PathReady, func(w http.ResponseWriter, _ *http.Request) {
		warnings, err := f.health()
		if err != nil {
			text(w, http.StatusServiceUnavailable, "not ready: "+err.Error())
			return
		}
		text(w, http.StatusOK, strings.Join(append([]string{"ok"}, warnings...), "\nwarning: "))
	})
	mux.Handle("GET "+wire.PathMetrics, promhttp.HandlerFor(f.metrics, promhttp.HandlerOpts{MaxRequestsInFlight: 4}))
	return mux
}

func text(w http.ResponseWriter, status int, line string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	fmt.Fprintln(w, line)
}
