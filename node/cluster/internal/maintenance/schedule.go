package maintenance

import (
	"math"
	"time"
)

// Schedule divides the time in which erased data must leave the files.
//
// An erasure waits for the next pass over the tables (at most a third of Deadline), for the end of that pass (a sixth), and for the
// snapshots from before that end (a third). In the Raft log it waits for a receiver of a snapshot (two thirds), and for the next
// rewrite (a sixth). The last sixth is slack.
type Schedule struct {
	Period        time.Duration // the shortest time between two passes, and the age from which Raft entries may go
	Deadline      time.Duration // at least three periods
	MaxPassPeriod time.Duration // the longest time between two passes; from Period to a third of Deadline
}

// bytesPerPeriod is the slowest pace of a pass. A state of up to this size is scrubbed in one go.
const bytesPerPeriod = 256 << 20

// tick is how often the Scrubber looks for work.
func (s Schedule) tick() time.Duration {
	return min(max(s.Period/20, 10*time.Millisecond), 10*time.Second)
}

// passPeriod returns the time from the start of one pass to that of the next.
func (s Schedule) passPeriod(stateBytes uint64) time.Duration {
	periods := time.Duration(stateBytes/bytesPerPeriod + 1)
	if periods > s.MaxPassPeriod/s.Period {
		return s.MaxPassPeriod
	}
	return periods * s.Period
}

// stepDelay returns how long after its start a pass goes on from a share of the tables.
func (s Schedule) stepDelay(stateBytes uint64, progress float64) time.Duration {
	if stateBytes < bytesPerPeriod {
		return 0
	}
	return time.Duration(progress * float64(s.passPeriod(stateBytes)/2))
}

// logRetention is the age from which a scrub removes a Raft entry. The margin lets a node start that was away for nearly a period.
func (s Schedule) logRetention() time.Duration { return s.Period + s.Period/10 }

// maxHold is how long an erasure waits for the reader of a snapshot, and for a receiver that needs the entries after it.
func (s Schedule) maxHold() time.Duration { return s.Deadline / 3 * 2 }

func (s Schedule) logRewriteInterval() time.Duration { return s.Period / 2 }

// minSnapshotLifetime is the time that a snapshot gets even beyond maxHold, or a node that is late could make none.
func (s Schedule) minSnapshotLifetime() time.Duration { return s.Deadline / 3 }

// maxClockDifference is how far a stored time may be in the future, because it is from another node's clock.
const maxClockDifference = time.Minute

// ageAt returns the age of a stored time. A time in the future is from a wrong clock. It counts as very old, so that it puts
// nothing off.
func ageAt(now, stored time.Time) time.Duration {
	age := now.Sub(stored)
	if age < -maxClockDifference {
		return math.MaxInt64
	}
	return max(age, 0)
}
