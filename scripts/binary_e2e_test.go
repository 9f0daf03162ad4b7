//go:build e2e

package scripts_test

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// sharedDir lasts as long as the test program.
var sharedDir string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "dcann-scripts-*")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	sharedDir = dir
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

// command returns a command that runs in dir, with further variables.
func command(dir string, env []string, name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	return cmd
}

// scriptPatience ends a program that hangs, such as a page that waits for a server in a loop.
const scriptPatience = 10 * time.Minute

// script runs a program and returns its output. If the program fails, so does the test, and shows the output.
func script(t *testing.T, dir string, env []string, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), scriptPatience)
	defer cancel()
	out, err := proc.Check(ctx, command(dir, env, name, args...))
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// serve runs a server of dcann, and returns its base URL when it is ready. The server is stopped with the test,
// and must exit without an error.
func serve(t *testing.T, dir string, env []string, args ...string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "ready.json")
	p := proc.Start(t, command(dir, env, proc.Binary(t), append(args, "--ready-file", file)...))
	var ready struct{ HTTP string }
	if err := p.Await(t.Context(), func() error {
		text, err := os.ReadFile(file)
		return cmp.Or(err, json.Unmarshal(text, &ready))
	}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if code := p.Stop(syscall.SIGTERM); code != 0 {
			t.Errorf("dcann %s: exit code %d after SIGTERM: expected 0", args[0], code)
		}
	})
	return ready.HTTP
}

// startNode serves a node to try things on, and returns its base URL and data directory.
func startNode(t *testing.T) (url, data string) {
	t.Helper()
	data = filepath.Join(t.TempDir(), "d")
	return serve(t, "", nil, "serve", "--dev", "--country", "xz", "--data", data, "--http", "127.0.0.1:0", "--admin", "off"), data
}

// awaitLog waits until the log of p matches a pattern, and returns the match and its groups.
func awaitLog(t *testing.T, p *proc.Process, pattern string) (found []string) {
	t.Helper()
	want := regexp.MustCompile(pattern)
	if err := p.Await(t.Context(), testkit.Condition(pattern, func() bool {
		found = want.FindStringSubmatch(p.Log())
		return found != nil
	})); err != nil {
		t.Fatal(err)
	}
	return found
}
