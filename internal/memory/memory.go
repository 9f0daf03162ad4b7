// Package memory derives the Go runtime's memory limit from the process's cgroup limit. The cgroup limit comes from a container
// runtime, or from systemd's MemoryMax or MemoryHigh. By default, the Go runtime ignores the cgroup limit and lets the heap grow
// to twice its live size. The kernel may then kill or throttle a process whose live data would have fitted.
package memory

import (
	"errors"
	"os"
	"sort"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// CgroupLimit returns the memory limit of this process's cgroup in bytes, or 0 if it has none. The result is the lower of two
// values: the hard limit, and the throttling threshold (memory.high). If only one of them can be read, CgroupLimit returns that
// one along with the error.
func CgroupLimit() (int64, error) {
	kills, killErr := killLimit()
	throttles, throttleErr := throttleLimit(os.DirFS("/"))
	return lower(kills, throttles), errors.Join(killErr, throttleErr)
}

// lower returns the lower of two limits, where 0 means none.
func lower(a, b int64) int64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

func killLimit() (int64, error) {
	limit, err := memlimit.FromCgroup()
	switch {
	case errors.Is(err, memlimit.ErrNoLimit), errors.Is(err, memlimit.ErrNoCgroup), errors.Is(err, memlimit.ErrCgroupsNotSupported):
		return 0, nil
	case err != nil:
		return 0, err
	}
	return int64(limit), nil
}

// reserve is the part of a cgroup's limit that the Go runtime does not get. The kernel also charges other memory to the cgroup:
// the program's code, socket buffers, and file pages that are being read or written. The reserve covers that memory.
const reserve = 96 << 20

// GoMemoryLimitFor returns the runtime's share of a cgroup's limit: between three quarters and nine tenths.
func GoMemoryLimitFor(cgroupLimit int64) int64 {
	reserved := min(reserve, cgroupLimit/4)
	reserved = max(reserved, cgroupLimit/10)
	return cgroupLimit - reserved
}

// RequiredCgroupLimit returns the smallest cgroup limit, in steps of 64 MiB, that leaves goMemoryLimit bytes to the runtime.
func RequiredCgroupLimit(goMemoryLimit int64) int64 {
	const step = 64 << 20
	enough := int(2*goMemoryLimit/step) + 1
	steps := sort.Search(enough, func(n int) bool { return GoMemoryLimitFor(int64(n)*step) >= goMemoryLimit })
	return int64(steps) * step
}
