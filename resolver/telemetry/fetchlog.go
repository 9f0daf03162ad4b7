// Package telemetry provides metrics for a server's resolver, and logs when its lookups in a country fail and recover.
package telemetry

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

const (
	repeatAfter = time.Minute // minimum interval between log lines for one kind of failure in one country
	// The end of an outage shorter than shortestOutage is logged only if one of its failures was logged. This prevents repeated
	// recovery messages when one record keeps failing while others succeed.
	shortestOutage = time.Second
)

// FetchLogger logs and counts the results of a resolver's fetches. It is safe for concurrent use.
type FetchLogger struct {
	counts *prometheus.CounterVec
	log    *slog.Logger
	cache  resolver.Dir // the directory that holds the evidence files

	mu      sync.Mutex
	logged  map[failure]time.Time
	outages map[registry.Country]*outage
}

type failure struct {
	country     registry.Country
	kind        resolver.Kind
	hasEvidence bool
}

type outage struct {
	began    time.Time
	failures int
	cause    string // the first error; kept because its log line may have been suppressed
	logged   bool
}

// NewFetchLogger returns a FetchLogger, and registers its metrics. The resolver.Dir argument is the directory in which the
// resolver keeps its evidence.
func NewFetchLogger(log *slog.Logger, cache resolver.Dir, metrics prometheus.Registerer) *FetchLogger {
	l := &FetchLogger{log: log, cache: cache, logged: map[failure]time.Time{}, outages: map[registry.Country]*outage{}}
	l.counts = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dcann_resolver_fetches_total",
		Help: "Times that a country was asked, by result: proved, unreachable, stale, unverifiable, lie or cache-failed."},
		[]string{"country", "result"})
	metrics.MustRegister(l.counts, prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "dcann_resolver_evidence",
		Help: "Files with evidence against a log."}, func() float64 { return float64(l.CountLogMisbehaviourFiles()) }))
	return l
}

// CountLogMisbehaviourFiles returns the number of evidence files against misbehaving logs. It ignores files with a dot in their
// name, such as temporary files.
func (l *FetchLogger) CountLogMisbehaviourFiles() int {
	all, _ := os.ReadDir(filepath.Join(string(l.cache), string(resolver.Evidence))) // the directory does not exist until a log misbehaves
	return len(slices.DeleteFunc(all, func(f os.DirEntry) bool { return strings.Contains(f.Name(), ".") }))
}

// ObserveFetch records the result of one fetch. Use it as resolver.Options.OnFetch.
func (l *FetchLogger) ObserveFetch(country registry.Country, fetchErr *resolver.Error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if fetchErr == nil || fetchErr.Kind == resolver.Absent { // a proof that the record does not exist is a success too
		l.counts.WithLabelValues(string(country), "proved").Inc()
		l.recovered(country)
		return
	}

	result := string(fetchErr.Kind)
	if fetchErr.Lie != nil {
		result = "lie"
	}
	l.counts.WithLabelValues(string(country), result).Inc()

	o := l.outages[country]
	if o == nil {
		o = &outage{began: time.Now(), cause: errtext.TextForOperator(fetchErr)}
		l.outages[country] = o
	}
	o.failures++

	if f := (failure{country, fetchErr.Kind, fetchErr.Lie != nil}); time.Since(l.logged[f]) > repeatAfter {
		l.logged[f] = time.Now()
		o.logged = true
		l.logFailure(country, fetchErr)
	}
}

func (l *FetchLogger) recovered(country registry.Country) {
	o := l.outages[country]
	if o == nil {
		return
	}

	delete(l.outages, country)
	if lasted := time.Since(o.began); o.logged || lasted >= shortestOutage {
		l.log.Info("lookups in a country have recovered", "country", country,
			"after", lasted.Round(time.Millisecond).String(), "failed_fetches", o.failures, "cause", o.cause)
	}
}

func (l *FetchLogger) logFailure(country registry.Country, e *resolver.Error) {
	level := slog.LevelWarn
	message := "a country gives no proved answer"
	args := []any{"country", country, "kind", string(e.Kind)}

	if e.Kind == resolver.CacheFailed {
		message = "the resolver's cache has failed"
		level = slog.LevelError
	}
	if e.Lie != nil {
		level = slog.LevelError
		args = append(args, "evidence", l.cache.Path(resolver.Evidence, resolver.EvidenceKey(e.Lie.Origin, e.Lie.Evidence.Claim)))
	}
	l.log.Log(context.Background(), level, message, append(args, "error", errtext.TextForOperator(e))...)
}
