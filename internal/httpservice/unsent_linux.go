package httpservice

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// keepLittleUnsent is a net.ListenConfig.Control function that applies MaxUnsentBytes to the listening socket. Accepted
// connections inherit the limit. A kernel that lacks the socket option buffers more.
func keepLittleUnsent(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, MaxUnsentBytes)
	})
}
