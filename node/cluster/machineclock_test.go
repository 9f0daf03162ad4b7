package cluster

import (
	"sync/atomic"
	"time"
)

// ownClock has the clocks of a machine whose wall clock nobody sets. It follows the clock of a bubble. Outside of
// one, it ignores the host of a virtual machine, which sets the wall clock after a pause.
type ownClock struct{}

var processStart = time.Now()

func (ownClock) Now() time.Time             { return processStart.Add(time.Since(processStart)).Round(0) }
func (c ownClock) SinceBoot() time.Duration { return time.Duration(c.Now().UnixNano()) }
func (ownClock) Boot() string               { return "first" }

// setClock has the clocks of a machine that a test sets, suspends and boots.
type setClock struct {
	machine ownClock
	ahead   atomic.Int64 // ns by which the wall clock was put forward
	asleep  atomic.Int64 // ns of suspension: the wall clock and the time since boot went on
	boots   atomic.Int64 // number of boots since the test began
}

func (c *setClock) Now() time.Time {
	return c.machine.Now().Add(time.Duration(c.ahead.Load() + c.asleep.Load()))
}

func (c *setClock) SinceBoot() time.Duration {
	return c.machine.SinceBoot() + time.Duration(c.asleep.Load())
}

// Boot returns another value after each boot.
func (c *setClock) Boot() string { return time.Duration(c.boots.Load()).String() }

// wrongBy returns clocks of which the wall clock was never right.
func wrongBy(ahead time.Duration) *setClock {
	c := new(setClock)
	c.ahead.Store(int64(ahead))
	return c
}
