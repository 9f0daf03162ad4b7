package demo

import (
	"net"
	"runtime"
	"testing"
)

// Without reservations, 450 random picks among 12,000 ports would almost certainly contain a duplicate (in 3,999 of 4,000 runs).
func TestPickedAddressesAreUnique(t *testing.T) {
	picked := map[string]bool{}
	for range 45 {
		addresses, err := freeAddresses(10)
		if err != nil {
			t.Fatal(err)
		}

		for _, address := range addresses {
			if picked[address] {
				t.Fatalf("got %s twice", address)
			}
			picked[address] = true
		}
		runtime.GC() // reservations must survive a garbage collection
	}
}

func TestServerCanListenOnReservedAddress(t *testing.T) {
	addresses, err := freeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}

	listener, err := net.Listen("tcp", addresses[0])
	if err != nil {
		t.Fatal(err)
	}
	listener.Close()
}
