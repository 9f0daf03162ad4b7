package health

import (
	"slices"
	"time"

	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/cluster/internal/report"
)

// maxClockStep is how far this node's clock may be stepped before the stored reports are ignored. Each stored report holds the
// offset between the sender's clock and this node's clock, and a larger step makes that offset wrong.
const maxClockStep = clock.MaxOffset / 10

// offsetFromMajority returns how far this node's clock is ahead of the median of all voters' clocks. The median includes this
// node's own clock. The second result is false if less than a majority of the voters has a usable report.
//
// The map "reports" holds the status report that each voter last sent to this node. The argument "skew" is this node's wall clock
// minus its monotonic clock. That difference changes only when the wall clock is set or the machine is suspended.
func offsetFromMajority(
	self string, voters []string, reports map[string]report.ReceivedReport, skew time.Duration, now time.Time,
) (ahead time.Duration, known bool) {
	offsets := make([]time.Duration, 0, len(voters))
	for _, name := range voters {
		if name == self {
			offsets = append(offsets, 0)
			continue
		}

		r, ok := reports[name]
		recent := ok && now.Sub(r.At) <= report.MaxAge
		clockWasSet := (skew - r.Skew).Abs() > maxClockStep
		if recent && !clockWasSet {
			offsets = append(offsets, r.ClockAhead)
		}
	}

	if len(offsets) < len(voters)/2+1 {
		return 0, false
	}
	// Each offset is another node's clock minus this node's clock, so invert the sign.
	return -Median(offsets), true
}

// Median returns the median of offsets, which must not be empty. It sorts the slice.
func Median(offsets []time.Duration) time.Duration {
	slices.Sort(offsets)
	lower := offsets[(len(offsets)-1)/2]
	upper := offsets[len(offsets)/2]
	return (lower + upper) / 2
}
