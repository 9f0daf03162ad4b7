//go:build !linux

package httpservice

import "net"

// peerOf cannot name the user at the other end of a socket on these systems.
func peerOf(*net.UnixConn) []any { return []any{"from", "socket"} }
