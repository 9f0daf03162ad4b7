package memory

import (
	"fmt"
	"os"
	"strings"
)

// PageCacheLimit estimates how many bytes of file data the page cache can hold for a process that has just started. It returns 0
// if that is unknown, as on systems other than Linux.
func PageCacheLimit() int64 {
	cgroupLimit, _ := CgroupLimit()
	meminfo, _ := os.ReadFile("/proc/meminfo")
	return pageCacheLimit(cgroupLimit, string(meminfo))
}

func pageCacheLimit(cgroupLimit int64, meminfo string) int64 {
	var availableKiB int64
	_, value, _ := strings.Cut(meminfo, "MemAvailable:")
	_, _ = fmt.Sscan(value, &availableKiB) // stays 0 if MemAvailable is missing

	// The heap is still small, so the page cache can use the memory that is set aside for the Go runtime.
	return lower(GoMemoryLimitFor(cgroupLimit), availableKiB<<10)
}
