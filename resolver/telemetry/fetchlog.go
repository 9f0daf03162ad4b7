// Package telemetry has the metrics of a server's resolver, and logs when its lookups in a country fail, and when they recover.
package telemetry

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

const (
	repeatAfter    = time.Minute // for the same kind of failure in one country
	shortestOutage = time.Second // one failing record among good ones must not log a recovery each time
)

// FetchLog takes the results of a resolver's fetches. It is safe for concurrent use.
type FetchLog struct {
	log   *slog.Logger
	cache resolver.Dir // has the evidence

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
	cause    string // of the first failure, whose own line the rate limit may have dropped
	logged   bool
}

// NewFetchLog returns a FetchLog for the resolver that keeps its evidence in cache.
func NewFetchLog(log *slog.Logger, cache resolver.Dir) *FetchLog {
	return &FetchLog{log: log, cache: cache, logged: map[failure]time.Time{}, outages: map[registry.Country]*outage{}}
}

// Observe takes the calls of resolver.Options.OnFetch.
func (l *FetchLog) Observe(country registry.Country, e *resolver.Error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if e == nil || e.Kind == resolver.Absent {
		l.recovered(country)
		return
	}

	o := l.outages[country]
	if o == nil {
		o = &outage{began: time.Now(), cause: errtext.ForOperator(e)}
		l.outages[country] = o
	}
	o.failures++

	if f := (failure{country, e.Kind, e.Lie != nil}); time.Since(l.logged[f]) > repeatAfter {
		l.logged[f] = time.Now()
		o.logged = true
		l.logFailure(country, e)
	}
}

func (l *FetchLog) recovered(country registry.Country) {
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

func (l *FetchLog) logFailure(country registry.Country, e *resolver.Error) {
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
	l.log.Log(context.Background(), level, message, append(args, "error", errtext.ForOperator(e))...)
}
