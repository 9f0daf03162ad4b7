package node

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/node/state"
)

// countMetrics reports the numbers of passports, organisations and applications. Each metric is omitted until the node has
// finished counting, because a partial count would look like a loss of records.
func countMetrics(out metric.SampleWriter, counts state.RecordCounts) {
	for status, n := range counts.Passports {
		out.Gauge("dcann_passports", "Passports by status: active, deactivated, erased, or moved to another country.",
			float64(n), "status", string(status))
	}
	if counts.Organisations == nil {
		return
	}

	for status, n := range counts.Organisations {
		out.Gauge("dcann_organisations", "Organisations by status: pending, active, suspended, revoked or deactivated.",
			float64(n), "status", status)
	}

	var waited float64
	if counts.Applications > 0 {
		waited = max(0, time.Since(counts.OldestApplication.Time()).Seconds())
	}
	out.Gauge("dcann_applications_waiting", "Applications that wait for a decision (dcann org queue).",
		float64(counts.Applications))
	out.Gauge("dcann_application_oldest_age_seconds", "How long the oldest application has waited; 0 if none waits.", waited)
}

const (
	countEvery = time.Second      // poll interval while the counts are up to date
	countRetry = 20 * time.Second // delay after an error
	// countPauseRatio is the ratio of pause time to work time while records are counted. With 9, counting runs a tenth of the
	// time.
	countPauseRatio = 9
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
	if s.store.DiskError() != nil || s.store.CorruptionError() != nil { // counting could block; other code reports these errors
		return countEvery
	}

	began := time.Now()
	more, err := s.store.UpdateRecordCounts()
	switch {
	case err != nil:
		n.log.Warn("the metrics of passports and organisations are not updated, trying again", "error", err)
		return countRetry
	case more:
		return min(countPauseRatio*time.Since(began), countEvery)
	}
	return countEvery
}
