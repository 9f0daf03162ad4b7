package main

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

// node is the process that is measured.
type node struct {
	program   string
	dir       string
	memoryMiB int64         // 0 if there is no limit
	group     *cgroup.Group // nil if there is no limit

	process *proc.Process
	*client
}

// startNode serves the registry in dir. If this user cannot limit memory, it says so, and goes on without a limit.
func startNode(program, dir string, memoryMiB int64) (*node, error) {
	n := &node{program: program, dir: dir}
	if err := cgroup.Evict(n.path("data")); err != nil {
		return nil, err
	}

	if memoryMiB > 0 {
		group, err := cgroup.New(memoryMiB << 20)
		if err != nil {
			log.Printf("measuring WITHOUT a memory limit: %v", err)
		} else {
			n.group = group
			n.memoryMiB = memoryMiB
		}
	}

	if err := n.start(); err != nil {
		return nil, errors.Join(err, n.close())
	}
	return n, nil
}

func (n *node) path(name string) string { return filepath.Join(n.dir, name) }

// start returns as soon as the node is ready.
func (n *node) start() (err error) {
	readyFile := n.path("ready.json")
	if err := os.RemoveAll(readyFile); err != nil {
		return err
	}

	command := exec.Command
	if n.group != nil {
		command = n.group.Command
	}
	n.process, err = proc.Launch(command(n.program, "serve", "--dev", "--data", n.path("data"), "--http", "127.0.0.1:0",
		"--ready-file", readyFile))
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
		case <-n.process.Done():
			return errors.New(n.process.Report())
		case <-time.After(5 * time.Millisecond):
		}
	}
}

func (n *node) close() error {
	if n.process != nil {
		n.process.Close()
	}
	if n.group != nil {
		return n.group.Close()
	}
	return nil
}

// benchResult is the output of dcann bench.
type benchResult struct {
	Requests, PerSecond  float64
	P50Micros, P99Micros float64
	Errors               map[string]int
}

// bench runs dcann bench against the node. A single failed request is an error.
func (n *node) bench(args ...any) (result benchResult, err error) {
	cmd := exec.Command(n.program, "--registry", n.url, "-o", "json", "bench")
	for _, arg := range args {
		cmd.Args = append(cmd.Args, fmt.Sprint(arg))
	}

	out, err := proc.Check(context.Background(), cmd)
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
