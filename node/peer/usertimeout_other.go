//go:build !linux

package peer

import (
	"net"
	"time"
)

// setUserTimeout does nothing on systems without TCP_USER_TIMEOUT. On those systems, a write during a network partition ends at
// Raft's or the caller's deadline, and TCP keep-alive ends idle connections.
func setUserTimeout(*net.TCPConn, time.Duration) error { return nil }
