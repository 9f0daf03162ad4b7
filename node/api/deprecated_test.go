package api

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// The deprecated MaxBatches still limits batches, ReadTimeout sets BodySilence, and MaxBatchTime sets BodyTimeout. If an
// old and a new setting are both given, the new one wins.
func TestDeprecatedSettingsStillApply(t *testing.T) {
	t.Parallel()
	c := Config{MaxBatches: 3, ReadTimeout: time.Second, MaxBatchTime: time.Minute}.withDefaults()
	batches := newLimits(c, newMetrics(prometheus.NewRegistry())).batches.Total
	if batches != 3 || c.BodySilence != time.Second || c.BodyTimeout != time.Minute {
		t.Errorf("%d batches, silence %s, time-out %s, want 3, 1s and 1m", batches, c.BodySilence, c.BodyTimeout)
	}
	if c := (Config{ReadTimeout: time.Second, BodySilence: time.Hour}).withDefaults(); c.BodySilence != time.Hour {
		t.Errorf("silence %s, want BodySilence to count before ReadTimeout", c.BodySilence)
	}
}
