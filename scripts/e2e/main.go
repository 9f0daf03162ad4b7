package e2e

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// sharedDir is a temporary directory that exists until the test binary exits.
var sharedDir string

// SuiteTempDir returns a directory for files that all tests of a suite share. Main removes it.
func SuiteTempDir() string { return sharedDir }

// Main is the TestMain of a suite that runs commands. It changes to the repository's root, because that is where a reader of the
// manual would run the commands. The tests' paths are therefore relative to the root.
func Main(m *testing.M) {
	code, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func run(m *testing.M) (code int, err error) {
	if err := os.Chdir(RepoRoot()); err != nil {
		return 0, err
	}
	sharedDir, err = os.MkdirTemp("", "dcann-e2e-*")
	if err != nil {
		return 0, err
	}

	// Halve the link time by omitting debug information. This applies to everything that the tests build, even to the builds that
	// the README's commands start.
	if os.Getenv("GOFLAGS") == "" {
		os.Setenv("GOFLAGS", "-ldflags=-w")
	}

	// Keep test commands out of the user's own wallet directory. Also keep them from waiting for proofs, which only the commands
	// from the manual need to do.
	os.Setenv("XDG_DATA_HOME", filepath.Join(sharedDir, "share"))
	os.Setenv("DCANN_PROOF_WAIT", "0")

	// The tests mostly wait, so by default run more of them in parallel than there are cores. -parallel overrides this.
	_ = flag.Set("test.parallel", strconv.Itoa(4*runtime.GOMAXPROCS(0)))

	code = m.Run()
	proc.RemoveBinaries()
	return code, os.RemoveAll(sharedDir)
}
