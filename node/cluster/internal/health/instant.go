package health

import "time"

// ClockReading is one moment, read from both clocks of this machine. Neither clock alone measures elapsed time safely: the
// monotonic clock stops while the machine is suspended, and the wall clock can be set.
type ClockReading struct {
	Monotonic time.Duration // time since Clocks.MonotonicBase; may be negative
	Wall      time.Time
}

// WallMinusMonotonic returns the wall clock minus the monotonic clock. It is constant until the wall clock is set or the machine is
// suspended.
func (i ClockReading) WallMinusMonotonic() time.Duration {
	return time.Duration(i.Wall.UnixNano()) - i.Monotonic
}

// Since returns the time elapsed from an earlier reading to this one. It uses the monotonic clock or the wall clock, whichever
// has advanced more. If the wall clock was set forward, the result is too long. That errs on the safe side, because data then
// seems older than it is.
func (i ClockReading) Since(earlier ClockReading) time.Duration {
	return max(i.Monotonic-earlier.Monotonic, i.Wall.Sub(earlier.Wall), 0)
}

// Minus returns the moment d before i.
func (i ClockReading) Minus(d time.Duration) ClockReading {
	return ClockReading{Monotonic: i.Monotonic - d, Wall: i.Wall.Add(-d)}
}
