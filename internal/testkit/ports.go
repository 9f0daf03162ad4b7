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

// The kit's ports lie below those of outgoing connections, so no connection takes one while its server is down.
// They also lie below those that dcann demo picks.
const firstPort, portCount = 10000, 10000

// Address returns a free TCP address on Loopback. Its port is reserved until t ends.
func Address(t testing.TB) string {
	t.Helper()
	return AddressOn(t, Loopback())
}

// AddressOn returns a free TCP address on host. Its port is reserved until t ends.
func AddressOn(t testing.TB, host string) string {
	t.Helper()
	return net.JoinHostPort(host, strconv.Itoa(reserveFor(t, host, 0)))
}

// Port returns a free TCP port of 127.0.0.1, which is reserved until t ends.
func Port(t testing.TB) string {
	t.Helper()
	return strconv.Itoa(BasePort(t, 0))
}

// BasePort returns a number whose sum with each offset is a free TCP port of 127.0.0.1. These ports are
// reserved until t ends.
func BasePort(t testing.TB, offsets ...int) int {
	t.Helper()
	return reserveFor(t, "127.0.0.1", offsets...)
}

// ReserveAddress is AddressOn for callers without a testing.TB. The port is reserved until the process ends.
func ReserveAddress(host string) (string, error) {
	port, _, err := reserve(host, 0)
	if err != nil {
		return "", err
	}
	return net.JoinHostPort(host, strconv.Itoa(port)), nil
}

// Loopback returns a random loopback address on Linux, where other programs hardly ever use the same one.
// Other systems have only 127.0.0.1.
func Loopback() string {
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

// A reservation holds the UDP ports that have the numbers of its TCP ports. A TCP server can start and restart
// beside it, but the kit in another process cannot reserve the same number. The system frees it when the process ends.
type reservation []net.PacketConn

// reserved keeps the sockets of all reservations from the garbage collector, which would close them.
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
	// A child that is forked meanwhile would keep the listener open until its exec. On macOS, net.Listen
	// takes this lock itself.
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
