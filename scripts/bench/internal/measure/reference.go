package measure

import (
	"crypto/ed25519"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// The type reference measures the machine's speed during a load, by timing Ed25519 verifications. This yardstick is needed
// because different registry sizes are measured many minutes apart, and a virtual machine's speed changes in that time.
type reference struct {
	verifications int
	processor     time.Duration
}

var (
	referenceKey       = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	referenceMessage   = make([]byte, 1200) // about the size of a create operation
	referenceSignature = ed25519.Sign(referenceKey, referenceMessage)
)

// The method sample measures the CPU time of a few verifications, and adds the measurement to r. It takes less than a
// millisecond.
func (r *reference) sample() {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	const count = 8
	public := referenceKey.Public().(ed25519.PublicKey)
	began := threadTime()
	for range count {
		ed25519.Verify(public, referenceMessage, referenceSignature)
	}
	r.Add(reference{verifications: count, processor: threadTime() - began})
}

func (r *reference) Add(other reference) {
	r.verifications += other.verifications
	r.processor += other.processor
}

// MeanVerifyMicros returns the mean CPU time of one verification, in microseconds.
func (r *reference) MeanVerifyMicros() float64 {
	return float64(r.processor.Microseconds()) / float64(r.verifications)
}

func threadTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // it fails only for an unknown clock
	return time.Duration(t.Nano())
}
