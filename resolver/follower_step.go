package resolver

import "time"

// stepSize is the number of leaves that a follower reads in one round trip. It follows the speed of the link: a step that times
// out delivers nothing, so repeating it unchanged would stall the follower for ever.
type stepSize int64

const (
	smallestStep = tileWidth
	largestStep  = 32 * tileWidth
)

// next returns the size that follows a step which took so long, and had this time limit.
func (s stepSize) next(took, limit time.Duration, failed bool) stepSize {
	switch {
	case took >= limit:
		return max(s/4, smallestStep)
	case took < limit/2 && !failed:
		return min(2*s, largestStep)
	}
	return s
}
