package clock

import (
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// SinceBoot implements Clocks. CLOCK_BOOTTIME is monotonic, and keeps counting while the machine is suspended.
func (Machine) SinceBoot() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		panic("clock_gettime(CLOCK_BOOTTIME): " + err.Error()) // every kernel that Go supports has this clock
	}
	return time.Duration(t.Nano())
}

// Boot implements Clocks. The kernel generates a random boot ID at each boot.
func (Machine) Boot() string {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(id))
}
