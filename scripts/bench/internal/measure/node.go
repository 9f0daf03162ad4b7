// Package measure runs one node for a benchmark, and observes it from outside: its CPU time, and the bytes that it writes.
package measure

import (
	"encoding/json"
	"fmt"
	"log"
	"path/filepath"

	"github.com/dcann/dcann/internal/testkit/cgroup"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// Node is the registry node under measurement.
type Node struct {
	Process   *sitetest.Process
	MemoryMiB int64 // 0 if there is no limit

	site *sitetest.Site // runs the client commands, without a memory limit
	dir  string
	*client
}

// StartNode starts a node for the registry in dir. The node runs until the benchmark ends. If the current user cannot set the
// memory limit, StartNode logs a warning and continues without the limit.
func StartNode(s *sitetest.Site, dir string, memoryMiB int64) *Node {
	s.T.Helper()
	dir, err := filepath.Abs(dir)
	s.Must(err)
	n := &Node{site: s, dir: dir}
	s.Must(cgroup.DropPageCache(n.FilePath("data")))

	if memoryMiB > 0 {
		limited, err := s.WithMemoryLimit(memoryMiB << 20)
		if err != nil {
			log.Printf("measuring WITHOUT a memory limit: %v", err)
		} else {
			s = limited
			n.MemoryMiB = memoryMiB
		}
	}

	n.Process = s.NewServer("node", "serve --dev --http 127.0.0.1:0")
	n.Process.Args = append(n.Process.Args, "--data", n.FilePath("data"))
	n.Start()
	return n
}

func (n *Node) FilePath(fileName string) string { return filepath.Join(n.dir, fileName) }

// URL returns the node's address, which changes with each Start.
func (n *Node) URL() string { return n.url }

// Start starts the node's process, and waits until it is ready.
func (n *Node) Start() { n.client = newClient(n.Process.StartAndAwaitReady()) }

// BenchResult is the output of "dcann bench".
type BenchResult struct {
	Requests, PerSecond  float64
	P50Micros, P99Micros float64
	Bytes                float64
	Errors               map[string]int
}

// RunDcann runs a dcann command against the node, and returns its output.
func (n *Node) RunDcann(args ...any) (string, error) {
	cmd := n.site.WithEnv("DCANN_REGISTRY=" + n.url).CommandForProgram(n.site.Program)
	for _, arg := range args {
		cmd.Args = append(cmd.Args, fmt.Sprint(arg))
	}
	return proc.ExecOutput(n.site.T.Context(), cmd)
}

// RunDcannBench runs "dcann bench" against the node. A single failed request is an error.
func (n *Node) RunDcannBench(args ...any) (result BenchResult, err error) {
	out, err := n.RunDcann(append([]any{"-o", "json", "bench"}, args...)...)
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
