package lifecycle

import (
	"testing"
	"time"
)

// The gap from 1 to 100 simulates a process pause, and must add only maxLap to the elapsed time.
func TestStopwatchExcludesPauses(t *testing.T) {
	t.Parallel()
	var s Stopwatch
	began := time.Now()
	const maxLap = 2
	for _, step := range []struct{ at, want time.Duration }{{0, 0}, {1, 1}, {100, 3}, {101, 4}} {
		if got := s.UpdateElapsed(began.Add(step.at), maxLap); got != step.want {
			t.Errorf("at %d: got %d, want %d", step.at, got, step.want)
		}
	}
}
