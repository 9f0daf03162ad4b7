package httpservice

import (
	"fmt"
	"math"
)

// MinDescriptors is enough for a node even when clients and strangers take all that they can.
const MinDescriptors = 512

// CountDescriptors returns how many files and connections the process may have open. The Go runtime has
// already raised the limit as far as it may. The error's kind is Invalid.
func CountDescriptors() (int, error) {
	limit, err := descriptorLimit()
	if err != nil {
		return 0, fmt.Errorf("cannot read this process's open file limit: %w", err)
	}
	if limit < MinDescriptors-1 { // Go may leave it one below the hard limit
		return 0, invalid("this process may open %d files and connections: expected at least %d; raise the hard limit "+
			"(ulimit -Hn, or LimitNOFILE in the systemd unit)", limit, MinDescriptors)
	}
	return int(min(limit, math.MaxInt32)), nil
}

// Places returns how many connections the public address gets of so many descriptors.
func Places(descriptors int) int { return min(MaxConnections, descriptors/2) }
