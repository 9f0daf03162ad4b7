package demo

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// These ports are below Linux's default ephemeral range, so no outgoing connection takes a node's port while the node restarts.
const (
	firstPort = 20000
	portCount = 12000
)

// The variable "reservations" holds the sockets that the function reserve has opened, so that the garbage collector does not
// close them.
var reservations sync.Map

// freeAddresses returns n unused loopback addresses, which stay reserved until the process exits.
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

// The function reserve checks that a TCP address is free, and binds the UDP port with the same number as a lock. A server can
// still listen on the TCP port. The lock keeps other demos from picking the address while that server is not running.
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
