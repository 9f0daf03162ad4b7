package history

import (
	"fmt"
	"time"

	"github.com/dcann/dcann/registry"
)

// maxClockOffset is the maximum clock error of a node that proposes an operation.
const maxClockOffset = 5 * time.Second

// CheckRegistryTime reports whether an acknowledged operation has a valid registry time. A valid time is a reading of the
// leader's clock between the operation's first submission and its first acknowledgement. runStart is when the run began, by the
// wall clock of the clients' machine. That wall clock is assumed to be correct.
func (s *PassportHistory) CheckRegistryTime(op registry.OpID, registryTime registry.Millis, runStart time.Time) (Violation, bool) {
	first := UnknownReturnTime
	last := UnknownReturnTime
	for _, e := range s.Events {
		if e.Action != Submit || e.Op != op {
			continue
		}
		first = min(first, e.Call+e.Skew)
		if e.Outcome == OK {
			last = min(last, e.Return+e.Skew)
		}
	}
	if last == UnknownReturnTime {
		return Violation{}, true // never acknowledged
	}

	took := registryTime.Time().Sub(runStart)
	if took >= (first-maxClockOffset).Truncate(time.Millisecond) && took <= last+maxClockOffset {
		return Violation{}, true
	}
	return Violation{WrongTime, s.ID, fmt.Sprintf("operation %s was submitted at %v and acknowledged at %v; its registry time is %v: expected at most %v off",
		op, first, last, took, maxClockOffset)}, false
}
