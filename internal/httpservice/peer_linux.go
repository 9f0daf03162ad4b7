package httpservice

import (
	"net"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/internal/fileowner"
)

// peerOf returns log attributes with the user and the process at the other end of a unix socket.
func peerOf(c *net.UnixConn) []any {
	var peer *unix.Ucred
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { peer, _ = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	}
	if peer == nil {
		return []any{"from", "socket"}
	}
	return []any{"uid", peer.Uid, "user", fileowner.UserName(int(peer.Uid)), "pid", peer.Pid}
}
