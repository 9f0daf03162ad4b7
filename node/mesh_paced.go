package node

import (
	"net"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

const (
	paceBytes = 32 << 10 // each chunk of this size renews the write deadline

	longestWrite  = time.Minute     // for one chunk
	longestAnswer = 5 * time.Minute // long, because the receiver of a snapshot syncs it before it replies
)

// pacedConn limits a long message by its progress. Raft gives each message one deadline, for a state by its size. A
// slow link would miss that every time, and a receiver that stands still would hold a large state for hours. Not
// safe for concurrent use, except for Read and Close.
type pacedConn struct {
	net.Conn
	allowed time.Duration // the timeout that the last SetDeadline implied; 0: Write renews no deadline
}

func (c *pacedConn) SetDeadline(t time.Time) error {
	c.allowed = max(time.Until(t), 0)
	return c.Conn.SetDeadline(t)
}

func (c *pacedConn) SetWriteDeadline(t time.Time) error {
	c.allowed = 0
	return c.Conn.SetWriteDeadline(t)
}

func (c *pacedConn) Write(p []byte) (written int, err error) {
	if c.allowed == 0 {
		return c.Conn.Write(p)
	}
	for part := range slices.Chunk(p, paceBytes) {
		if err := c.Conn.SetWriteDeadline(time.Now().Add(min(c.allowed, longestWrite))); err != nil {
			return written, err
		}
		n, err := c.Conn.Write(part)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, c.Conn.SetReadDeadline(time.Now().Add(min(c.allowed, longestAnswer)))
}

// Dial implements raft.StreamLayer.
func (l *raftLayer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	conn, err := l.StreamLayer.Dial(to, timeout)
	if err != nil {
		return nil, err
	}
	return &pacedConn{Conn: conn}, nil
}
