package scripts_test

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/scripts/chaos/fleet"
)

// built says how to build the binaries, and where. TestMain sets it before any test runs.
var built struct {
	dir   string
	once  func() (string, error)
	chaos func() (string, error) // built with the tag chaos
}

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "dcann-scripts-*")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	built.dir = dir
	built.once = sync.OnceValues(func() (string, error) {
		// The README's go install has the same target. After go build it finds the program up to date.
		path := filepath.Join(dir, "dcann")
		out, err := exec.Command("go", "build", "-o", path, "../cmd/dcann").CombinedOutput()
		if err != nil {
			return "", fmt.Errorf("build dcann: %w\n%s", err, out)
		}
		return path, nil
	})
	built.chaos = sync.OnceValues(func() (string, error) {
		path := filepath.Join(dir, "dcann-chaos")
		return path, fleet.Build(context.Background(), path, "chaos")
	})
	// This applies to everything that the tests build, the commands of the README included. Linking takes
	// half the time.
	if os.Getenv("GOFLAGS") == "" {
		os.Setenv("GOFLAGS", "-ldflags=-w")
	}
	// No command of a test writes to the user's own wallet directory. Only those of the manual wait for
	// their proofs.
	os.Setenv("XDG_DATA_HOME", filepath.Join(dir, "share"))
	os.Setenv("DCANN_PROOF_WAIT", "0")
	// The tests wait most of the time, so more of them run at once than there are processors, unless -parallel is given.
	_ = flag.Set("test.parallel", strconv.Itoa(4*runtime.GOMAXPROCS(0)))
	code := m.Run()
	if err := os.RemoveAll(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// binary returns the path of the real program. It is built once for all tests.
func binary(t *testing.T) string {
	t.Helper()
	path, err := built.once()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// startNode runs a node on loopback to try things on, and returns its base URL and data directory. The node
// is stopped with the test, and must exit without an error.
func startNode(t *testing.T) (url, data string) {
	t.Helper()
	data = filepath.Join(t.TempDir(), "d")
	ready := filepath.Join(t.TempDir(), "ready.json")
	var log bytes.Buffer
	cmd := exec.Command(binary(t), "serve", "--dev", "--country", "xz", "--data", data,
		"--http", "127.0.0.1:0", "--admin", "off", "--ready-file", ready)
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	gone := make(chan error, 1)
	go func() { gone <- cmd.Wait() }()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		select {
		case err := <-gone:
			if err != nil {
				t.Errorf("the node ended with %v\n%s", err, log.String())
			}
		case <-time.After(90 * time.Second):
			_ = cmd.Process.Kill()
			<-gone
			t.Errorf("the node did not stop within 90 s\n%s", log.String())
		}
	})
	deadline := time.After(operatorsPatience)
	for {
		var r struct {
			HTTP string `json:"http"`
		}
		if text, err := os.ReadFile(ready); err == nil && json.Unmarshal(text, &r) == nil && r.HTTP != "" {
			return r.HTTP, data
		}
		select {
		case err := <-gone:
			gone <- err
			t.Fatalf("the node ended before it was ready: %v\n%s", err, log.String())
		case <-deadline:
			t.Fatal("the node does not get ready")
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// script runs a program and returns its output. If the program fails, so does the test, and shows the output.
func script(t *testing.T, dir string, env []string, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), env...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that a shell ends its jobs
	cmd.WaitDelay = 10 * time.Second
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s %s: %v\n%s%s", name, strings.Join(args, " "), err, stdout.String(), stderr.String())
	}
	return stdout.String()
}
