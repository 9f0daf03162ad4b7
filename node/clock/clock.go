// Package clock reads the clocks of this machine, and checks whether the wall clock can be trusted (see Monitor). The node reads
// the time through this package wherever a wrong clock could do harm, so that tests can inject wrong clocks.
package clock

import "time"

// Clocks are the clocks of one machine. All methods are safe for concurrent use.
type Clocks interface {
	// Now returns the wall clock, which an operator or NTP may step.
	Now() time.Time

	// SinceBoot returns the machine's uptime, including time spent suspended. Unlike the wall clock, the uptime cannot be set.
	SinceBoot() time.Duration

	// Boot returns the boot ID, or "" if the system has none. Values of SinceBoot are comparable as long as the boot ID stays the
	// same.
	Boot() string
}

var started = time.Now()

// SinceStart returns the monotonic time since this process started, excluding time spent suspended. Use it for deadlines that are
// stored as numbers, because the wall clock may be set back by years.
func SinceStart() time.Duration { return time.Since(started) }

// Machine implements Clocks with the real clocks of this machine.
type Machine struct{}

func (Machine) Now() time.Time { return time.Now() }
