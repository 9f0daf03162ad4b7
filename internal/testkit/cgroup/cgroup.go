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
	"slices"
	"strconv"
	"strings"
	"syscall"
)

const mount = "/sys/fs/cgroup"

// Group is a cgroup with a memory limit and no swap.
type Group struct{ dir string }

// memoryV1 matches this process's memory cgroup in /proc/self/cgroup, if the memory controller uses cgroup v1.
var memoryV1 = regexp.MustCompile(`(?m)^\d+:memory:(.*)$`)

// New creates a group with a limit in bytes. The caller must close the group after the group's processes have ended.
func New(memoryLimitBytes int64) (*Group, error) {
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, fmt.Errorf("a memory limit needs Linux: %w", err)
	}

	// With cgroup v2, create the group at the top level. This process's own group cannot be the parent, because a v2 group that
	// contains processes cannot set limits on its child groups.
	parent := mount
	limitFile := "memory.max"
	swapFile := "memory.swap.max"
	if found := memoryV1.FindSubmatch(own); found != nil {
		parent = filepath.Join(mount, "memory", string(found[1]))
		limitFile = "memory.limit_in_bytes"
		swapFile = "memory.swappiness"
	} else if err := enableMemory(parent); err != nil {
		return nil, fmt.Errorf("a memory limit needs root, and the memory controller in %s: %w", parent, err)
	}

	dir, err := os.MkdirTemp(parent, "dcann-")
	if err != nil {
		return nil, fmt.Errorf("a memory limit needs root: %w", err)
	}
	g := &Group{dir}

	if err := g.set(limitFile, memoryLimitBytes); err != nil {
		return nil, errors.Join(err, g.Close())
	}
	if err := g.set(swapFile, 0); err != nil && !errors.Is(err, fs.ErrNotExist) { // a kernel without swap has no such file
		return nil, errors.Join(err, g.Close())
	}
	return g, nil
}

// enableMemory enables the memory controller for the children of a cgroup v2 group. In a container, the top group is not the real
// root, so the kernel refuses to enable the controller while that group has processes. enableMemory then moves the processes to a
// leaf group.
func enableMemory(dir string) error {
	// Try several times, because a process that forks during the move can leave its child behind.
	const attempts = 10
	for range attempts {
		err := write(dir, "cgroup.subtree_control", "+memory")
		if !errors.Is(err, syscall.EBUSY) {
			return err
		}
		if err := moveProcesses(dir, filepath.Join(dir, "leaf")); err != nil {
			return err
		}
	}
	return errors.New("new processes keep joining that group")
}

func moveProcesses(from, to string) error {
	if err := os.MkdirAll(to, 0o755); err != nil {
		return err
	}
	pids, err := os.ReadFile(filepath.Join(from, "cgroup.procs"))
	if err != nil {
		return err
	}

	for pid := range strings.FieldsSeq(string(pids)) {
		err := write(to, "cgroup.procs", pid)
		if err != nil && !errors.Is(err, syscall.ESRCH) { // the process may have ended meanwhile
			return err
		}
	}
	return nil
}

func (g *Group) set(name string, value int64) error {
	return write(g.dir, name, strconv.FormatInt(value, 10))
}

// The function write stores text in a control file of the group in dir. If the file is missing, the error is fs.ErrNotExist.
func write(dir, name, text string) error {
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

// CommandPrefix returns a wrapper command line that joins the group, and then executes the arguments appended to it.
func (g *Group) CommandPrefix() []string {
	return []string{"sh", "-c", `echo $$ >"$0" && exec "$@"`, filepath.Join(g.dir, "cgroup.procs")}
}

// Command returns a command that runs program inside the group.
func (g *Group) Command(program string, args ...string) *exec.Cmd {
	argv := slices.Concat(g.CommandPrefix(), []string{program}, args)
	return exec.Command(argv[0], argv[1:]...)
}

func (g *Group) Close() error { return os.Remove(g.dir) }

// DropPageCache drops the files below dir from the page cache. A cached page stays charged to the group that read it first. If
// the pages stayed cached, another group could use them without being charged.
func DropPageCache(dir string) error {
	const script = `sync -f "$0" && find "$0" -type f -exec dd if={} iflag=nocache count=0 status=none ';'`
	if out, err := exec.Command("sh", "-c", script, dir).CombinedOutput(); err != nil {
		return fmt.Errorf("cannot drop %s from the page cache: %w: %s", dir, err, out)
	}
	return nil
}
