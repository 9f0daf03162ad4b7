//go:build !linux

package fleet

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// The harness compiles on macOS, because "go test ./..." builds every package. It runs only on Linux.
var errNeedsLinux = errors.New("the fault harness needs Linux")

func syncFileSystem(*os.File) error                         { return errNeedsLinux }
func openUnnamed(string) (int, error)                       { return -1, errNeedsLinux }
func allocate(*os.File, int64) error                        { return errNeedsLinux }
func setPipeSize(*os.File, int) error                       { return errNeedsLinux }
func descriptorLimit(int, *unix.Rlimit, *unix.Rlimit) error { return errNeedsLinux }
