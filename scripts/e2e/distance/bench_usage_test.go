//go:build e2e && linux

package distance_test

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/scripts/e2e/distance"
)

// cpuSeconds returns the CPU time that these servers have used since they started. The tick counts in /proc would be too coarse.
func (b *bench) cpuSeconds(servers ...*distance.Server) (sum float64) {
	for _, server := range servers {
		clock := ^server.Pid()<<3 | 2 // the clock ID, as clock_getcpuclockid(3) computes it
		var used unix.Timespec
		b.Must(unix.ClockGettime(int32(clock), &used))
		sum += time.Duration(used.Nano()).Seconds()
	}
	return sum
}

// peakMiB returns a server's peak resident memory.
func (b *bench) peakMiB(server *distance.Server) float64 {
	peak, err := server.PeakMemoryBytes()
	b.Must(err)
	return float64(peak) / (1 << 20)
}
