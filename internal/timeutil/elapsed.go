// Package timeutil sleeps until a context ends, and measures the age of a cached value.
//
// For an age, package time would use only the monotonic clock, which stops while the machine is suspended. The wall clock keeps
// running, but can be set back. So this package reads both, and takes the greater age.
package timeutil

import "time"

// Between returns the time from one reading of the clock to another, including any suspend.
func Between(from, to time.Time) time.Duration {
	return max(to.Sub(from), to.Round(0).Sub(from))
}

// Since is time.Since, including any suspend.
func Since(t time.Time) time.Duration { return Between(t, time.Now()) }

// Reached reports whether either clock has reached t.
func Reached(t time.Time) bool { return Since(t) >= 0 }
