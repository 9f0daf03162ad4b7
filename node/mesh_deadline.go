package node

import (
	"net"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/peer"
	"github.com/dcann/dcann/node/peerrpc"
)

const (
	chunkBytes = 32 << 10 // each chunk of this size renews the write deadline

	maxWriteTimeout = peerrpc.SnapshotStallTimeout // the longest wait for one chunk to be written
	// maxReplyTimeout caps the wait for a reply. It is long, because a node syncs a received snapshot to disk before it replies.
	maxReplyTimeout = 5 * time.Minute

	// Each chunk adds chunkTransit to the wait for the reply, because written bytes may still be in the buffers of a slow link.
	chunkTransit = 2 * time.Second
)

// progressConn is an outgoing Raft connection whose deadline is renewed as long as a write makes progress.
//
// Raft sets one deadline for a whole message. For a snapshot, that deadline grows with the snapshot's size. A single deadline has
// two drawbacks. On a slow link, every attempt times out. If the receiver stalls, a large snapshot blocks for hours. progressConn
// instead gives each chunk its own deadline, and caps that deadline.
//
// Only Read and Close are safe for concurrent use.
type progressConn struct {
	net.Conn
	// timeout is the duration that the last SetDeadline call allowed. If it is 0, Write does not renew the deadline.
	timeout time.Duration
	written int64 // bytes written since the last SetDeadline
}

// SetDeadline sets the deadline to t, and uses the time left until t as the timeout for each chunk.
func (c *progressConn) SetDeadline(t time.Time) error {
	c.timeout = max(time.Until(t), 0)
	c.written = 0

	// Raft allows more than raftTimeout only for a snapshot. It closes the connection after a snapshot, so the longer TCP user
	// timeout set here never needs to be reset.
	if c.timeout > raftTimeout {
		c.timeout = max(c.timeout, peerrpc.SnapshotStallTimeout)
		if err := peer.SetTCPUserTimeout(c.Conn, peerrpc.SnapshotStallTimeout); err != nil {
			return err
		}
	}
	return c.Conn.SetDeadline(t)
}

// SetWriteDeadline sets a fixed deadline, which Write does not renew.
func (c *progressConn) SetWriteDeadline(t time.Time) error {
	c.timeout = 0
	return c.Conn.SetWriteDeadline(t)
}

// Write writes p in chunks, each with a new deadline. Then it sets the read deadline for the reply.
func (c *progressConn) Write(p []byte) (written int, err error) {
	if c.timeout == 0 {
		return c.Conn.Write(p)
	}

	for part := range slices.Chunk(p, chunkBytes) {
		if err := c.Conn.SetWriteDeadline(time.Now().Add(min(c.timeout, maxWriteTimeout))); err != nil {
			return written, err
		}
		n, err := c.Conn.Write(part)
		written += n
		if err != nil {
			return written, err
		}
	}

	c.written += int64(written)
	transit := min(time.Duration(c.written/chunkBytes)*chunkTransit, maxWriteTimeout)
	return written, c.Conn.SetReadDeadline(time.Now().Add(min(c.timeout+transit, maxReplyTimeout)))
}

// Dial implements raft.StreamLayer.
func (l *raftLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	conn, err := l.StreamLayer.Dial(to, timeout)
	if err != nil {
		return nil, err
	}
	return &progressConn{Conn: conn}, nil
}
