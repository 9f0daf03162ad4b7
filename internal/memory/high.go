package memory

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// cgroupMount is where systemd and container runtimes mount version 2 of cgroups. Version 1 has no memory.high.
const cgroupMount = "sys/fs/cgroup"

// throttleLimit returns the lowest memory.high of this process's cgroup and its ancestors, or 0 if none has one.
// root is the root of the file system.
func throttleLimit(root fs.FS) (int64, error) {
	groups, err := fs.ReadFile(root, "proc/self/cgroup")
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}

	for line := range strings.Lines(string(groups)) {
		if group, ok := strings.CutPrefix(line, "0::"); ok {
			return lowestHigh(root, path.Join(cgroupMount, strings.TrimSpace(group)))
		}
	}
	return 0, nil
}

// lowestHigh returns the lowest memory.high from dir up to the cgroup mount. A group outside this process's cgroup namespace is
// not under the mount, and so is skipped.
func lowestHigh(root fs.FS, dir string) (limit int64, err error) {
	for ; strings.HasPrefix(dir, cgroupMount); dir = path.Dir(dir) {
		file := path.Join(dir, "memory.high")
		content, err := fs.ReadFile(root, file)
		text := strings.TrimSpace(string(content))
		if errors.Is(err, fs.ErrNotExist) || text == "max" {
			continue
		}
		if err != nil {
			return limit, err
		}

		high, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return limit, fmt.Errorf("/%s has %q: expected a number of bytes", file, text)
		}
		limit = lower(limit, high)
	}
	return limit, nil
}
