//go:build !linux

package clock

import "time"

// SinceBoot implements Clocks. Outside Linux it counts from the start of the process, so its values cannot be compared
// across a restart.
func (Machine) SinceBoot() time.Duration { return SinceStart() }

// Boot implements Clocks. No boot ID is available outside Linux.
func (Machine) Boot() string { return "" }
