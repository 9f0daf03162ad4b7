//go:build linux

package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/scripts/e2e/distance"
)

// processorSeconds returns what these servers have used since they started. The ticks in /proc would be too coarse.
func (b *bench) processorSeconds(servers ...*distance.Server) (sum float64) {
	for _, server := range servers {
		clock := ^server.Pid()<<3 | 2 // as clock_getcpuclockid(3) makes it
		var used unix.Timespec
		b.Must(unix.ClockGettime(int32(clock), &used))
		sum += time.Duration(used.Nano()).Seconds()
	}
	return sum
}

// peakMiB returns the most resident memory that a server has had.
func (b *bench) peakMiB(server *distance.Server) float64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", server.Pid()))
	b.Must(err)

	var kib float64
	_, value, _ := strings.Cut(string(status), "VmHWM:")
	_, err = fmt.Sscan(value, &kib)
	b.Must(err)
	return kib / 1024
}
