package node

import (
	"cmp"
	"math"
	"time"
)

// periodsPerDeadline is how many periods of scrub-every fit into erase-within at least.
const periodsPerDeadline = 3

// scrubTimes returns the shortest and the longest time between two passes over the tables, and the deadline of an erasure. They
// depend on which of the two settings are given, so withDefaults fills in neither.
func (c Config) scrubTimes() (shortest, longest, deadline time.Duration) {
	if c.ScrubEvery != 0 && c.EraseWithin == 0 {
		period := min(c.ScrubEvery, math.MaxInt64/periodsPerDeadline)
		return period, period, max(DefaultEraseWithin, periodsPerDeadline*period)
	}

	deadline = cmp.Or(c.EraseWithin, DefaultEraseWithin)
	longest = deadline / periodsPerDeadline
	shortest = cmp.Or(c.ScrubEvery, min(DefaultScrubEvery, longest))
	return shortest, longest, deadline
}

func (c Config) validateScrub() error {
	if c.EraseWithin != 0 && c.EraseWithin/periodsPerDeadline < c.ScrubEvery {
		return invalid("the setting 'erase-within' is %v, and 'scrub-every' is %v: erasure takes up to three such periods, "+
			"so raise erase-within, or leave scrub-every out", c.EraseWithin, c.ScrubEvery)
	}
	return nil
}
