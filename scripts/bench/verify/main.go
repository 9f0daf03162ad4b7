// Command verify prints how much processor time one Ed25519 verification by the standard library takes, in
// microseconds. The benchmark uses it as a unit, because it follows the speed of the machine: DESIGN 15 gives
// the cost of a signed write as a multiple of it.
package main

import (
	"crypto/ed25519"
	"fmt"
	"os"
	"syscall"
	"time"
)

// messageSize is about the size of a passport's first operation, in bytes.
const messageSize = 1200

func main() {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		fail(err)
	}
	message := make([]byte, messageSize)
	signature := ed25519.Sign(private, message)

	n := 0
	before := processorTime()
	for start := time.Now(); time.Since(start) < time.Second; n++ {
		if !ed25519.Verify(public, message, signature) {
			fail(fmt.Errorf("a good signature was refused"))
		}
	}
	fmt.Printf("%.1f\n", float64((processorTime()-before).Nanoseconds())/float64(n)/1e3)
}

func processorTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		fail(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "verify:", err)
	os.Exit(1)
}
