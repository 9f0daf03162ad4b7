package httpservice

import (
	"fmt"
	"math"
)

// MinOpenFileLimit is the lowest open file limit that a server accepts. It is enough for a node even if clients and
// unauthenticated peers both reach their connection limits.
const MinOpenFileLimit = 512

// OpenFileLimit returns how many files and connections the process may have open. The Go runtime has already raised the limit as
// far as possible. If the limit is too low, the error's kind is Invalid.
func OpenFileLimit() (int, error) {
	limit, err := descriptorLimit()
	if err != nil {
		return 0, fmt.Errorf("cannot read this process's open file limit: %w", err)
	}
	if limit < MinOpenFileLimit-1 { // Go may leave the soft limit one below the hard limit
		return 0, invalid("this process may open %d files and connections: expected at least %d; raise the hard limit "+
			"(ulimit -Hn, or LimitNOFILE in the systemd unit)", limit, MinOpenFileLimit)
	}
	return int(min(limit, math.MaxInt32)), nil
}

// ConnectionLimit returns the public listener's maximum number of connections, given the process's open file limit.
func ConnectionLimit(maxOpenFiles int) int { return min(MaxConnections, maxOpenFiles/2) }
