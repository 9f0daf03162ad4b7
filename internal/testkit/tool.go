package testkit

import (
	"os"
	"os/exec"
	"testing"
)

// Tool returns the path of a program that a test of the second tier needs. It also finds the servers that Debian keeps
// out of a user's PATH.
func Tool(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		path, err = exec.LookPath("/usr/sbin/" + name)
	}
	Need(t, name, err)
	return path
}

// Need fails the test if err says that a tool is missing. It does not skip: a skipped test looks like a passed one.
func Need(t testing.TB, what string, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("this test needs %s (%v): `.ci/run tools` installs it, and prints the directory to add to PATH", what, err)
	}
}

// NeedRoot fails the test unless it runs as root.
func NeedRoot(t testing.TB) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Fatal("this test needs root on Linux, for its namespaces and mounts")
	}
}
