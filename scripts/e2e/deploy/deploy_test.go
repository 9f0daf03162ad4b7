//go:build e2e

package deploy_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// bin is the directory of the dcann binary. Every Unix user may run the binary.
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

// The function build puts the dcann binary into the directory "bin". It copies $DCANN if that variable is set, and otherwise
// builds this tree.
var build = sync.OnceValue(func() error {
	path := filepath.Join(bin, "dcann")
	if program := os.Getenv("DCANN"); program != "" {
		if _, err := try("", "cp", program, path); err != nil {
			return err
		}
	} else if err := proc.BuildDcann(context.Background(), path, ""); err != nil {
		return err
	}
	return os.Chmod(bin, 0o755)
})

// needTools marks the test as parallel, and requires these programs to be installed.
func needTools(t *testing.T, names ...string) {
	t.Helper()
	t.Parallel()
	for _, name := range names {
		testkit.ToolPath(t, name)
	}
}

func try(dir string, args ...string) (string, error) {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = dir
	out, err := proc.ExecOutput(context.Background(), cmd)
	return strings.TrimSpace(out), err
}

func run(t *testing.T, dir string, args ...string) string {
	t.Helper()
	out, err := try(dir, args...)
	check(t, err)
	return out
}

// start starts a server, and fails the test if the server exits before the test ends.
func start(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	p := proc.Start(t, cmd)
	var watch sync.WaitGroup
	watch.Go(func() {
		select {
		case <-p.Done():
			t.Errorf("%s has ended", cmd.Path)
		case <-t.Context().Done():
		}
	})
	t.Cleanup(watch.Wait)
}

// The function "until" repeats a step, and returns once the step succeeds. It gives up at once if the test has failed.
func until(t *testing.T, step func() error) {
	t.Helper()
	testkit.RetryUntilOKWithin(t, 3*time.Minute, func() error {
		err := step()
		if err != nil && t.Failed() {
			t.Fatal(err)
		}
		return err
	})
}

// shortTempDir returns a temporary directory whose path is short enough for a socket.
func shortTempDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "dcann-")
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}
