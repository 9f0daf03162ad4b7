package httpservice

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// MaxUnsentBytes limits how much unsent data the kernel buffers for each connection. By default the kernel buffers several MB, so
// the server would render that much output even for a client that reads nothing.
const MaxUnsentBytes = 128 << 10

// Listen opens a listener. Only a TestMain may replace this variable, and it must then replace outbound.Dial too.
var Listen = (*net.ListenConfig).Listen

// ListenTCP opens a listener without limits.
func ListenTCP(address string) (net.Listener, error) {
	return Listen(new(net.ListenConfig), context.Background(), "tcp", address)
}

// ListenHTTP opens the public listener, which keeps at most maxConns connections open.
func ListenHTTP(c Config, maxConns int) (*LimitedListener, error) {
	listen := net.ListenConfig{Control: keepLittleUnsent}
	listen.SetMultipathTCP(false) // accepted MPTCP connections do not inherit MaxUnsentBytes
	l, err := Listen(&listen, context.Background(), "tcp", c.HTTP)
	if err != nil {
		return nil, ClassifyOpenError("http "+c.HTTP, fmt.Errorf("http %s: %w", c.HTTP, err))
	}
	return limitConnections(l, maxConns, func(a netip.Addr) bool {
		return a.IsLoopback() && !c.LimitLoopback ||
			slices.ContainsFunc(c.TrustedProxies, func(p netip.Prefix) bool { return p.Contains(a) })
	}), nil
}

// AdminSocketDisabled is the admin address that disables the admin socket.
const AdminSocketDisabled = "off"

// MaxSocketPathLength is the maximum length of a unix socket's path on the most restrictive of the usual systems.
const MaxSocketPathLength = 103

// ListenAdmin opens the admin socket, or returns nil if it is disabled. It replaces a stale socket file. If another process is
// listening there, the error is ErrAddressInUse.
func ListenAdmin(address string) (net.Listener, error) {
	if address == AdminSocketDisabled {
		return nil, nil
	}
	path, ok := strings.CutPrefix(address, "unix:")
	if !ok {
		l, err := ListenTCP(address)
		if err != nil {
			return nil, ClassifyOpenError("admin "+address, fmt.Errorf("admin %s: %w", address, err))
		}
		return l, nil
	}

	if info, err := os.Stat(filepath.Dir(path)); err == nil && info.Mode().Perm()&0o002 != 0 && info.Mode()&os.ModeSticky == 0 {
		return nil, invalid("cannot listen on the admin socket %s: its directory has mode %04o, "+
			"so every user can replace the socket: expected 0755 or less (chmod o-w %s)",
			address, info.Mode().Perm(), filepath.Dir(path))
	}

	if info, err := os.Lstat(path); err == nil && info.Mode()&os.ModeSocket != 0 {
		if c, err := net.Dial("unix", path); err == nil {
			c.Close()
			return nil, ClassifyOpenError("admin "+address, syscall.EADDRINUSE)
		}
		if err := os.Remove(path); err != nil {
			return nil, fmt.Errorf("admin listener: %w", err)
		}
	}

	l, err := Listen(new(net.ListenConfig), context.Background(), "unix", path)
	if err != nil {
		return nil, fmt.Errorf("admin listener: %w", err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		l.Close()
		return nil, fmt.Errorf("admin listener: %w", err)
	}
	return l, nil
}
