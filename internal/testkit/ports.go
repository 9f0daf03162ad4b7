package testkit

import (
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"strconv"
	"sync"
	"syscall"
	"testing"
)

// Test ports lie below the ephemeral range, so that no outgoing connection takes a port while its server is down. They also lie
// below the ports that "dcann demo" picks.
const firstPort, portCount = 10000, 10000

// FreeAddress returns a free TCP address on RandomLoopbackIP. Its port is reserved until t ends.
func FreeAddress(t testing.TB) string {
	t.Helper()
	return FreeAddressOn(t, RandomLoopbackIP())
}

// FreeAddressOn returns a free TCP address on host. Its port is reserved until t ends.
func FreeAddressOn(t testing.TB, host string) string {
	t.Helper()
	return net.JoinHostPort(host, strconv.Itoa(reserveFor(t, host, 0)))
}

// FreePort returns a free TCP port on 127.0.0.1, which is reserved until t ends.
func FreePort(t testing.TB) string {
	t.Helper()
	return strconv.Itoa(FreeBasePort(t, 0))
}

// FreeBasePort returns a base such that base+offset is a free TCP port on 127.0.0.1 for each offset. These ports are reserved
// until t ends.
func FreeBasePort(t testing.TB, portOffsets ...int) int {
	t.Helper()
	return reserveFor(t, "127.0.0.1", portOffsets...)
}

// ReserveAddress is like FreeAddressOn, for callers without a testing.TB. The port is reserved until the process exits.
func ReserveAddress(host string) (string, error) {
	port, _, err := reserve(host, 0)
	if err != nil {
		return "", err
	}
	return net.JoinHostPort(host, strconv.Itoa(port)), nil
}

// RandomLoopbackIP returns a random loopback address on Linux, which other programs are unlikely to use. On other systems it
// returns 127.0.0.1.
func RandomLoopbackIP() string {
	if runtime.GOOS != "linux" {
		return "127.0.0.1"
	}
	return fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(254), rand.IntN(256), 1+rand.IntN(254))
}

func reserveFor(t testing.TB, host string, offsets ...int) int {
	t.Helper()
	base, held, err := reserve(host, offsets...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(held.release)
	return base
}

// A reservation claims TCP port numbers by binding the UDP ports with the same numbers. A TCP server can still start and restart
// on such a port, but testkit in another process cannot reserve the port. The OS releases the reservation when the process exits.
type reservation []net.PacketConn

// The variable reserved keeps the sockets of all reservations reachable, so that the garbage collector does not close them.
var reserved sync.Map

func reserve(host string, offsets ...int) (base int, held reservation, err error) {
	for range 1000 {
		base = firstPort + rand.IntN(portCount)
		held, err = reserveAt(host, base, offsets)
		if err == nil {
			return base, held, nil
		}
	}
	return 0, nil, fmt.Errorf("find a free port on %s: %w", host, err)
}

func reserveAt(host string, base int, offsets []int) (held reservation, err error) {
	for _, offset := range offsets {
		port := strconv.Itoa(base + offset)
		socket, err := net.ListenPacket("udp", "127.0.0.1:"+port)
		if err == nil {
			reserved.Store(socket, nil)
			held = append(held, socket)
			err = canListen(net.JoinHostPort(host, port))
		}
		if err != nil {
			held.release()
			return nil, err
		}
	}
	return held, nil
}

func (r reservation) release() {
	for _, socket := range r {
		reserved.Delete(socket)
		socket.Close()
	}
}

func canListen(address string) error {
	// Prevent forks while the listener is open, because a forked child would keep the port in use until it calls exec. On macOS,
	// net.Listen takes ForkLock itself.
	if runtime.GOOS != "darwin" {
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	return l.Close()
}
