//go:build !linux

package peer

import (
	"net"
	"time"
)

// setUserTimeout does nothing on systems without TCP_USER_TIMEOUT. There, a write during a network partition ends at the
// deadline of Raft or of the caller, and TCP keep-alive ends idle connections.
func setUserTimeout(*net.TCPConn, time.Duration) error { return nil }
