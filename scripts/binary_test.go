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
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "dcann-scripts-*")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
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
	proc.RemoveBinaries()
	if err := os.RemoveAll(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// startNode runs a node on loopback to try things on, and returns its base URL and data directory. The node
// is stopped with the test, and must exit without an error.
func startNode(t *testing.T) (url, data string) {
	t.Helper()
	data = filepath.Join(t.TempDir(), "d")
	ready := filepath.Join(t.TempDir(), "ready.json")
	var log bytes.Buffer
	cmd := exec.Command(proc.Binary(t), "serve", "--dev", "--country", "xz", "--data", data,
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
	var r struct {
		HTTP string `json:"http"`
	}
	testkit.Within(t, operatorsPatience, testkit.Condition("the node's ready file", func() bool {
		select {
		case err := <-gone:
			gone <- err
			t.Fatalf("the node ended before it was ready: %v\n%s", err, log.String())
		default:
		}
		text, err := os.ReadFile(ready)
		return err == nil && json.Unmarshal(text, &r) == nil && r.HTTP != ""
	}))
	return r.HTTP, data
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
