// Package timeutil provides cancellable sleeps, and measures the age of a cached value.
//
// To compute an age, the standard time package uses only the monotonic clock, which stops while the machine is suspended. The
// wall clock keeps running, but can be set back. So this package reads both clocks, and takes the greater age.
package timeutil

import "time"

// ElapsedBetween returns the time elapsed between two clock readings, including any time that the machine was suspended.
func ElapsedBetween(from, to time.Time) time.Duration {
	return max(to.Sub(from), to.Round(0).Sub(from))
}

// Since is like time.Since, but includes any time that the machine was suspended.
func Since(t time.Time) time.Duration { return ElapsedBetween(t, time.Now()) }

// IsDue reports whether the wall clock or the monotonic clock has reached deadline.
func IsDue(deadline time.Time) bool { return Since(deadline) >= 0 }
