package memory

import (
	"path"
	"testing"
	"testing/fstest"
)

// The limit is the lowest memory.high of the process's cgroup (version 2) and its ancestors. 0 means that there is none.
func TestLowestCgroupLimitIsUsed(t *testing.T) {
	const unit = "/system.slice/dcann.service"
	tests := []struct {
		name   string
		groups string            // the content of /proc/self/cgroup
		high   map[string]string // by cgroup
		want   int64
		fails  bool
	}{
		{name: "no cgroups"},
		{name: "version 1", groups: "4:memory:" + unit + "\n0::/"},
		{name: "no limit", groups: "0::" + unit, high: map[string]string{unit: "max"}},
		{name: "unit", groups: "0::" + unit, high: map[string]string{unit: "4096", "/system.slice": "8192"}, want: 4096},
		{name: "slice", groups: "0::" + unit, high: map[string]string{unit: "max", "/system.slice": "8192"}, want: 8192},
		{name: "container", groups: "0::/", high: map[string]string{"/": "4096"}, want: 4096},
		{name: "container without a namespace", groups: "0::/docker/1", high: map[string]string{"/": "4096"}, want: 4096},
		{name: "outside the namespace", groups: "0::/../other", high: map[string]string{"/": "4096"}},
		{name: "no number", groups: "0::/", high: map[string]string{"/": "much"}, fails: true},
	}

	for _, tc := range tests {
		root := fstest.MapFS{}
		if tc.groups != "" {
			root["proc/self/cgroup"] = &fstest.MapFile{Data: []byte(tc.groups + "\n")}
		}
		for group, text := range tc.high {
			root[path.Join(cgroupMount, group, "memory.high")] = &fstest.MapFile{Data: []byte(text + "\n")}
		}

		got, err := throttleLimit(root)
		if got != tc.want || (err != nil) != tc.fails {
			t.Errorf("%s: got %d and the error %v, want %d, and failure: %v", tc.name, got, err, tc.want, tc.fails)
		}
	}
}
