//go:build e2e

package table

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/fileowner"
	"github.com/dcann/dcann/internal/testkit"
)

func TestOutputOverwritesBindMountedFile(t *testing.T) {
	testkit.FailUnlessRoot(t)
	outside, inside := filepath.Join(t.TempDir(), "out"), filepath.Join(t.TempDir(), "out")
	must(0, os.WriteFile(outside, []byte("earlier results\n"), 0o600))
	must(0, os.WriteFile(inside, nil, 0o600))
	must(0, syscall.Mount(outside, inside, "", syscall.MS_BIND, ""))
	t.Cleanup(func() { must(0, syscall.Unmount(inside, 0)) })

	next := rowsOf("a")
	o := must(CreateOutput(inside, "task", time.Now(), next))
	fmt.Fprint(o, "A\n")
	must(0, o.SaveProgress([]Row{must(next())}, nil, time.Now()))
	must(0, o.Close(true))

	if got := string(must(os.ReadFile(outside))); got != "A\n" {
		t.Errorf("the mounted file has %q, want the results", got)
	}
	if left := must(filepath.Glob(inside + ".*")); left != nil {
		t.Errorf("the run has left %q", left)
	}
}

func TestOutputWrittenByRootBelongsToDirectoryOwner(t *testing.T) {
	testkit.FailUnlessRoot(t)
	const job = 4711
	dir := t.TempDir()
	must(0, os.Chown(dir, job, job))

	for _, whole := range []bool{false, true} {
		next := rowsOf("a", "b")
		o := must(CreateOutput(filepath.Join(dir, "out"), "task", time.Now(), next))
		fmt.Fprint(o, "A\n")
		must(0, o.SaveProgress([]Row{must(next())}, nil, time.Now()))
		must(0, o.Close(whole))

		for _, file := range must(os.ReadDir(dir)) {
			if got := fileowner.Of(must(file.Info())); got != job {
				t.Errorf("%s belongs to %d, want %d", file.Name(), got, job)
			}
		}
	}
}
