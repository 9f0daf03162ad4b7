package cluster

import (
	"sync/atomic"
	"time"
)

// steadyClock has the clocks of a machine whose wall clock nobody sets. It follows the clock of a bubble. Outside of
// one, it ignores the host of a virtual machine, which sets the wall clock after a pause.
type steadyClock struct{}

var processStart = time.Now()

func (steadyClock) Now() time.Time             { return processStart.Add(time.Since(processStart)).Round(0) }
func (c steadyClock) SinceBoot() time.Duration { return time.Duration(c.Now().UnixNano()) }
func (steadyClock) Boot() string               { return "first" }

// fakeClock has the clocks of a machine that a test sets, suspends and boots.
type fakeClock struct {
	machine steadyClock
	ahead   atomic.Int64 // ns by which the wall clock was put forward
	asleep  atomic.Int64 // ns of suspension: the wall clock and the time since boot went on
	boots   atomic.Int64 // number of boots since the test began
}

func (c *fakeClock) Now() time.Time {
	return c.machine.Now().Add(time.Duration(c.ahead.Load() + c.asleep.Load()))
}

func (c *fakeClock) SinceBoot() time.Duration {
	return c.machine.SinceBoot() + time.Duration(c.asleep.Load())
}

// Boot returns another value after each boot.
func (c *fakeClock) Boot() string { return time.Duration(c.boots.Load()).String() }

// clockAheadBy returns clocks of which the wall clock was never right.
func clockAheadBy(ahead time.Duration) *fakeClock {
	c := new(fakeClock)
	c.ahead.Store(int64(ahead))
	return c
}
