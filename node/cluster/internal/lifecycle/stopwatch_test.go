package lifecycle

import (
	"testing"
	"time"
)

// UpdateElapsed returns the sum of all intervals so far. A long gap means that the process was paused, so the interval from 1 to
// 100 adds only maxLap.
func TestStopwatchExcludesPauses(t *testing.T) {
	t.Parallel()
	var s Stopwatch
	began := time.Now()
	const maxLap = 2 // longer laps are capped at this
	for _, step := range []struct{ at, want time.Duration }{{0, 0}, {1, 1}, {100, 3}, {101, 4}} {
		if got := s.UpdateElapsed(began.Add(step.at), maxLap); got != step.want {
			t.Errorf("at %d: got %d, want %d", step.at, got, step.want)
		}
	}
}
