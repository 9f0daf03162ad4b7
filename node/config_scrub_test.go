package node

import (
	"math"
	"strings"
	"testing"
	"time"
)

// Each row gives the settings scrub-every and erase-within (0 if unset), and the two intervals and the deadline that result. The
// deadline, EraseWithin, must be at least three times each interval.
func TestErasureScrubIntervalsAreDerivedFromSettings(t *testing.T) {
	const hour, day = time.Hour, 24 * time.Hour
	for _, tt := range []struct {
		every, within time.Duration
		want          [3]time.Duration // ScrubEvery, RewriteEvery and EraseWithin of the cluster
	}{
		// The defaults are an hour and a week. A third of a week is 56 hours.
		{0, 0, [3]time.Duration{hour, 56 * hour, 7 * day}},
		// If only scrub-every is set, it is also the rewrite interval.
		{hour, 0, [3]time.Duration{hour, hour, 7 * day}},
		// A long interval extends the default deadline to three intervals.
		{30 * day, 0, [3]time.Duration{30 * day, 30 * day, 90 * day}},
		// A short deadline shortens both intervals to a third of the deadline.
		{0, hour, [3]time.Duration{hour / 3, hour / 3, hour}},
		// If both are set, the rewrite interval is a third of the deadline.
		{2 * hour, 3 * day, [3]time.Duration{2 * hour, day, 3 * day}},
		// The largest interval is capped, so that tripling it does not overflow.
		{math.MaxInt64, 0, [3]time.Duration{math.MaxInt64 / 3, math.MaxInt64 / 3, math.MaxInt64 - 1}},
	} {
		config := Config{Data: "data", ScrubEvery: tt.every, EraseWithin: tt.within}.withDefaults()
		c := config.cluster(nil)
		got := [3]time.Duration{c.ScrubEvery, c.RewriteEvery, c.EraseWithin}
		if got != tt.want || config.validateScrub() != nil || c.Validate() != nil {
			t.Errorf("scrub-every %v, erase-within %v: got %v, %v, %v, want %v",
				tt.every, tt.within, got, config.validateScrub(), c.Validate(), tt.want)
		}
	}

	err := Config{Data: "data", ScrubEvery: hour, EraseWithin: 2 * hour}.Validate()
	if err == nil || !strings.Contains(err.Error(), "'scrub-every' is 1h") {
		t.Errorf("a deadline of two periods: got %v, want an error that names both settings", err)
	}
}
