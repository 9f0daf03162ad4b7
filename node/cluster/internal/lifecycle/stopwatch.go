package lifecycle

import "time"

// Stopwatch measures how long a polling loop has been waiting for something. It leaves out most of the time in which the
// whole process was paused (SIGSTOP, a suspended machine), so that a pause does not trigger a timeout.
//
// The zero value is a stopped watch. It is not safe for concurrent use.
type Stopwatch struct {
	lastLap time.Time
	elapsed time.Duration
}

// UpdateElapsed starts the watch if it is stopped, and returns the time since the watch started. Each interval between two calls
// adds at most maxIncrement to that time.
func (s *Stopwatch) UpdateElapsed(now time.Time, maxIncrement time.Duration) time.Duration {
	if s.Running() {
		s.elapsed += min(now.Sub(s.lastLap), maxIncrement)
	}
	s.lastLap = now
	return s.elapsed
}

// Running reports whether UpdateElapsed was called since the last Reset.
func (s *Stopwatch) Running() bool { return !s.lastLap.IsZero() }

// Reset stops the watch and sets it to zero.
func (s *Stopwatch) Reset() { *s = Stopwatch{} }
