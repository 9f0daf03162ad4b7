package cluster

import (
	"sync/atomic"
	"time"
)

// steadyClock is a machine clock that never jumps. Inside a synctest bubble it follows virtual time. Outside, it
// follows the monotonic clock, so that a step of the real wall clock does not disturb a test.
type steadyClock struct{}

var processStart = time.Now()

func (steadyClock) Now() time.Time             { return processStart.Add(time.Since(processStart)).Round(0) }
func (c steadyClock) SinceBoot() time.Duration { return time.Duration(c.Now().UnixNano()) }
func (steadyClock) Boot() string               { return "first" }

// fakeClock is a machine clock on which a test simulates clock steps, suspensions and reboots.
type fakeClock struct {
	machine steadyClock
	ahead   atomic.Int64 // nanoseconds by which the wall clock is ahead
	asleep  atomic.Int64 // nanoseconds added to both Now and SinceBoot: a suspend, or a VM pause if negative
	boots   atomic.Int64 // number of boots since the test began
}

func (c *fakeClock) Now() time.Time {
	return c.machine.Now().Add(time.Duration(c.ahead.Load() + c.asleep.Load()))
}

func (c *fakeClock) SinceBoot() time.Duration {
	return c.machine.SinceBoot() + time.Duration(c.asleep.Load())
}

// Boot returns an ID that changes with each boot.
func (c *fakeClock) Boot() string { return time.Duration(c.boots.Load()).String() }

// clockAheadBy returns a clock that has been ahead by the given duration since boot.
func clockAheadBy(ahead time.Duration) *fakeClock {
	c := new(fakeClock)
	c.ahead.Store(int64(ahead))
	return c
}
