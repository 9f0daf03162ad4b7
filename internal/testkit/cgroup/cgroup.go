// Package cgroup runs processes under a memory limit, as a container runtime does. It needs root on Linux.
package cgroup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
)

const mount = "/sys/fs/cgroup"

// Group is a cgroup with a memory limit and no swap.
type Group struct{ dir string }

// memoryV1 finds this process's memory cgroup in /proc/self/cgroup, if the machine uses version 1 for it.
var memoryV1 = regexp.MustCompile(`(?m)^\d+:memory:(.*)$`)

// New creates a group with a limit in bytes. The caller must Close it after its processes have ended.
func New(limit int64) (*Group, error) {
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, fmt.Errorf("a memory limit needs Linux: %w", err)
	}

	parent := mount // in version 2, a group that has processes cannot limit groups below it
	limitFile := "memory.max"
	swapFile := "memory.swap.max"
	if found := memoryV1.FindSubmatch(own); found != nil {
		parent = filepath.Join(mount, "memory", string(found[1]))
		limitFile = "memory.limit_in_bytes"
		swapFile = "memory.swappiness"
	}

	dir, err := os.MkdirTemp(parent, "dcann-")
	if err != nil {
		return nil, fmt.Errorf("a memory limit needs root: %w", err)
	}
	g := &Group{dir}

	if err := g.set(limitFile, limit); err != nil {
		return nil, errors.Join(err, g.Close())
	}
	if err := g.set(swapFile, 0); err != nil && !errors.Is(err, fs.ErrNotExist) { // a kernel without swap has no such file
		return nil, errors.Join(err, g.Close())
	}
	return g, nil
}

func (g *Group) set(name string, value int64) error {
	f, err := os.OpenFile(filepath.Join(g.dir, name), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(strconv.FormatInt(value, 10))
	return errors.Join(err, f.Close())
}

// Command returns a command whose process joins the group before the program starts.
func (g *Group) Command(program string, args ...string) *exec.Cmd {
	shell := []string{"-c", `echo $$ >"$0" && exec "$@"`, filepath.Join(g.dir, "cgroup.procs"), program}
	return exec.Command("sh", append(shell, args...)...)
}

// Close removes the group.
func (g *Group) Close() error { return os.Remove(g.dir) }

// Evict drops the files below dir from the page cache. A cached page stays charged to the group that read it first, so another
// group could use it beyond its own limit.
func Evict(dir string) error {
	const script = `sync -f "$0" && find "$0" -type f -exec dd if={} iflag=nocache count=0 status=none ';'`
	if out, err := exec.Command("sh", "-c", script, dir).CombinedOutput(); err != nil {
		return fmt.Errorf("cannot drop %s from the page cache: %w: %s", dir, err, out)
	}
	return nil
}
