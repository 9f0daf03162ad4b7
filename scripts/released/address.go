package released

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

var addresses sync.Map

// FreeAddress returns an address on host at which a program can listen, and never the same one twice. The port is below
// those of outgoing connections, so a server finds it free at its start and at each restart.
func FreeAddress(host string) (string, error) {
	for range 1000 {
		address := fmt.Sprintf("%s:%d", host, 10000+rand.IntN(10000))
		if _, taken := addresses.LoadOrStore(address, true); taken {
			continue
		}
		if l, err := net.Listen("tcp", address); err == nil {
			return address, l.Close()
		}
	}
	return "", fmt.Errorf("%s has no free port", host)
}
