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

// sharedDir lasts as long as the test program.
var sharedDir string

// SharedDir returns a directory for files that all tests of a suite share. Main removes it.
func SharedDir() string { return sharedDir }

// Main is the TestMain of a suite that types commands. Its tests run at the top of the repository, as a reader of the
// manual does, so their paths are relative to that.
func Main(m *testing.M) {
	code, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func run(m *testing.M) (code int, err error) {
	if err := os.Chdir(Root()); err != nil {
		return 0, err
	}
	sharedDir, err = os.MkdirTemp("", "dcann-e2e-*")
	if err != nil {
		return 0, err
	}

	// This applies to everything that the tests build, the commands of the README included. Linking takes
	// half the time.
	if os.Getenv("GOFLAGS") == "" {
		os.Setenv("GOFLAGS", "-ldflags=-w")
	}

	// No command of a test writes to the user's own wallet directory. Only those of the manual wait for
	// their proofs.
	os.Setenv("XDG_DATA_HOME", filepath.Join(sharedDir, "share"))
	os.Setenv("DCANN_PROOF_WAIT", "0")

	// The tests wait most of the time, so more of them run at once than there are processors, unless -parallel is given.
	_ = flag.Set("test.parallel", strconv.Itoa(4*runtime.GOMAXPROCS(0)))

	code = m.Run()
	proc.RemoveBinaries()
	return code, os.RemoveAll(sharedDir)
}
