// Package deploy_test holds the files of docs/deploy against the tools that read them, and against the real programs.
package deploy_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

var withTools = flag.Bool("deploy", false, "run the tests that need Prometheus, etcd, Kubernetes, Compose and Linux")

const (
	top      = "../.."
	files    = top + "/docs/deploy/"
	patience = 3 * time.Minute
)

// bin is the directory of the real program. Every user may run it.
var bin string

func TestMain(m *testing.M) {
	var err error
	if bin, err = os.MkdirTemp("", "dcann-deploy-"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(bin)
	os.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	os.Setenv("XDG_DATA_HOME", filepath.Join(bin, "share"))
	m.Run()
}

// build puts the program into bin: the one that DCANN names, or else that of this tree.
var build = sync.OnceValue(func() error {
	path := filepath.Join(bin, "dcann")
	if program := os.Getenv("DCANN"); program != "" {
		if out, err := exec.Command("cp", program, path).CombinedOutput(); err != nil {
			return fmt.Errorf("copy $DCANN: %w\n%s", err, out)
		}
	} else if err := proc.Build(context.Background(), path, ""); err != nil {
		return err
	}
	return os.Chmod(bin, 0o755)
})

func needTools(t *testing.T) {
	if !*withTools {
		t.Skip("SKIPPED: it needs Prometheus, Kubernetes and Compose. .ci/run deploy runs it")
	}
	t.Parallel()
}

func check(t *testing.T, err error) {
	if t.Helper(); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	check(t, err)
	return string(text)
}

// try runs a command in a directory, and returns its output.
func try(dir string, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%.200s: %w\n%s%s", strings.Join(args, " "), err, out, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}

func run(t *testing.T, dir string, args ...string) string {
	t.Helper()
	out, err := try(dir, args...)
	check(t, err)
	return out
}

// start runs a server until the test ends. A test that fails shows the end of the server's output.
func start(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	var out bytes.Buffer
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = new(syscall.SysProcAttr)
	}
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr.Setpgid = &out, &out, true
	cmd.WaitDelay = time.Second // the jobs of a shell that has failed keep its output open
	check(t, cmd.Start())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := cmd.Wait(); t.Context().Err() == nil {
			t.Errorf("%s has ended: %v", cmd, err)
		}
	}()
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // also the jobs of a shell
		if <-ended; t.Failed() {
			t.Logf("%s:\n%s", cmd, out.Bytes()[max(0, out.Len()-3000):])
		}
	})
}

// until repeats a step until it succeeds. It gives up at once if the test has failed.
func until(t *testing.T, step func() error) {
	t.Helper()
	testkit.Within(t, patience, func() error {
		err := step()
		if err != nil && t.Failed() {
			t.Fatal(err)
		}
		return err
	})
}
