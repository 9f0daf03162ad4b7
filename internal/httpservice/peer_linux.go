package httpservice

import (
	"net"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/internal/fileowner"
)

// peerOf returns the user and the process that have connected to a socket, as keys and values.
func peerOf(c *net.UnixConn) []any {
	var peer *unix.Ucred
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { peer, _ = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	}
	if peer == nil {
		return []any{"from", "socket"}
	}
	return []any{"uid", peer.Uid, "user", fileowner.Name(int(peer.Uid)), "pid", peer.Pid}
}
