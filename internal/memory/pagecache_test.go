package memory

import "testing"

func TestPageCacheIsLimitedByAvailableMemory(t *testing.T) {
	const meminfo = "MemTotal:        4194304 kB\nMemAvailable:    1048576 kB\nBuffers:            2048 kB\n"
	for name, test := range map[string]struct {
		cgroupLimit int64
		meminfo     string
		want        int64
	}{
		"unknown":             {0, "", 0},
		"no cgroup limit":     {0, meminfo, 1 << 30},
		"a low cgroup limit":  {512 << 20, meminfo, 416 << 20},
		"a high cgroup limit": {8 << 30, meminfo, 1 << 30},
	} {
		if got := pageCacheLimit(test.cgroupLimit, test.meminfo); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}
