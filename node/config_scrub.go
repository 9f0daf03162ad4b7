package node

import (
	"cmp"
	"math"
	"time"
)

// periodsPerDeadline is the minimum ratio of erase-within to scrub-every.
const periodsPerDeadline = 3

// scrubTimes returns the minimum and maximum interval between two erasure scrubs, and the erasure deadline. The results depend on
// whether ScrubEvery and EraseWithin are set, so withDefaults must leave both fields alone.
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
