package testkit

import (
	"os"
	"os/exec"
	"testing"
)

// ToolPath returns the path of an external program that an e2e test needs, or fails t. It also searches /usr/sbin, which Debian
// omits from a user's PATH.
func ToolPath(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		path, err = exec.LookPath("/usr/sbin/" + name)
	}
	FailIfToolMissing(t, name, err)
	return path
}

// FailIfToolMissing fails the test with installation advice if lookupErr is not nil. lookupErr is the error from looking for the
// tool. The test is not skipped, because a skipped test looks like a passed one.
func FailIfToolMissing(t testing.TB, tool string, lookupErr error) {
	t.Helper()
	if lookupErr != nil {
		t.Fatalf("this test needs %s (%v): `.ci/run tools` installs it, and prints the directory to add to PATH", tool, lookupErr)
	}
}

// FailUnlessRoot fails the test unless it runs as root.
func FailUnlessRoot(t testing.TB) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Fatal("this test needs root on Linux, for its namespaces and mounts")
	}
}
