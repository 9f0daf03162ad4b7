package maintenance

import (
	"math"
	"time"
)

// ScrubSchedule divides the erasure deadline among the stages of an erasure scrub. Each stage may take the fraction of Deadline
// that is given in parentheses:
//   - In the state's tables, an erasure waits for the next pass to start (1/3), for that pass to end (1/6), and for older
//     snapshots to be released (1/3).
//   - In the Raft log, an erasure waits for snapshot receivers to catch up (2/3), and for the next rewrite (1/6).
//
// In both cases, the remaining 1/6 is slack.
type ScrubSchedule struct {
	// Period is the minimum time between scrub passes over the state's tables. The scrub keeps Raft entries at least this long.
	Period time.Duration
	// Deadline is the time within which erased data must be gone. It is at least three times Period.
	Deadline time.Duration
	// MaxPassPeriod is the maximum time between passes. It lies between Period and a third of Deadline.
	MaxPassPeriod time.Duration
}

// The time between passes grows by one Period for each bytesPerPeriod of state. If the state is smaller than bytesPerPeriod, a
// pass does not pause between its steps.
const bytesPerPeriod = 256 << 20

// The method tick returns how often the Scrubber looks for work.
func (s ScrubSchedule) tick() time.Duration {
	return min(max(s.Period/20, 10*time.Millisecond), 10*time.Second)
}

// passPeriod returns the time between the starts of two consecutive passes over a state of this size.
func (s ScrubSchedule) passPeriod(stateBytes uint64) time.Duration {
	periods := time.Duration(stateBytes/bytesPerPeriod + 1)
	if periods > s.MaxPassPeriod/s.Period {
		return s.MaxPassPeriod
	}
	return periods * s.Period
}

// stepDelay returns how long after the start of a pass its next step may run. progress is the fraction of the pass that is done.
func (s ScrubSchedule) stepDelay(stateBytes uint64, progress float64) time.Duration {
	if stateBytes < bytesPerPeriod {
		return 0
	}
	return time.Duration(progress * float64(s.passPeriod(stateBytes)/2))
}

// logRetention is the age at which a Raft entry may be scrubbed. It is one Period plus 10%, so that a node that was offline for
// one Period has time to start up and fetch the entry.
func (s ScrubSchedule) logRetention() time.Duration { return s.Period + s.Period/10 }

// maxHold is the longest time that a snapshot may delay an erasure. The delay lasts while the snapshot is being read, and while
// its receiver needs the Raft entries that follow the snapshot.
func (s ScrubSchedule) maxHold() time.Duration { return s.Deadline / 3 * 2 }

func (s ScrubSchedule) logRewriteInterval() time.Duration { return s.Period / 2 }

// minSnapshotLifetime is the minimum age at which a snapshot may be removed, even if an erasure has already waited for maxHold.
// Without this minimum, a node with an overdue erasure would remove every new snapshot before it could be used.
func (s ScrubSchedule) minSnapshotLifetime() time.Duration { return s.Deadline / 3 }

// maxClockDifference is how far in the future a stored time may plausibly be, since it may come from another node's clock.
const maxClockDifference = time.Minute

// ageAt returns the age of a stored time. A time more than maxClockDifference in the future comes from a wrong clock, and is
// treated as very old so that it cannot postpone any work.
func ageAt(now, stored time.Time) time.Duration {
	age := now.Sub(stored)
	if age < -maxClockDifference {
		return math.MaxInt64
	}
	return max(age, 0)
}
