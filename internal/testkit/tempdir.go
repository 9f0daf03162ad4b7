package testkit

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A Unix socket path has at most 103 bytes, and servers keep a socket in their data directory. On macOS, the temporary directory
// alone takes 57 bytes. To leave room for the socket, tests use shortTempRoot if the temporary directory's path is longer than
// maxTempRoot.
const (
	maxTempRoot   = 23
	shortTempRoot = "/tmp"
)

// Set only GOTMPDIR, which t.TempDir and testscript use. The product uses TMPDIR, so it is still tested with the machine's real
// temporary directory. Benchmarks are exempt, so that they run on the disk that the user chose.
func init() {
	if testing.Testing() && !benchmarking() && isLong(tempRoot()) && isWritable(shortTempRoot) {
		os.Setenv("GOTMPDIR", shortTempRoot)
	}
}

// SocketDir creates a directory whose path is short enough for Unix sockets, and removes the directory when the test ends.
// t.TempDir is unsuitable, because its path includes the name of the test.
func SocketDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp(tempRoot(), "dcann-")
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}

func tempRoot() string { return cmp.Or(os.Getenv("GOTMPDIR"), os.TempDir()) }

// isLong reports whether dir is longer than maxTempRoot, with or without its symbolic links resolved. testscript resolves them.
func isLong(dir string) bool {
	resolved, _ := filepath.EvalSymlinks(dir) // if the directory is missing, t.TempDir reports that later
	return max(len(dir), len(resolved)) > maxTempRoot
}

func isWritable(dir string) bool {
	probe, err := os.MkdirTemp(dir, "dcann-")
	return err == nil && os.Remove(probe) == nil
}

func benchmarking() bool {
	return slices.ContainsFunc(os.Args, func(arg string) bool { return strings.Contains(arg, "-test.bench") })
}
