// Package measure runs one node for a benchmark, and observes it from outside: its processor time, and the bytes that it writes.
package measure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/dcann/dcann/internal/testkit/cgroup"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// Node is the process that is measured.
type Node struct {
	program   string
	dir       string
	MemoryMiB int64         // 0 if there is no limit
	group     *cgroup.Group // nil if there is no limit
	Flags     []string      // further flags for the next Start

	Process *proc.Process
	*client
}

// StartNode serves the registry in dir. If this user cannot limit memory, it says so, and goes on without a limit.
func StartNode(program, dir string, memoryMiB int64) (*Node, error) {
	n := &Node{program: program, dir: dir}
	if err := cgroup.Evict(n.Path("data")); err != nil {
		return nil, err
	}

	if memoryMiB > 0 {
		group, err := cgroup.New(memoryMiB << 20)
		if err != nil {
			log.Printf("measuring WITHOUT a memory limit: %v", err)
		} else {
			n.group = group
			n.MemoryMiB = memoryMiB
		}
	}

	if err := n.Start(); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// Path returns a file of the registry's directory.
func (n *Node) Path(name string) string { return filepath.Join(n.dir, name) }

// URL returns the node's address, which changes with each Start.
func (n *Node) URL() string { return n.url }

// Start returns as soon as the node is ready.
func (n *Node) Start() (err error) {
	readyFile := n.Path("ready.json")
	if err := os.RemoveAll(readyFile); err != nil {
		return err
	}

	command := exec.Command
	if n.group != nil {
		command = n.group.Command
	}
	args := []string{"serve", "--dev", "--data", n.Path("data"), "--http", "127.0.0.1:0", "--ready-file", readyFile}
	args = append(args, n.Flags...)
	n.Process, err = proc.Launch(command(n.program, args...))
	if err != nil {
		return err
	}

	// Poll at short and even intervals, because this wait is what a restart's time measures.
	for {
		var ready struct{ HTTP string }
		if text, err := os.ReadFile(readyFile); err == nil && json.Unmarshal(text, &ready) == nil {
			n.client = newClient(ready.HTTP)
			return nil
		}

		select {
		case <-n.Process.Done():
			return errors.New(n.Process.Report())
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// Close kills the node.
func (n *Node) Close() error {
	if n.Process != nil {
		n.Process.Close()
	}
	if n.group != nil {
		return n.group.Close()
	}
	return nil
}

// BenchResult is the output of dcann bench.
type BenchResult struct {
	Requests, PerSecond  float64
	P50Micros, P99Micros float64
	Bytes                float64
	Errors               map[string]int
}

// Command runs a command of dcann against the node, and returns its output.
func (n *Node) Command(args ...any) (string, error) {
	cmd := exec.Command(n.program)
	cmd.Env = append(cmd.Environ(), "DCANN_REGISTRY="+n.url)
	for _, arg := range args {
		cmd.Args = append(cmd.Args, fmt.Sprint(arg))
	}
	return proc.Check(context.Background(), cmd)
}

// Bench runs dcann bench against the node. A single failed request is an error.
func (n *Node) Bench(args ...any) (result BenchResult, err error) {
	out, err := n.Command(append([]any{"-o", "json", "bench"}, args...)...)
	if err != nil {
		return result, err
	}
	if err := json.Unmarshal([]byte(out), &result); err != nil {
		return result, err
	}
	if len(result.Errors) > 0 {
		return result, fmt.Errorf("not every answer was a success: %v", result.Errors)
	}
	return result, nil
}
