package node

import (
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// The record count metrics appear only after the first count has finished. Time is virtual, so the test can check the exact age
// of that count.
func TestMetricsIncludeNumberOfRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		samples := func(counts state.RecordCounts) map[string]float64 {
			return samplesOf(t, func(out metric.SampleWriter) { countMetrics(out, counts) })
		}
		if got := samples(state.RecordCounts{}); len(got) > 0 {
			t.Errorf("before anything is counted, there are samples: %v", got)
		}

		got := samples(state.RecordCounts{
			Passports: map[registry.Status]int64{registry.Active: 7}, Organisations: map[string]int64{"pending": 2},
			Applications: 3, OldestApplication: registry.Millis(time.Now().Add(-time.Hour).UnixMilli()),
		})

		want := map[string]float64{
			"dcann_passports active":               7,
			"dcann_organisations pending":          2,
			"dcann_applications_waiting":           3,
			"dcann_application_oldest_age_seconds": 3600,
		}
		if !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
