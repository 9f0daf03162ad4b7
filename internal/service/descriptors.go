package node

import (
	"fmt"
	"math"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/registry/state"
)

// descriptors is how many files and connections the process may have open. The node divides them, so that
// clients always leave enough for its files and for connections to other nodes. An eighth stays for the Raft
// log, the connections of members and the operator.
type descriptors int

// minDescriptors is enough for a node even when clients and strangers take all that they can.
const minDescriptors = 512

// countDescriptors returns the limit of the system. The Go runtime has already raised it as far as the
// process may. The error's kind is Invalid.
func countDescriptors() (descriptors, error) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return 0, fmt.Errorf("ask how many files this process may open: %w", err)
	}
	if limit.Cur < minDescriptors-1 { // Go may leave it one below the hard limit
		return 0, invalid("this process may open %d files and connections: expected at least %d; raise the hard limit "+
			"(ulimit -Hn, or LimitNOFILE in the systemd unit)", limit.Cur, minDescriptors)
	}
	return descriptors(min(uint64(limit.Cur), math.MaxInt32)), nil
}

func (d descriptors) public() int    { return min(maxConnections, int(d/2)) }
func (d descriptors) state() int     { return min(state.DefaultOpenFiles, int(d/4)) }
func (d descriptors) strangers() int { return min(peer.DefaultMaxHandshakes, int(d/8)) }
