package demo

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// By default, Linux does not give these ports to outgoing connections. So a node that restarts finds its address still free.
const (
	firstPort = 20000
	portCount = 12000
)

// reservations keeps the sockets of reserve from the garbage collector, which would close them.
var reservations sync.Map

// freeAddresses returns n unused addresses of this machine, which are reserved until the process ends.
func freeAddresses(n int) (list []string, err error) {
	const tries = 1000
	for range tries {
		if len(list) == n {
			return list, nil
		}

		address := fmt.Sprintf("127.0.0.1:%d", firstPort+rand.IntN(portCount))
		err = reserve(address)
		if err == nil {
			list = append(list, address)
		}
	}
	return nil, fmt.Errorf("no free port between %d and %d in %d tries: %w", firstPort, firstPort+portCount, tries, err)
}

// reserve checks that a TCP address is free, and holds the UDP port of the same number. A server can start and restart beside
// that, but no demo picks the address again while its server is down or has yet to start.
func reserve(address string) error {
	socket, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}

	listener, err := net.Listen("tcp", address)
	if err != nil {
		socket.Close()
		return err
	}

	reservations.Store(socket, nil)
	return listener.Close()
}
