package httpservice

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// keepLittleUnsent is a net.ListenConfig.Control that sets the limit MostUnsent on the listening socket.
// Accepted connections inherit it. A kernel without this option buffers more.
func keepLittleUnsent(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, MostUnsent)
	})
}
