package resolver

import "time"

// stepSize is the number of leaves that a follower reads in one round trip. The size adapts to the speed of the network link. A
// step that times out delivers nothing, so retrying with the same size would stall the follower forever.
type stepSize int64

const (
	smallestStep = tileWidth
	largestStep  = 32 * tileWidth
)

// next returns the size of the next step, given how long the last step took, its time limit, and whether it failed.
func (s stepSize) next(took, limit time.Duration, failed bool) stepSize {
	switch {
	case took >= limit:
		return max(s/4, smallestStep)
	case took < limit/2 && !failed:
		return min(2*s, largestStep)
	}
	return s
}
