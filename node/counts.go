package node

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/internal/timeutil"
)

// countMetrics are about the registry's content. Each is absent until the node has counted: a partial count would look like
// a loss of records.
var countMetrics = []family{
	metricOf("dcann_passports", "Passports by status: active, deactivated, erased, or moved to another country.",
		prometheus.GaugeValue, emitPassports, "status"),
	metricOf("dcann_organisations", "Organisations by status: pending, active, suspended, revoked or deactivated.",
		prometheus.GaugeValue, emitOrganisations, "status"),
	metricOf("dcann_applications_waiting", "Applications that wait for a decision (dcann org queue).",
		prometheus.GaugeValue, emitApplications),
	metricOf("dcann_application_oldest_age_seconds", "How long the oldest application has waited; 0 if none waits.",
		prometheus.GaugeValue, emitOldestApplication),
}

func emitPassports(v scrape, emit func(float64, ...string)) {
	for status, n := range v.counts.Passports {
		emit(float64(n), string(status))
	}
}

func emitOrganisations(v scrape, emit func(float64, ...string)) {
	for status, n := range v.counts.Organisations {
		emit(float64(n), status)
	}
}

func emitApplications(v scrape, emit func(float64, ...string)) {
	if v.counts.Organisations != nil {
		emit(float64(v.counts.Applications))
	}
}

func emitOldestApplication(v scrape, emit func(float64, ...string)) {
	switch {
	case v.counts.Applications > 0:
		emit(max(0, time.Since(v.counts.OldestApplication.Time()).Seconds()))
	case v.counts.Organisations != nil:
		emit(0)
	}
}

const (
	countEvery      = time.Second      // while there is nothing to count
	countRetry      = 20 * time.Second // after an error
	countPauseRatio = 9                // of a pause to the step before it, so that counting takes a tenth of the time
)

// updateCounts keeps the counts of records up to date until ctx is done.
func (n *Node) updateCounts(ctx context.Context) {
	for {
		pause := countEvery
		n.withSession(func(s *session) { pause = n.countStep(s) })

		if !timeutil.Sleep(ctx, pause) {
			return
		}
	}
}

// countStep does one step of counting, and returns how long to pause.
func (n *Node) countStep(s *session) time.Duration {
	if s.store.DiskError() != nil || s.store.Damage() != nil { // the node reports both, and a step could block
		return countEvery
	}

	began := time.Now()
	more, err := s.store.UpdateCounts()
	switch {
	case err != nil:
		n.log.Warn("the metrics of passports and organisations are not updated, trying again", "error", err)
		return countRetry
	case more:
		return min(countPauseRatio*time.Since(began), countEvery)
	}
	return countEvery
}
